/**
 * Decides how recent the source's own data is. A standby that equals its source still lacks writes if clients write
 * elsewhere: the source may have been replaced, or may itself be a standby.
 */
import { replicationOf } from '../clusters/cluster.ts';
import type { SourceConnection, SourceRole } from '../clusters/source.ts';
import { isFenceFor } from './fence.ts';

export type Freshness =
  /** No other cluster accepts writes in place of the source. */
  | { readonly kind: 'Current' }
  /** The source is a standby that has all writes from before `syncedWallMs`. */
  | { readonly kind: 'Replica'; readonly syncedWallMs: number; readonly problem: string | null }
  /** The source may lack writes of any age. */
  | { readonly kind: 'Outdated'; readonly problem: string };

/** Twice the longest interval between the syncs of a healthy standby. */
const STALLED_AFTER_MS = 60_000;

/** @param role null if the source reports none, as etcd does */
export async function readFreshness(
  connection: Pick<SourceConnection, 'corruptAlarms' | 'isFenced'>,
  role: SourceRole | null,
  standbyId: string,
  wallMs: number,
): Promise<Freshness> {
  if (role !== null) return freshnessOfRole(role, standbyId, wallMs);
  if (await connection.isFenced()) {
    return {
      kind: 'Outdated',
      problem:
        'the source is fenced, so the writes of its successor do not reach this standby. Make the source follow that cluster, or create a standby of that cluster',
    };
  }
  if ((await connection.corruptAlarms()).every((alarm) => isFenceFor(standbyId, alarm))) return { kind: 'Current' };
  return {
    kind: 'Outdated',
    problem:
      'the source has a CORRUPT alarm: it is corrupt, or fenced in favor of a cluster whose writes do not reach this standby. Check etcdctl alarm list, or create a standby of that cluster',
  };
}

function freshnessOfRole(role: SourceRole, standbyId: string, wallMs: number): Freshness {
  // After an interrupted switchover to this standby, neither cluster accepts writes.
  if (role.source === null || role.source === standbyId) return { kind: 'Current' };
  const { state, synced } = replicationOf(role);
  if (state === 'Fenced') {
    return {
      kind: 'Outdated',
      problem: `the source is fenced in favor of cluster ${role.source}, whose writes do not reach this standby. Make the source follow that cluster, or create a standby of that cluster`,
    };
  }
  const problem = `the source is a standby of cluster ${role.source}, and is not in sync with it. Check quorate status of the source`;
  if (synced === undefined) return { kind: 'Outdated', problem };
  const syncedWallMs = Date.parse(synced.time);
  return { kind: 'Replica', syncedWallMs, problem: wallMs - syncedWallMs > STALLED_AFTER_MS ? problem : null };
}
