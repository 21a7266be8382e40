/** Reads the queue of a lock, which has one key for the holder and one for each waiter. */

import type { CallOptions } from '../calls/caller.ts';
import type { Client } from '../client.ts';
import { CompactedError, QuorateError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { rangeOfKey } from '../keys/reads.ts';
import type { ListOptions } from '../options.ts';
import { lockNameOf } from './lock-key.ts';

export type Entry = Pick<KeyValue, 'key' | 'lease' | 'createRevision'>;

/** Returns all entries of the queue in order of arrival. The first one holds the lock. */
export async function readQueue(
  client: Client,
  name: string,
  options: CallOptions,
): Promise<{ entries: Entry[]; revision: number }> {
  const entries: Entry[] = [];
  let revision = 0;
  // The application may store data under the lock's name, so the list omits the values.
  for await (const page of client.pages({ ...options, prefix: `${name}/`, keysOnly: true, count: false })) {
    revision = page.revision;
    for (const item of page.items) if (lockNameOf(item) === name) entries.push(item);
  }
  return { entries: entries.sort((a, b) => a.createRevision - b.createRevision), revision };
}

/** Reads the holder's key with its value, at the revision at which it was first in the queue. */
export async function readHolder(client: Client, name: string, options: CallOptions): Promise<KeyValue | null> {
  for (;;) {
    const { entries, revision } = await readQueue(client, name, options);
    if (entries[0] === undefined) return null;
    try {
      return await readEntryKey(client, entries[0], { ...options, revision });
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error;
    }
  }
}

/** Returns the entry that holds the lock. */
export function findHolder(entries: Iterable<KeyValue>): KeyValue | null {
  let holder: KeyValue | null = null;
  for (const entry of entries) if (holder === null || entry.createRevision < holder.createRevision) holder = entry;
  return holder;
}

/** This client's entry in the queue of the lock `name`. */
export type Place = Entry & { readonly name: string };

export function keyLost({ name, key }: Place): QuorateError {
  return new QuorateError('lease_lost', `lock '${name}': its key '${key}' was deleted or replaced, or its lease ended`);
}

export async function readEntryKey(client: Client, { key }: Entry, options: ListOptions): Promise<KeyValue | null> {
  for await (const item of client.range({ ...options, ...rangeOfKey(key) })) return item;
  return null;
}

/** False if the entry has left the queue: its key was deleted, recreated, or detached from its lease. */
export function isSameEntry({ lease, createRevision }: Entry, item: Entry | null): boolean {
  return item?.lease === lease && item.createRevision === createRevision;
}
