/**
 * Executes `Replay`, which applies one revision of the source cluster on a standby. The revision keeps its number, so
 * that keys keep their versions and watches can resume on the standby. The deletes of a large revision can be sent
 * ahead of it. The standby stores these "staged" deletes until the `Replay` arrives.
 */

import { diverged, refuseSession, wrongState } from '../../cluster/replication/transitions.ts';
import { failed } from '../../commands/errors.ts';
import { sourceOf } from '../../commands/replication-state.ts';
import type { Failed, FollowResult, Replay } from '../../commands/types.ts';
import { keyOfStaged, stagedKey, stagedRange } from '../../engine/layout/row-keys.ts';
import type { KeyEvent, LeaseId } from '../../keys/types.ts';
import { keyTextOf } from '../batch/read-set.ts';
import type { WriteBatch } from '../batch/write-batch.ts';
import { splitIntoRuns } from './contiguous-keys.ts';
import { keysOfLeases } from './keys-of-leases.ts';
import { buffersOf, deleteRuns, KEYS_PER_CHUNK } from './large-delete.ts';

/** How many staged deletes are held in memory at a time. Each group of adjacent keys becomes one range tombstone. */
const STAGED_KEYS_PER_GROUP = 50_000;

/**
 * Whether the command deletes so many keys that their events are not held in memory. The result depends only on the
 * command, because all members must agree on it.
 */
export function isLargeDelete({ events, session }: Replay): boolean {
  return !session?.hasStagedDeletes && events.length > KEYS_PER_CHUNK && events.every(({ kind }) => kind === 'Delete');
}

export async function executeReplay(batch: WriteBatch, replay: Replay, index: number): Promise<FollowResult | Failed> {
  const { revision, compactedRevision, leases, endedLeases, session } = replay;
  const refusal = refuse(batch, replay);
  if (refusal !== null) return refusal;
  for (const { id, ttlSeconds } of leases) {
    const known = batch.leases.get(id);
    if (known === null || (session !== undefined && known.ttlSeconds !== ttlSeconds)) {
      batch.leases.set({ id, ttlSeconds, remainingSeconds: ttlSeconds, epoch: index });
    }
  }
  if (revision > batch.revision) {
    const replaced = session?.hasStagedDeletes ? await stagedAmong(batch, replay) : [];
    const foreign = findForeign(batch, replay, replaced);
    if (foreign !== null) return refuseForeign(batch, replay, foreign);
    if (session !== undefined) noteProgress(batch, replay);
    batch.revision = revision - 1;
    for (const key of replaced) if (batch.version(key) !== null) batch.delete(key);
    if (isLargeDelete(replay)) await deleteLarge(batch, replay);
    else for (const event of replay.events) repeat(batch, event);
    if (session?.hasStagedDeletes) await deleteStaged(batch, replay);
    // Advance the store to this revision even if the source has compacted all of its events.
    if (!batch.hasWritten) batch.revision = revision;
  }
  if (compactedRevision <= batch.readRevision) {
    batch.compactedRevision = Math.max(batch.compactedRevision, compactedRevision);
  }
  for (const id of endedLeases) await endIfUnused(batch, id);
  return { kind: 'Follow', revision: batch.readRevision };
}

function refuse(batch: WriteBatch, { source, previous, session }: Replay): Failed | null {
  const { replication } = batch.meta;
  const followed = sourceOf(replication);
  if (followed !== source) {
    const what = followed === null ? 'no other cluster' : `cluster ${followed}`;
    return failed('follower', `this cluster follows ${what}, but the revision is from cluster ${source}`);
  }
  const stale = session === undefined ? null : refuseSession(replication, session.epoch);
  if (stale !== null) return stale;
  const { role } = replication;
  if (role.state === 'Diverged' || role.state === 'Fenced') return wrongState(role);
  if (batch.revision >= previous) return null;
  return failed('revision_mismatch', `revision ${previous} comes first: the store is at ${batch.revision}`);
}

function refuseForeign(batch: WriteBatch, { revision, session }: Replay, key: Buffer): Failed {
  const reason = `revision ${revision} of the source does not continue the history of key ${JSON.stringify(key.toString())}`;
  if (session !== undefined) batch.update({ replication: diverged(batch.meta.replication, reason) });
  return failed('revision_mismatch', reason);
}

/**
 * Records the standby's progress. If the source has compacted revisions that the standby has not applied, some events
 * will never arrive. The standby's keys are then inconsistent, so it returns to the state `Copying`.
 */
function noteProgress(batch: WriteBatch, { compactedRevision }: Replay): void {
  const { role, follower } = batch.meta.replication;
  if (compactedRevision > batch.revision && (role.state === 'Following' || role.state === 'Unverified')) {
    batch.update({ replication: { ...batch.meta.replication, role: { ...role, state: 'Copying' } } });
  }
  if (follower.problem !== null)
    batch.update({ replication: { ...batch.meta.replication, follower: { ...follower, problem: null } } });
}

/** The first key whose event contradicts its stored version, which proves that the source has a different history. */
function findForeign(batch: WriteBatch, replay: Replay, replaced: readonly Buffer[]): Buffer | null {
  if (isLargeDelete(replay)) return null;
  // An etcd transaction may change a key twice.
  const changed = new Set(replaced.map(keyTextOf));
  for (const event of replay.events) {
    const { key } = event.item;
    if (!changed.has(keyTextOf(key)) && !follows(batch, event)) return key;
    changed.add(keyTextOf(key));
  }
  return null;
}

/** Whether the event can follow the stored version of its key. The source may have compacted the versions in between. */
function follows(batch: WriteBatch, { kind, item }: KeyEvent): boolean {
  const present = batch.version(item.key);
  if (present === null || kind === 'Delete') return true;
  return item.createRevision === present.createRevision && item.version > present.version;
}

function repeat(batch: WriteBatch, { kind, item }: KeyEvent): void {
  const { key, value, lease } = item;
  if (kind === 'Put') batch.put(key, value, batch.leases.get(lease) === null ? 0n : lease, item);
  // The key may be absent here, because the source may have compacted the put that created it.
  else if (batch.version(key) !== null) batch.delete(key);
}

async function deleteLarge(batch: WriteBatch, { events }: Replay): Promise<void> {
  await deleteIfPresent(batch, [...new Set(events.map(({ item }) => keyTextOf(item.key)))].sort());
}

/** The keys of the command's events that also have a staged delete. The staged delete is applied before the event. */
async function stagedAmong(batch: WriteBatch, { revision, events }: Replay): Promise<Buffer[]> {
  if (events.length === 0) return [];
  const { reader } = await batch.view();
  const rows = await reader.getMany(events.map(({ item }) => stagedKey(revision, item.key)));
  return events.flatMap(({ item }, n) => (rows[n] === null ? [] : [item.key]));
}

async function deleteStaged(batch: WriteBatch, { revision, events }: Replay): Promise<void> {
  const handled = new Set(events.map(({ item }) => keyTextOf(item.key)));
  const range = stagedRange(revision);
  const { reader } = await batch.view();
  let group: string[] = [];
  for (let { from } = range; ;) {
    const rows = await reader.scan({ from, to: range.to }, { limit: KEYS_PER_CHUNK, keysOnly: true });
    for (const { key } of rows) {
      const keyText = keyTextOf(keyOfStaged(key));
      if (!handled.has(keyText)) group.push(keyText);
    }
    if (rows.length === 0 || group.length >= STAGED_KEYS_PER_GROUP) {
      await deleteIfPresent(batch, group);
      group = [];
    }
    if (rows.length === 0) break;
    from = Buffer.concat([rows.at(-1)!.key, Buffer.from([0])]);
  }
  batch.rows.push({ kind: 'DeleteRange', ...range });
}

/** @param keyTexts the keys to delete, as sorted latin1 strings */
async function deleteIfPresent(batch: WriteBatch, keyTexts: readonly string[]): Promise<void> {
  const present: string[] = [];
  const { tombstonedKeys } = batch.unlisted;
  for (let start = 0; start < keyTexts.length; start += KEYS_PER_CHUNK) {
    const piece = keyTexts.slice(start, start + KEYS_PER_CHUNK);
    const keys = buffersOf(piece);
    const versions = await (await batch.view()).newest(keys);
    present.push(...piece.filter((_, n) => versions[n] !== null && !tombstonedKeys.includes(keys[n]!)));
  }
  if (present.length > 0) await deleteRuns(batch, await splitIntoRuns(batch, present));
}

/** Removes a lease unless it still has keys, which happens if the source has granted the same lease ID again. */
async function endIfUnused(batch: WriteBatch, id: LeaseId): Promise<void> {
  if (batch.leases.get(id) === null) return;
  for await (const _ of keysOfLeases(batch, [id])) return;
  batch.leases.remove(id);
}
