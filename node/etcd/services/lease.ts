/** `etcdserverpb.Lease`. */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { encodeLeases } from '../../server/reads/paced-encoding.ts';
import { MAX_LEASE_TTL_SECONDS } from '../../store/apply/index.ts';
import type { EtcdContext } from '../context.ts';
import { etcdError } from '../errors.ts';
import type { Call } from '../grpc/call.ts';
import { type Encode, type Methods, pipelined, unary } from '../grpc/method.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import { type HeaderMessage, headerMessage } from '../proto/header.ts';
import { decodeKeepAliveRequest, encodeKeepAliveResponse, type KeepAliveResponse } from '../proto/keep-alive-codec.ts';
import { encodeLeaseIds, encodeLeaseKeys } from '../proto/page-encoders.ts';
import { reflected } from '../proto/reflected.ts';
import { write } from './write.ts';

const grantRequest = reflected<{ ID: bigint; TTL: bigint }>('etcdserverpb.LeaseGrantRequest');
const grantResponse = reflected<{ header: HeaderMessage; ID: bigint; TTL: number }>('etcdserverpb.LeaseGrantResponse');
const revokeRequest = reflected<{ ID: bigint }>('etcdserverpb.LeaseRevokeRequest');
const revokeResponse = reflected<{ header: HeaderMessage }>('etcdserverpb.LeaseRevokeResponse');
const timeToLiveRequest = reflected<{ ID: bigint; keys: boolean }>('etcdserverpb.LeaseTimeToLiveRequest');
const timeToLiveResponse = reflected<TimeToLive>('etcdserverpb.LeaseTimeToLiveResponse');
const leasesRequest = reflected<object>('etcdserverpb.LeaseLeasesRequest');
const leasesResponse = reflected<{ header: HeaderMessage }>('etcdserverpb.LeaseLeasesResponse');

type TimeToLive = {
  readonly header: HeaderMessage;
  readonly ID: bigint;
  readonly TTL: number;
  readonly grantedTTL?: number;
};

/** A response whose last field is a list in encoded pages. */
type Paged<T> = T & { readonly pages: readonly Buffer[] };

export function leaseMethods(etcd: EtcdContext): Methods {
  return {
    '/etcdserverpb.Lease/LeaseGrant': unary(grantRequest.decode, grantResponse.encode, async ({ ID, TTL }, call) => {
      if (TTL > MAX_LEASE_TTL_SECONDS) throw refusal(etcd, call, etcdError('leaseTtlTooLarge'));
      if (ID < 0n) {
        throw refusal(etcd, call, new GrpcError(Code.InvalidArgument, 'etcdserver: a lease ID must not be negative'));
      }
      // The member chooses an ID if none is given, and raises a short TTL so that the lease outlasts an election.
      const ttlSeconds = TTL < 1n ? 1 : Number(TTL);
      const lease = await write(etcd, { kind: 'LeaseGrant', id: ID, ttlSeconds }, 'Lease', call);
      return { header: headerMessage(etcd.header(lease.revision)), ID: lease.id, TTL: lease.ttlSeconds };
    }),
    '/etcdserverpb.Lease/LeaseRevoke': unary(revokeRequest.decode, revokeResponse.encode, async ({ ID }, call) => {
      if (ID <= 0n) throw refusal(etcd, call, etcdError('leaseNotFound'));
      const { revision } = await write(etcd, { kind: 'LeaseRevoke', id: ID }, 'Leases', call);
      return { header: headerMessage(etcd.header(revision)) };
    }),
    '/etcdserverpb.Lease/LeaseKeepAlive': pipelined(decodeKeepAliveRequest, encodeKeepAliveResponse, (id, call) =>
      keepAlive(etcd, id, call),
    ),
    '/etcdserverpb.Lease/LeaseTimeToLive': unary(
      timeToLiveRequest.decode,
      withPages(timeToLiveResponse.encode),
      ({ ID, keys }, call) => timeToLive(etcd, ID, keys, call),
    ),
    '/etcdserverpb.Lease/LeaseLeases': unary(
      leasesRequest.decode,
      withPages(leasesResponse.encode),
      async (_request, call) => {
        call.markReadOnly();
        const { timeoutMs, request } = call;
        const leases = await etcd.memberOf(call).leases({ timeoutMs, request, consistency: 'linearizable' });
        return { header: headerMessage(etcd.header()), pages: await encodeLeases(leases, request, encodeLeaseIds) };
      },
    ),
  };
}

/**
 * Returns `error` if the caller is authenticated. Other callers get an authentication error and learn nothing about the
 * lease.
 */
function refusal(etcd: EtcdContext, call: Call, error: GrpcError): GrpcError {
  etcd.memberOf(call).require('describeLease');
  return error;
}

async function keepAlive(etcd: EtcdContext, id: bigint, call: Call): Promise<KeepAliveResponse> {
  // Build the header before the renewal, so that a successful response never carries a revision at which the lease had
  // already ended.
  const header = etcd.header();
  let ttlSeconds = 0;
  try {
    const member = etcd.memberOf(call);
    // The store cannot encode a negative ID, so no lease has one.
    if (id < 0n) member.require('describeLease');
    else ({ ttlSeconds } = await member.perform('keepAlive', id, { timeoutMs: call.timeoutMs, request: call.request }));
  } catch (error) {
    if (!isGone(error)) throw error;
  }
  return { header, id, ttlSeconds };
}

async function timeToLive(etcd: EtcdContext, id: bigint, withKeys: boolean, call: Call): Promise<Paged<TimeToLive>> {
  call.markReadOnly();
  try {
    const member = etcd.memberOf(call);
    // `timeToLive` has waited for the quorum when the keys are read.
    const options = { timeoutMs: call.timeoutMs, request: call.request, consistency: 'serializable' } as const;
    const { lease, remainingMs } = await member.perform('timeToLive', id, options);
    return {
      header: headerMessage(etcd.header()),
      ID: id,
      TTL: Math.floor(remainingMs / 1000),
      grantedTTL: lease.ttlSeconds,
      pages: withKeys ? await member.leaseKeys(id, encodeLeaseKeys, options) : [],
    };
  } catch (error) {
    if (!isGone(error)) throw error;
    return { header: headerMessage(etcd.header()), ID: id, TTL: -1, pages: [] };
  }
}

/** Whether the lease no longer exists. etcd's API reports that through the response's TTL, not as an error. */
function isGone(error: unknown): boolean {
  return error instanceof RequestError && error.code === 'lease_not_found';
}

function withPages<T>(encode: Encode<T>): Encode<Paged<T>> {
  return (writer, response) => {
    writer.attach(response.pages);
    encode(writer, response);
  };
}
