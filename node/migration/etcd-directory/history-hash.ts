/** Hashes a part of the history, so that members with different revisions and compactions can compare their data. */
import type { Entry } from '../snapshot-file/bolt-pages.ts';
import { decodeEtcdEvent } from '../snapshot-file/etcd-events.ts';
import { decodeNumber } from '../snapshot-file/etcd-number.ts';
import { entriesOf } from '../snapshot-file/etcd-users.ts';
import { type History, withBuckets } from './backend.ts';
import { EntryHash } from './entry-hash.ts';

const MAX_TRACKED_BYTES = 64 << 20;
const BYTES_PER_TRACKED_KEY = 128;

/**
 * Hashes the events that the database would have if it had exactly this history. It streams them, and keeps in memory
 * only the keys that changed between the database's own compaction and the given one.
 *
 * @returns null if there are too many such keys
 */
export function hashHistory(path: string, history: History, signal: AbortSignal): Promise<string | null> {
  const { compactedRevision, revision } = history;
  return withBuckets(path, async (buckets) => {
    async function* pagesThrough(last: number): AsyncIterable<readonly Entry[]> {
      for await (const page of buckets.bucket('key')) {
        signal.throwIfAborted();
        if (page.length > 0 && decodeNumber(page[0]!.key) > last) return;
        yield page.filter(({ key }) => decodeNumber(key) <= last);
      }
    }
    const finished = (await entriesOf(buckets.bucket('meta'))).find(({ key }) => `${key}` === 'finishedCompactRev');
    const finishedRevision = finished === undefined ? 0 : decodeNumber(finished.value);
    const lastChanges = new Map<string, number>();
    let trackedBytes = 0;
    for await (const page of finishedRevision < compactedRevision ? pagesThrough(compactedRevision) : []) {
      for (const entry of page.filter(({ key }) => decodeNumber(key) > finishedRevision)) {
        const { kind, item } = decodeEtcdEvent(entry);
        const { key, modRevision } = item;
        if (!lastChanges.has(key.toString('latin1'))) trackedBytes += key.length + BYTES_PER_TRACKED_KEY;
        // A delete also supersedes a put of its own transaction.
        lastChanges.set(key.toString('latin1'), kind === 'Delete' ? modRevision + 1 : modRevision);
      }
      if (trackedBytes > MAX_TRACKED_BYTES) return null;
    }
    const isCompacted = (entry: Entry): boolean => {
      if (decodeNumber(entry.key) > compactedRevision) return false;
      const { kind, item } = decodeEtcdEvent(entry);
      // Only some etcd releases keep a delete at the compacted revision. A revision bump leaves an event without a key.
      if (kind === 'Delete' || item.key.length === 0) return true;
      return lastChanges.size > 0 && item.modRevision < (lastChanges.get(item.key.toString('latin1')) ?? 0);
    };
    const hash = new EntryHash(Buffer.alloc(0));
    for await (const page of pagesThrough(revision)) {
      for (const entry of page) if (!isCompacted(entry)) hash.add('key', entry.key, entry.value);
    }
    return hash.digest().toString('hex');
  });
}
