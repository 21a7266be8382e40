/** The requests for compaction, backups and hashes. */

import type { ApiCompactResponse, ApiHash } from '../api/keys.ts';
import { checkArgument, checkOptions, wholeNumber } from '../arguments.ts';
import { type Caller, type CallOptions, callOptions } from '../calls/caller.ts';
import type { Request } from '../calls/http-request.ts';
import { write } from '../calls/requests.ts';
import { type SnapshotOptions, snapshotOptions, type WriteOptions } from '../options.ts';
import { type LogStream, readLog, readSnapshot, type Snapshot } from './streams.ts';

const KEYS_HASH_TIMEOUT_MS = 900_000;

export async function compact(caller: Caller, revision: number, options: WriteOptions): Promise<ApiCompactResponse> {
  checkArgument('the revision', revision, wholeNumber);
  return write(caller, { method: 'POST', path: '/v1/compact', body: { revision } }, options);
}

export async function raiseRevision(
  caller: Caller,
  revision: number,
  options: WriteOptions,
): Promise<ApiCompactResponse> {
  checkArgument('the revision', revision, wholeNumber);
  return write(caller, { method: 'POST', path: '/v1/raise-revision', body: { revision } }, options);
}

export function openSnapshot(caller: Caller, options: SnapshotOptions): Promise<Snapshot> {
  const { consistency, format } = options;
  const query = new URLSearchParams({ ...(consistency && { consistency }), ...(format && { format }) });
  const request: Request = {
    method: 'GET',
    path: '/v1/snapshot',
    query,
    isRepeatable: true,
    expects: 'Bytes',
    takes: snapshotOptions,
  };
  return caller.call(request, options, ({ response, endpoint }) =>
    readSnapshot(response, () => caller.isAlive(endpoint), options.signal),
  );
}

export async function openLog(caller: Caller, from: number, options: CallOptions): Promise<LogStream> {
  checkArgument('the index', from, wholeNumber);
  const query = new URLSearchParams({ from: String(from) });
  const request: Request = { method: 'GET', path: '/v1/log', query, isRepeatable: true, expects: 'Bytes' };
  return caller.call(request, options, ({ response, endpoint }) =>
    readLog(response, () => caller.isAlive(endpoint), options.signal),
  );
}

export async function hashKeys(caller: Caller, revision: number, options: CallOptions): Promise<string> {
  checkOptions(options, callOptions);
  checkArgument('the revision', revision, wholeNumber);
  const query = new URLSearchParams({ revision: String(revision) });
  const request: Request = {
    method: 'GET',
    path: '/v1/hash',
    query,
    isRepeatable: true,
    workTimeoutMs: KEYS_HASH_TIMEOUT_MS,
  };
  return (await caller.json<ApiHash>(request, options)).hash;
}
