/** Reads the queue of a lock, which has one key for the holder and one for each waiter. */

import type { CallOptions } from '../calls/caller.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { rangeOfKey } from '../keys/reads.ts';
import type { GetOptions } from '../options.ts';
import { lockNameOf } from './lock-key.ts';

export type Entry = Pick<KeyValue, 'key' | 'lease' | 'createRevision'>;

/** Returns all entries of the queue in order of arrival. The first one holds the lock. */
export async function readQueue(
  client: Client,
  name: string,
  options: CallOptions & { readonly keysOnly?: boolean },
): Promise<KeyValue[]> {
  const entries: KeyValue[] = [];
  for await (const item of client.range({ ...options, prefix: `${name}/` })) {
    if (lockNameOf(item) === name) entries.push(item);
  }
  return entries.sort((a, b) => a.createRevision - b.createRevision);
}

/** Returns the entry that holds the lock, given all keys under its name. */
export function findHolder(name: string, items: Iterable<KeyValue>): KeyValue | null {
  let holder: KeyValue | null = null;
  for (const item of items) {
    if ((holder === null || item.createRevision < holder.createRevision) && lockNameOf(item) === name) holder = item;
  }
  return holder;
}

/** This client's entry in the queue of the lock `name`. */
export type Place = Entry & { readonly name: string };

export function keyLost({ name, key }: Place): QuorateError {
  return new QuorateError('lease_lost', `lock '${name}': its key '${key}' was deleted or replaced, or its lease ended`);
}

/** Reads the entry's key without its value. */
export async function readEntryKey(client: Client, { key }: Entry, options: GetOptions): Promise<KeyValue | null> {
  for await (const item of client.range({ ...options, ...rangeOfKey(key), keysOnly: true })) return item;
  return null;
}

/** False if the entry has left the queue: its key was deleted, recreated, or detached from its lease. */
export function isSameEntry({ lease, createRevision }: Entry, item: KeyValue | null): boolean {
  return item?.lease === lease && item.createRevision === createRevision;
}
