/** The kinds of request, such as reads and idempotent writes, and the encoding of their arguments. */

import { checkArgument, wholeNumber } from '../arguments.ts';
import { QuorateError } from '../errors.ts';
import { type GetOptions, getOptions, type PutOptions, type WriteOptions, writeOptions } from '../options.ts';
import type { Caller, CallOptions } from './caller.ts';
import type { Request } from './http-request.ts';
import { IDEMPOTENCY_HEADER } from './http-request.ts';

/** The time that an overloaded member gets to respond, in addition to a measurement. */
const RESPONSE_TIMEOUT_MS = 15_000;

export function read<T>(
  caller: Caller,
  path: string,
  query: URLSearchParams,
  options: GetOptions,
  takes: Request['takes'] = getOptions,
): Promise<T> {
  setReadOptions(query, options);
  return caller.json({ ...readRequest(path, query), takes }, options);
}

/** Sends a write. All attempts carry the same idempotency key, so the write is applied at most once. */
export function write<T>(caller: Caller, request: Omit<Request, 'isRepeatable'>, options: WriteOptions): Promise<T> {
  const { idempotencyKey: key = randomKey() } = options;
  const isRepeatable = key !== null;
  const headers = { ...request.headers, ...(isRepeatable ? { [IDEMPOTENCY_HEADER]: key } : {}) };
  return caller.json({ takes: writeOptions, ...request, headers, isRepeatable, mayWait: true }, options);
}

export function postRepeatable<T>(caller: Caller, path: string, body: object, options: CallOptions): Promise<T> {
  return caller.json({ method: 'POST', path, body, isRepeatable: true, mayWait: true }, options);
}

/**
 * These requests have no idempotency key, so they are not retried after an unknown outcome: the program must decide.
 */
export function reconfigure<T>(
  caller: Caller,
  method: 'POST' | 'PUT' | 'DELETE',
  path: string,
  body: object,
  options: CallOptions,
): Promise<T> {
  return caller.json({ method, path, body, isRepeatable: false, mayWait: true }, options);
}

export function measure<T>(
  caller: Caller,
  target: Pick<Request, 'method' | 'path' | 'query'>,
  seconds: number,
  options: CallOptions,
): Promise<T> {
  const workTimeoutMs = seconds * 1000 + RESPONSE_TIMEOUT_MS;
  return caller.json({ ...target, isRepeatable: false, isReadOnly: true, workTimeoutMs }, options);
}

export function readRequest(path: string, query: URLSearchParams): Request {
  return { method: 'GET', path, query, isRepeatable: true, mayWait: true, takes: getOptions };
}

export function setReadOptions(query: URLSearchParams, options: GetOptions): void {
  if (options.consistency !== undefined) query.set('consistency', options.consistency);
  if (options.revision !== undefined) query.set('revision', String(options.revision));
}

export function leasePath(id: string): string {
  checkArgument('the lease ID', id, wholeNumber);
  return `/v1/leases/${id}`;
}

export function memberPath(id: number): string {
  checkArgument('the member ID', id, wholeNumber);
  return `/v1/cluster/members/${id}`;
}

export function conditions(options: Pick<PutOptions, 'ifRevision' | 'ifAbsent'>): Record<string, string> {
  const { ifRevision } = options;
  if (ifRevision !== undefined && !Number.isSafeInteger(ifRevision)) {
    const why = 'it must be a whole number; if it comes from a read, check that no proxy removes the ETag header';
    throw new QuorateError('invalid_request', `ifRevision is ${ifRevision}: ${why}`);
  }
  return {
    ...(ifRevision === undefined ? {} : { 'if-match': `"${ifRevision}"` }),
    ...(options.ifAbsent === true ? { 'if-none-match': '*' } : {}),
  };
}

/**
 * Generates an idempotency key. The fallback is needed because browsers offer randomUUID only on secure pages, and Node
 * before 19 has no global crypto.
 */
function randomKey(): string {
  if (globalThis.crypto?.randomUUID !== undefined) return globalThis.crypto.randomUUID();
  return Array.from({ length: 4 }, () => Math.random().toString(36).slice(2)).join('');
}
