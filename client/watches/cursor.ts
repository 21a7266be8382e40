/**
 * Detects that a revision belongs to a different history. A recreated cluster has a new ID, and a cluster whose disks
 * were rolled back has a lower revision. Both would accept a watch from the old revision and report nothing.
 */

import { apiHeaders } from '../api/headers.ts';
import type { ApiRangeResponse } from '../api/keys.ts';
import { checkArgument, textOrBytes } from '../arguments.ts';
import { type Bytes, toBytes } from '../bytes.ts';
import type { Caller, InternalCallOptions } from '../calls/caller.ts';
import { readRequest } from '../calls/requests.ts';
import { QuorateError } from '../errors.ts';
import { rangeOfKey, rangeQuery } from '../keys/reads.ts';

/** A revision that is known to exist, and its history. The history is null if it is unknown. */
export type Cursor = { readonly revision: number; readonly history: string | null };

export type WatchedKey = { readonly key: Bytes; readonly prefix?: undefined };
export type WatchedPrefix = { readonly prefix: Bytes; readonly key?: never };
export type WatchedKeys = WatchedKey | WatchedPrefix;

/** Picks the key or the prefix from a call's options. An undefined one would select all keys. */
export function watchedKeysOf(options: WatchedKeys): WatchedKeys {
  const name = 'key' in options ? 'key' : 'prefix';
  checkArgument(name, options[name], textOrBytes);
  if (options.key === undefined) return { prefix: options.prefix };
  if (options.prefix !== undefined)
    throw new QuorateError('invalid_request', "pass either 'key' or 'prefix', not both");
  return { key: options.key };
}

/** Reads the cluster's newest revision linearizably. It requires only the permission to read `keys`. */
export function readCursor(caller: Caller, keys: WatchedKeys, options: InternalCallOptions): Promise<Cursor> {
  const first = keys.key ?? keys.prefix;
  const query = rangeQuery({ ...rangeOfKey(toBytes(first).length === 0 ? '\0' : first), keysOnly: true });
  return caller.call(readRequest('/v1/kv', query), options, async ({ response, json }) => ({
    revision: (json as ApiRangeResponse).revision,
    history: response.headers.get(apiHeaders.history),
  }));
}

/** Compares two values of `apiHeaders.history`. A source and its standbys have the same revisions. */
export function relationOf(known: string | null, found: string | null): 'SameCluster' | 'Replica' | 'Unrelated' {
  if (known === null || found === null) return 'SameCluster';
  const [knownId, knownAlias, knownSource] = known.split(' ');
  const [id, alias, source] = found.split(' ');
  if (id === knownId) return 'SameCluster';
  const isSibling = source !== undefined && source === knownSource;
  return source === knownAlias || alias === knownSource || isSibling ? 'Replica' : 'Unrelated';
}
