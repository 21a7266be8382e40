/**
 * Decides where a batch of entries must end because of a range tombstone. A tombstone marks a large range as deleted,
 * and its keys are removed later (history/range-tombstones.ts).
 */

import type { CommittedEntry } from '../commands/types.ts';
import { writesOf } from '../commands/write-set.ts';
import { MAX_SPLIT_KEYS } from '../history/range-tombstones.ts';
import type { KeyRanges } from '../keys/key-ranges.ts';
import type { Keys } from '../keys/types.ts';
import type { WriteBatch } from './batch/write-batch.ts';
import { isLargeDelete } from './operations/execute-follow.ts';
import { MAX_DELETED_KEY_BYTES } from './operations/large-delete.ts';

/** The keys in `ranges` that an entry may put, whichever branches its transactions take. */
export function keysPutIn(ranges: KeyRanges, entry: CommittedEntry): Buffer[] {
  return writesOfEntry(entry)
    .flatMap(({ kind, key }) => (kind === 'Put' ? [key] : []))
    .filter((key) => ranges.includes(key));
}

/**
 * The tombstoned keys that the first entry may put, and those of the following entries that fit in the same split. If
 * the first entry puts none, it does not wait for a split.
 */
export function keysToSplit(entries: readonly CommittedEntry[], tombstoned: KeyRanges): Buffer[] {
  const keys = keysPutIn(tombstoned, entries[0]!);
  if (keys.length === 0) return keys;
  for (const entry of entries.slice(1)) {
    const more = keysPutIn(tombstoned, entry);
    if (keys.length + more.length > MAX_SPLIT_KEYS) break;
    keys.push(...more);
  }
  return keys;
}

/** Whether an entry may create a range tombstone. If so, it must be the first entry of its batch. */
export function mayWriteTombstone(batch: WriteBatch, entry: CommittedEntry): boolean {
  const command = entry.proposal?.command;
  if (command?.kind === 'Put') return false;
  if (command?.kind === 'Replay') return isLargeDelete(command) || command.session?.hasStagedDeletes === true;
  let hasRange = false;
  // Several small deletes in one transaction can add up to a large delete.
  const known = { keys: 0, bytes: 0 };
  const unread: Keys[] = [];
  for (const write of writesOfEntry(entry)) {
    const isRange = write.kind === 'DeleteRange' && write.rangeEnd !== null;
    hasRange ||= isRange;
    const stored = isRange ? batch.listed(write) : null;
    if (isRange && stored === null) {
      unread.push(write);
      continue;
    }
    const keys = isRange ? [...stored!, ...batch.changedIn(write)] : [write];
    // A later range may delete a key that is put, which takes a second event.
    known.keys += write.kind === 'Put' ? 2 : keys.length;
    if (hasRange && !batch.canHold(known.keys)) return true;
    for (const { key } of keys) known.bytes += key.length;
  }
  if (!hasRange) return false;
  const unreadKeys = unread.reduce((count, keys) => count + batch.bounds.mostKeys(keys), 0);
  const mostBytes = known.bytes + (unread.length === 0 ? 0 : batch.bounds.mostKeyBytes(unreadKeys));
  return !(batch.canHold(known.keys + unreadKeys) && mostBytes <= MAX_DELETED_KEY_BYTES);
}

function writesOfEntry({ proposal }: CommittedEntry): ReturnType<typeof writesOf> {
  return proposal === null ? [] : writesOf(proposal.command);
}
