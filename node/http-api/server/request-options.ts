/** The options of a request: timeout, consistency, forwarding, idempotency. */

import { createHash } from 'node:crypto';
import type { ClientRequest } from '../../admission/client-request.ts';
import type { PrimaryOption, ReadOptions, RequestOptions, WriteOptions } from '../../server/api/types.ts';
import { invalid } from './errors.ts';
import type { ApiLimits } from './limits.ts';
import type { Query } from './query.ts';

export const requestParameters: readonly string[] = ['timeout', 'forward'];
export const readParameters: readonly string[] = [...requestParameters, 'consistency'];

/** The part of an exchange that these functions need. */
type Bounds = { readonly api: { readonly limits: ApiLimits }; readonly clientRequest: ClientRequest };

export function requestOptions(
  query: Query,
  { api, clientRequest: request }: Bounds,
): Required<Pick<RequestOptions, 'timeoutMs' | 'mayForward' | 'request'>> {
  request.maxQueuedMs = parseTimeoutMs(query, api.limits);
  return { timeoutMs: request.maxQueuedMs, mayForward: query.flag('forward', true), request };
}

export function readOptions(query: Query, bounds: Bounds & PrimaryOption): ReadOptions {
  const consistency = query.text('consistency') ?? 'linearizable';
  if (consistency !== 'linearizable' && consistency !== 'serializable') {
    throw invalid(`'consistency' is '${consistency}'; it must be linearizable or serializable`);
  }
  const { timeoutMs, mayForward, request } = requestOptions(query, bounds);
  return { timeoutMs, mayForward, request, consistency, needsPrimary: bounds.needsPrimary === true };
}

/** The parts of a request that its idempotency key covers. Timeout and forwarding are excluded. */
export type RequestIdentity = {
  readonly method: string;
  readonly path: string;
  readonly query: Query;
  readonly ifMatch: string | undefined;
  readonly ifNoneMatch: string | undefined;
  readonly body: Buffer | null;
};

/** @param key the request's `Idempotency-Key`, if it has one */
export function writeOptions(key: string | undefined, identity: RequestIdentity, bounds: Bounds): WriteOptions {
  const options = requestOptions(identity.query, bounds);
  if (key === undefined) return options;
  if (key.length === 0 || key.length > 255) throw invalid('Idempotency-Key must have 1 to 255 characters');
  return { ...options, idempotency: { key, fingerprint: fingerprintOf(identity) } };
}

const waitingParameters: ReadonlySet<string> = new Set(requestParameters);

function fingerprintOf({ method, path, query, ifMatch, ifNoneMatch, body }: RequestIdentity): Buffer {
  const head = [
    method,
    path,
    query.canonical((name) => !waitingParameters.has(name)),
    ifMatch ?? null,
    ifNoneMatch ?? null,
  ];
  const hash = createHash('sha256').update(JSON.stringify(head));
  if (body !== null) hash.update(body);
  return hash.digest();
}

/** Parses a timeout in seconds, with an optional fraction. Also accepts units, as in `500ms` and `5s`. */
function parseTimeoutMs(query: Query, limits: ApiLimits): number {
  const text = query.text('timeout');
  if (text === null) return limits.requestTimeoutMs;
  const match = /^(\d{1,9}(?:\.\d{1,9})?)(ms|s)?$/.exec(text);
  const value = match === null ? Number.NaN : Math.round(Number(match[1]) * (match[2] === 'ms' ? 1 : 1000));
  if (value > 0 && value <= limits.maxTimeoutMs) return value;
  throw invalid(
    `'timeout' is '${text}'; it must be a number of seconds above 0 and at most ${limits.maxTimeoutMs / 1000}, ` +
      'such as 5 or 0.5',
  );
}
