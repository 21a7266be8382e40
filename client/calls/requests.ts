/** The kinds of request that all parts of the client share: reads and idempotent writes. */

import { QuorateError } from '../errors.ts';
import { type GetOptions, getOptions, type WriteOptions, writeOptions } from '../options.ts';
import type { Caller } from './caller.ts';
import { IDEMPOTENCY_HEADER, type Request } from './http-request.ts';

export function read<T>(
  caller: Caller,
  path: string,
  query: URLSearchParams,
  options: GetOptions,
  more: Pick<Request, 'takes' | 'expects' | 'needsPrimary'> = {},
): Promise<T> {
  setReadOptions(query, options);
  return caller.json({ ...readRequest(path, query), ...more }, options);
}

/** Sends a write. All attempts carry the same idempotency key, so the write is applied at most once. */
export function write<T>(caller: Caller, request: Omit<Request, 'isRepeatable'>, options: WriteOptions): Promise<T> {
  const { idempotencyKey: key = randomKey() } = options;
  const isRepeatable = key !== null;
  const headers = { ...request.headers, ...(isRepeatable ? { [IDEMPOTENCY_HEADER]: key } : {}) };
  const isBatchable =
    request.isBatchable === true &&
    (options.idempotencyKey === undefined || (key !== null && isSameInBatch(key, request.path)));
  return caller.json({ takes: writeOptions, ...request, headers, isRepeatable, isBatchable, mayWait: true }, options);
}

/**
 * The application's own key may belong to an earlier request, which a member must recognize. Outside a batch, `fetch`
 * trims or rejects some keys, and a proxy may encode a path differently.
 */
function isSameInBatch(key: string, path: string): boolean {
  return /^[!-~]{1,255}$/.test(key) && /^[\w./-]+$/.test(path);
}

/** @param query must already have the read's options */
export function readRequest(path: string, query: URLSearchParams): Request {
  const needsPrimary = query.get('consistency') !== 'serializable';
  return { method: 'GET', path, query, isRepeatable: true, mayWait: true, needsPrimary, takes: getOptions };
}

export function setReadOptions(query: URLSearchParams, options: GetOptions): void {
  if (options.consistency !== undefined) query.set('consistency', options.consistency);
  if (options.revision !== undefined) query.set('revision', String(options.revision));
}

/** Generates an idempotency key. Browsers offer randomUUID only on secure pages. */
function randomKey(): string {
  if (globalThis.crypto?.randomUUID !== undefined) return globalThis.crypto.randomUUID();
  return Array.from({ length: 4 }, () => Math.random().toString(36).slice(2)).join('');
}

/** @param which text that is appended to the error to say which endpoint is required */
export function onlyEndpoint({ endpoints: [endpoint, another] }: Caller, call: string, which = ''): string {
  if (endpoint !== undefined && another === undefined) return endpoint;
  throw new QuorateError('invalid_request', `${call}: specify exactly one endpoint${which}`);
}
