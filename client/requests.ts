/** Puts the options of a call into its path, its query and its headers. */
import { checkArgument, wholeNumber } from './arguments.ts';
import { setParameter } from './bytes.ts';
import type { Request } from './caller.ts';
import { QuorateError } from './errors.ts';
import { type GetOptions, getOptions, type PutOptions, type RangeOptions } from './options.ts';

export function readRequest(path: string, query: URLSearchParams): Request {
  return { method: 'GET', path, query, isRepeatable: true, mayWait: true, takes: getOptions };
}

export function setReadOptions(query: URLSearchParams, options: GetOptions): void {
  if (options.consistency !== undefined) query.set('consistency', options.consistency);
  if (options.revision !== undefined) query.set('revision', String(options.revision));
}

export function rangeQuery(options: RangeOptions): URLSearchParams {
  const query = new URLSearchParams();
  if (options.prefix !== undefined) setParameter(query, 'prefix', options.prefix);
  if (options.from !== undefined) setParameter(query, 'from', options.from);
  if (options.to !== undefined) setParameter(query, 'to', options.to);
  if (options.limit !== undefined) query.set('limit', String(options.limit));
  if (options.keysOnly === true) query.set('keys_only', 'true');
  return query;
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

export function leasePath(id: string): string {
  checkArgument('the lease ID', id, wholeNumber);
  return `/v1/leases/${id}`;
}

export function memberPath(id: number): string {
  checkArgument('the member ID', id, wholeNumber);
  return `/v1/cluster/members/${id}`;
}
