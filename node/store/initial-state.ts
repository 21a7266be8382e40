/**
 * States that no entry has made: the empty one of a new cluster, one restored from a snapshot under a new cluster
 * id, and the survivor's after a lost quorum. The last two raise the revision by a gap and compact through it:
 * whatever revision a client has seen from a member that is gone is never given again, and a watch that goes on
 * from it is told to read anew instead of missing what was undone.
 */

import type { EngineOperation, EngineReader } from './engine.ts';
import { invariant } from './errors.ts';
import { REPLICATION_FORMAT } from './formats.ts';
import { renewAllLeases } from './leases/stored-leases.ts';
import { putReplication } from './replication/rows.ts';
import { acceptsWrites, NO_FOLLOWER, PRIMARY } from './replication/state.ts';
import { amongMembers, putCorrupt } from './rows/corrupt-members.ts';
import { type Applied, type Cluster, putApplied, putCluster, readMeta } from './rows/meta.ts';
import { metaKey, stagedTable } from './rows/row-keys.ts';
import type { Membership } from './types.ts';

/**
 * More writes than a cluster can have acknowledged after the state that is left: 100,000 a second for four months. There is room for
 * thousands of such gaps below 2^53, up to which numbers are exact.
 */
export const REVISION_GAP = 1_000_000_000_000;

/**
 * Each founder of a restored cluster adds the gap by itself, and all must come to the same revision. Those that do not
 * know format 4 add this one.
 */
const GAP_BEFORE_FORMAT_4 = 1_000_000;

/**
 * A row of snapshots that were made of another store, which has ended: its clients go on with the revisions that they know. It is in
 * the snapshot, so that all founders do the same.
 */
const GOES_ON = metaKey('goes-on');

const BOOTSTRAPPED: Applied = {
  index: 1,
  term: 1,
  revision: 1,
  compactedRevision: 0,
  timeMs: 0,
  keyCount: 0,
  leaseCount: 0,
  generation: 0,
  answers: [
    { keys: 0, sizeBytes: 0 },
    { keys: 0, sizeBytes: 0 },
  ],
};

/** Has the cluster that begins with this state go on with its revisions and its history. */
export function goingOn(): EngineOperation {
  return { kind: 'Put', key: GOES_ON, value: Buffer.alloc(0) };
}

/** The state of a new cluster before its first entry: what every founder writes into its empty engine. */
export function bootstrapRows(cluster: Cluster): EngineOperation[] {
  invariant(cluster.membership.configIndex === 1, 'the initial membership must have index 1');
  return [putApplied(BOOTSTRAPPED), putCluster(cluster)];
}

/** The initial state of a cluster that is bootstrapped as a standby: it refuses writes from its first entry on. */
export function standbyRows(cluster: Omit<Cluster, 'format'>): EngineOperation[] {
  return [
    ...bootstrapRows({ ...cluster, format: REPLICATION_FORMAT }),
    ...putReplication({ role: { state: 'AwaitingSource' }, follower: NO_FOLLOWER }),
  ];
}

/**
 * What turns a snapshot's content into the founding state of a new cluster: keys, leases and remembered answers stay,
 * the log starts anew.
 *
 * @param membership of the founders, with `configIndex` 1
 */
export async function restoredRows(
  reader: EngineReader,
  { clusterId, membership }: { readonly clusterId: string; readonly membership: Membership },
): Promise<EngineOperation[]> {
  const { applied, cluster } = await readMeta(reader);
  invariant(membership.configIndex === 1, 'the initial membership must have index 1');
  const goesOn = (await reader.get(GOES_ON)) !== null;
  return [
    putApplied({ ...(goesOn ? applied : raised(applied, cluster)), index: 1, term: 1 }),
    { kind: 'Delete', key: GOES_ON },
    putCluster({ clusterId, format: cluster.format, membership }),
    // A restored cluster has a new ID and no follower, so it is no standby.
    ...putReplication(PRIMARY),
    { kind: 'DeleteRange', ...stagedTable() },
    // Marks of corrupt members go: all founders begin with the same content, and ids mean other members than before.
    putCorrupt([]),
    ...(await renewAllLeases(reader)),
  ];
}

/**
 * What makes `survivorId` the only voter and member, under a new cluster id. Applied index and term stay, so that the
 * log goes on. The new `configIndex` is above all that were applied: changes still in the log were made for the
 * old membership and come out void.
 */
export async function recoveryOperations(
  reader: EngineReader,
  { clusterId, survivorId }: { readonly clusterId: string; readonly survivorId: number },
): Promise<EngineOperation[]> {
  const { applied, cluster, corrupt, replication } = await readMeta(reader);
  const survivor = cluster.membership.members.find(({ id }) => id === survivorId);
  if (survivor === undefined)
    throw new Error(`member ${survivorId} is not in the membership: it cannot be the survivor`);
  const membership: Membership = {
    configIndex: Math.max(applied.index, cluster.membership.configIndex) + 1,
    lastMemberId: cluster.membership.lastMemberId,
    members: [survivor],
    voters: [survivorId],
    leaving: null,
  };
  return [
    // What a follower has lost, the store that it follows does again, under the same revisions.
    putApplied(acceptsWrites(replication) ? raised(applied, cluster) : applied),
    putCluster({ clusterId, format: cluster.format, membership }),
    putCorrupt(amongMembers(corrupt, membership)),
    ...(await renewAllLeases(reader)),
  ];
}

/**
 * What raises the revision of a state that went back in time, at least to the last one that its cluster is known to have
 * reached. A cluster that begins with it adds the gap.
 */
export async function raisedRevision(reader: EngineReader, reached: number): Promise<EngineOperation[]> {
  const { applied } = await readMeta(reader);
  return applied.revision >= reached ? [] : [putApplied(raisedTo(applied, reached))];
}

function raised(applied: Applied, { format }: Cluster): Applied {
  return raisedTo(applied, applied.revision + (format >= 4 ? REVISION_GAP : GAP_BEFORE_FORMAT_4));
}

function raisedTo(applied: Applied, revision: number): Applied {
  return { ...applied, revision, compactedRevision: revision };
}
