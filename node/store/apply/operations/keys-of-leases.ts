/** Finds the keys of the leases that an entry ends. Every source returns the same keys, so members may choose freely. */

import { GROUP_BYTES } from '../../engine/leases/attached-keys.ts';
import { ALL_KEYS } from '../../keys/text-span.ts';
import type { LeaseId } from '../../keys/types.ts';
import type { HeldRange } from '../../memory/ranges/held-range.ts';
import type { WriteBatch } from '../batch/write-batch.ts';
import { rangeAround } from './contiguous-keys.ts';
import { openKeyScanner } from './key-scanner.ts';

/** Checking the lease of this many cached keys costs about as much as deleting one scanned key. */
const CACHED_KEYS_PER_ROW = 256;

/** The existing keys of these leases as latin1 strings, in order and in groups. The caller may delete each group. */
export async function* keysOfLeases(batch: WriteBatch, ids: readonly LeaseId[]): AsyncGenerator<string[]> {
  const keysOfEach = ids.map((id) => batch.knownLeaseKeys(id));
  const known = keysOfEach.flatMap((keyTexts) => keyTexts ?? []);
  const others = ids.filter((_, n) => keysOfEach[n] === null);
  if (others.length === 0) {
    if (known.length > 0) yield known.sort();
    return;
  }
  const store = prefersCache(batch, ids) ? batch.caches.ranges.hold(ALL_KEYS) : null;
  try {
    yield* store === null ? scannedKeys(batch, others, known) : cachedKeys(batch, store, new Set(ids));
  } finally {
    store?.release();
  }
}

/** Whether a pass over the cached store would be correct, because the batch has not changed these leases' keys, and cheap. */
function prefersCache(batch: WriteBatch, ids: readonly LeaseId[]): boolean {
  if (!batch.unlisted.isEmpty || ids.some((id) => batch.leases.hasChangedKeys(id))) return false;
  const prefetched = ids.reduce((sum, id) => sum + (batch.storedLeaseKeys.get(id)?.items.length ?? 0), 0);
  return batch.point.keyCount <= prefetched * CACHED_KEYS_PER_ROW;
}

async function* cachedKeys(batch: WriteBatch, store: HeldRange, ids: ReadonlySet<LeaseId>): AsyncGenerator<string[]> {
  let group: string[] = [];
  let groupBytes = 0;
  for (const { leaf, start, end } of store.within(ALL_KEYS)) {
    if (batch.countItems(end - start)) await batch.yieldTurn();
    for (let n = start; n < end; n += 1) {
      if (!ids.has(leaf.leaseAt(n))) continue;
      group.push(leaf.keyTextAt(n));
      groupBytes += leaf.keyBytesAt(n);
      if (group.length < groupKeys(batch) && groupBytes < GROUP_BYTES) continue;
      yield group;
      group = [];
      groupBytes = 0;
    }
  }
  if (group.length > 0) yield group;
}

/** @param known keys to yield in addition */
async function* scannedKeys(batch: WriteBatch, ids: readonly LeaseId[], known: string[]): AsyncGenerator<string[]> {
  const { tombstones } = await batch.view();
  const scanner = await openKeyScanner(batch);
  // The scans continue after the keys that were prefetched, unless the batch has prewritten rows since.
  const firstKeysOf = (id: LeaseId) =>
    batch.unlisted.hasPrewritten ? [] : (batch.storedLeaseKeys.get(id)?.items ?? []);
  const firstKeys = new Map(ids.map((id) => [id, firstKeysOf(id)]));
  for await (const group of batch.leases.keyGroupsOf(scanner, firstKeys, known, groupKeys(batch), tombstones.keys)) {
    if (group.length === 0) continue;
    const deleted = [tombstones.keys, batch.unlisted.tombstonedKeys].filter((keys) =>
      keys.overlaps(rangeAround(group)),
    );
    const keyTexts = group.filter((keyText) => !deleted.some((keys) => keys.includes(Buffer.from(keyText, 'latin1'))));
    if (keyTexts.length > 0) yield keyTexts;
  }
}

/** A key takes much less memory than its event. */
function groupKeys({ thresholds }: WriteBatch): number {
  return 4 * thresholds.maxHeldEvents;
}
