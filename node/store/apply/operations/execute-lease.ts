/** Executes lease commands. They do not depend on time: the leader decides when leases expire (lease-clock.ts). */

import { failed, invariant } from '../../commands/errors.ts';
import type {
  Failed,
  LeaseCheckpoint,
  LeaseExpire,
  LeaseGrant,
  LeaseResult,
  LeaseRevoke,
  LeasesResult,
} from '../../commands/types.ts';
import type { LeaseId } from '../../keys/types.ts';
import type { WriteBatch } from '../batch/write-batch.ts';
import { rangeAround, splitIntoRuns } from './contiguous-keys.ts';
import { keysOfLeases } from './keys-of-leases.ts';
import { buffersOf, deleteRuns, exceedsHeldEvents, KEYS_PER_CHUNK, tombstoneRange } from './large-delete.ts';

export function executeLeaseGrant(
  batch: WriteBatch,
  { id, ttlSeconds }: LeaseGrant,
  index: number,
): LeaseResult | Failed {
  if (batch.leases.get(id) !== null) return failed('lease_exists', `there is a lease ${id} already`);
  batch.leases.set({ id, ttlSeconds, remainingSeconds: ttlSeconds, epoch: index });
  return { kind: 'Lease', revision: batch.revision, id, ttlSeconds };
}

export async function executeLeaseRevoke(batch: WriteBatch, { id }: LeaseRevoke): Promise<LeasesResult | Failed> {
  if (batch.leases.get(id) === null) return failed('lease_not_found', `there is no lease ${id}`);
  return drop(batch, [id]);
}

export async function executeLeaseExpire(batch: WriteBatch, { leases }: LeaseExpire): Promise<LeasesResult> {
  const due = leases.filter(({ id, epoch }) => batch.leases.get(id)?.epoch === epoch).map(({ id }) => id);
  return drop(batch, [...new Set(due)]);
}

export function executeLeaseCheckpoint(batch: WriteBatch, { leases }: LeaseCheckpoint): LeasesResult {
  const affected: LeaseId[] = [];
  for (const { id, remainingSeconds } of leases) {
    const lease = batch.leases.get(id);
    if (lease === null) continue;
    batch.leases.set({ ...lease, remainingSeconds: Math.min(remainingSeconds, lease.ttlSeconds) });
    affected.push(id);
  }
  return { kind: 'Leases', revision: batch.revision, affected };
}

/** Removes leases and deletes all their keys, in one revision and in key order. */
async function drop(batch: WriteBatch, ids: readonly LeaseId[]): Promise<LeasesResult> {
  await deleteAttachedKeys(batch, ids);
  for (const id of ids) batch.leases.remove(id);
  return { kind: 'Leases', revision: batch.readRevision, affected: ids };
}

async function deleteAttachedKeys(batch: WriteBatch, ids: readonly LeaseId[]): Promise<void> {
  // The first and last key of contiguous groups, which share one range tombstone.
  let ends: readonly [] | readonly [string, string] = [];
  for await (const group of keysOfLeases(batch, ids)) {
    if (!batch.hasWritten && ends.length === 0 && !exceedsHeldEvents(batch, group.length)) {
      await deleteFew(batch, group, new Set(ids));
      continue;
    }
    const runs = await splitIntoRuns(batch, [...ends.slice(1), ...group]);
    if (runs.length === 1 && runs[0]!.length > 1) {
      ends = [ends.at(0) ?? group[0]!, group.at(-1)!];
      continue;
    }
    if (ends.length > 0) await tombstoneRange(batch, rangeAround([...ends, ...runs.shift()!]));
    ends = [];
    await deleteRuns(batch, runs, ids);
  }
  if (ends.length > 0) await tombstoneRange(batch, rangeAround(ends));
}

async function deleteFew(batch: WriteBatch, keyTexts: readonly string[], dropped: ReadonlySet<LeaseId>): Promise<void> {
  for (let start = 0; start < keyTexts.length; start += KEYS_PER_CHUNK) {
    const keys = buffersOf(keyTexts.slice(start, start + KEYS_PER_CHUNK));
    await batch.load(keys);
    for (const key of keys) {
      const lease = batch.version(key)?.lease;
      invariant(lease !== undefined && dropped.has(lease), 'a key is attached to a lease that it does not carry');
      batch.delete(key);
    }
  }
}
