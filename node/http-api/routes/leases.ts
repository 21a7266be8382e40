/** `/v1/leases`: routes for leases, which delete their keys unless they are kept alive. */

import { isUtf8 } from 'node:buffer';
import type {
  ApiKeepAliveResponse,
  ApiLeaseResponse,
  ApiLeaseRevokeResponse,
  ApiLeaseStatus,
  ApiLeases,
} from '../../../client/api/leases.ts';
import { encodeLeases } from '../../server/reads/paced-encoding.ts';
import type { Command, LeaseId } from '../../store/types.ts';
import { parseLeaseId } from '../json/json.ts';
import { objectOf } from '../json/json-object.ts';
import { readJson } from '../server/body.ts';
import { invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import { jsonPage, type Paged, PagedList } from '../server/paged-json.ts';
import { readOptions, readParameters, requestOptions, requestParameters } from '../server/request-options.ts';
import { propose } from './propose.ts';

/** The maximum TTL, the same as in etcd. */
const maxTtlSeconds = 9_000_000_000;
const CHOSEN_BY_MEMBER: LeaseId = 0n;

const grantParameters: ReadonlySet<string> = new Set(requestParameters);
const listParameters: ReadonlySet<string> = new Set(readParameters);
const statusParameters: ReadonlySet<string> = new Set(['keys', ...requestParameters]);

export async function grantLease(exchange: Exchange): Promise<void> {
  const query = exchange.query(grantParameters);
  const { body, decoded: command } = await readJson(exchange, decodeGrant);
  const result = await propose(exchange, command, query, body);
  if (result.kind !== 'Lease') throw new Error(`unexpected result ${result.kind} for a lease grant`);
  const response: ApiLeaseResponse = {
    id: String(result.id),
    ttl_seconds: result.ttlSeconds,
    revision: result.revision,
  };
  exchange.json(200, response);
}

function decodeGrant(json: unknown): Command {
  const fields = objectOf(json, 'body');
  fields.allow('body', ['id', 'ttl_seconds']);
  const ttlSeconds = fields.count('ttl_seconds', 'body');
  if (ttlSeconds === null || ttlSeconds < 1 || ttlSeconds > maxTtlSeconds) {
    throw invalid(`body.ttl_seconds must be a whole number from 1 to ${maxTtlSeconds}`);
  }
  const id = fields.has('id') ? parseLeaseId(fields.get('id'), 'body.id') : CHOSEN_BY_MEMBER;
  return { kind: 'LeaseGrant', id, ttlSeconds };
}

export async function listLeases(exchange: Exchange): Promise<void> {
  const leases = await exchange.member.leases(readOptions(exchange.query(listParameters), exchange));
  const pages = await encodeLeases(leases, exchange.clientRequest, (page) =>
    jsonPage(page.map(({ id, ttlSeconds }) => ({ id: String(id), ttl_seconds: ttlSeconds }))),
  );
  const response: Paged<ApiLeases> = { leases: new PagedList(pages) };
  exchange.pagedJson(response);
}

export async function leaseStatus(exchange: Exchange, parameters: LeaseParameters): Promise<void> {
  const query = exchange.query(statusParameters);
  const id = leaseOf(parameters);
  const withKeys = query.flag('keys', false);
  const options = requestOptions(query, exchange);
  const { lease, remainingMs } = await exchange.member.perform('timeToLive', id, {
    ...options,
    needsPrimary: exchange.needsPrimary,
  });
  const response: Paged<ApiLeaseStatus> = {
    id: String(lease.id),
    ttl_seconds: lease.ttlSeconds,
    remaining_seconds: Math.ceil(remainingMs / 1000),
  };
  if (withKeys) {
    // `timeToLive` has waited for the quorum.
    const pages = await exchange.member.leaseKeys(id, keysToJson, { ...options, consistency: 'serializable' });
    response.keys = new PagedList(pages.map(({ text }) => text));
    const others = new PagedList(pages.map(({ base64 }) => base64));
    if (others.pages.length > 0) response.keys_base64 = others;
  }
  exchange.pagedJson(response);
}

function keysToJson(keys: readonly Buffer[]): { text: Buffer; base64: Buffer; length: number } {
  const text = jsonPage(keys.filter((key) => isUtf8(key)).map((key) => key.toString('utf8')));
  const base64 = jsonPage(keys.filter((key) => !isUtf8(key)).map((key) => key.toString('base64')));
  return { text, base64, length: text.length + base64.length };
}

export async function keepLeaseAlive(exchange: Exchange, parameters: LeaseParameters): Promise<void> {
  const id = leaseOf(parameters);
  const options = requestOptions(exchange.query(grantParameters), exchange);
  const { ttlSeconds } = await exchange.member.perform('keepAlive', id, options);
  const response: ApiKeepAliveResponse = { id: String(id), ttl_seconds: ttlSeconds };
  exchange.json(200, response);
}

export async function revokeLease(exchange: Exchange, parameters: LeaseParameters): Promise<void> {
  const query = exchange.query(grantParameters);
  const result = await propose(exchange, { kind: 'LeaseRevoke', id: leaseOf(parameters) }, query, null);
  if (result.kind !== 'Leases') throw new Error(`unexpected result ${result.kind} for a lease revocation`);
  const response: ApiLeaseRevokeResponse = { revision: result.revision };
  exchange.json(200, response);
}

export type LeaseParameters = Readonly<Record<string, string>>;

function leaseOf(parameters: LeaseParameters): LeaseId {
  return parseLeaseId(parameters['id'], 'the ID in the path');
}
