/** `POST /v1/increment`: adds to a counter. Its body is also an operation of a transaction. */

import { randomMarkedLeaseId } from '../../../client/api/marked-leases.ts';
import { MAX_LEASE_TTL_SECONDS } from '../../store/apply/index.ts';
import type { Increment } from '../../store/types.ts';
import { incrementToJson } from '../json/json.ts';
import { type JsonObject, objectOf } from '../json/json-object.ts';
import { readJson } from '../server/body.ts';
import type { Call } from '../server/call.ts';
import { invalid } from '../server/errors.ts';
import { requestParameters } from '../server/request-options.ts';
import { propose } from './propose.ts';
import { oneKey } from './requested-keys.ts';

const incrementParameters: ReadonlySet<string> = new Set(requestParameters);

export async function increment(call: Call): Promise<void> {
  const query = call.query(incrementParameters);
  const { body, decoded: command } = await readJson(call, (json) => decodeIncrement(objectOf(json, 'body'), 'body'));
  const result = await propose(call, command, query, body);
  if (result.kind !== 'Increment') throw new Error(`unexpected result ${result.kind} for an increment`);
  call.send(200, ['Content-Type', 'application/json'], JSON.stringify(incrementToJson(result)));
}

export function decodeIncrement(json: JsonObject, at: string): Increment {
  json.allow(at, ['key', 'key_base64', 'by', 'max', 'ttl_seconds']);
  const key = json.bytes('key', at);
  if (key === null) throw invalid(`${at}.key is missing`);
  const ttlSeconds = json.count('ttl_seconds', at);
  if (ttlSeconds !== null && (ttlSeconds < 1 || ttlSeconds > MAX_LEASE_TTL_SECONDS))
    throw invalid(`${at}.ttl_seconds must be a whole number from 1 to ${MAX_LEASE_TTL_SECONDS}`);
  return {
    kind: 'Increment',
    key: oneKey(key).key,
    by: json.integer('by', at) ?? 1,
    max: json.integer('max', at),
    expiry: ttlSeconds === null ? null : { id: randomMarkedLeaseId(), ttlSeconds },
  };
}
