/**
 * States that are not produced by a log entry: the empty state of a new cluster, a state restored from a snapshot under
 * a new cluster ID, and the survivor's state after quorum loss. Restore and recovery bump the revision far ahead, and
 * compact history up to the new revision. A revision that a client saw before is therefore never reused, and a
 * watch that resumes from it fails as compacted instead of silently missing the lost writes.
 */

import { IDENTITY_FORMAT, MEMBER_DETAILS_FORMAT, REPLICATION_FORMAT } from '../../formats/data-formats.ts';
import { REVISION_GAP, restoredRevision } from '../../formats/revision-clock.ts';
import { hasPrivateKey, standInFor } from '../cluster/auth/token-key.ts';
import { hasDetails } from '../cluster/membership.ts';
import { invariant } from '../commands/errors.ts';
import { acceptsWrites, NO_FOLLOWER, PRIMARY } from '../commands/replication-state.ts';
import type { Membership } from '../commands/types.ts';
import type { EngineOperation, EngineReader } from './engine.ts';
import { amongMembers, putAlarm } from './layout/alarms.ts';
import { putAuth } from './layout/auth-row.ts';
import { hasIdentity } from './layout/identity-row.ts';
import { LINEAGE_ROW } from './layout/lineage-row.ts';
import { type Applied, type Cluster, clusterRows, putApplied, readMeta } from './layout/meta.ts';
import { putReplication } from './layout/replication-rows.ts';
import { metaKey, stagedTable } from './layout/row-keys.ts';
import { renewAllLeases } from './leases/stored-leases.ts';

/**
 * The gap before data format 4, which members of older releases always use. Each initial member of a restored cluster
 * bumps the revision independently, so newer members must use this gap too, or the revisions would differ.
 */
const GAP_BEFORE_FORMAT_4 = 1_000_000;

/**
 * Marks a snapshot whose revision must not be bumped on restore. Such a snapshot comes from a store that has been shut
 * down, and whose clients continue with the revisions that they know. The marker is part of the snapshot, so that all
 * initial members behave the same.
 */
const KEEP_REVISIONS_ROW = metaKey('goes-on');

const BOOTSTRAPPED: Applied = {
  index: 1,
  term: 1,
  revision: 1,
  compactedRevision: 0,
  timeMs: 0,
  keyCount: 0,
  leaseCount: 0,
  generation: 0,
  storedResults: [
    { keys: 0, sizeBytes: 0 },
    { keys: 0, sizeBytes: 0 },
  ],
};

/** Makes a cluster that is restored from this state keep its revisions and history. */
export function keepRevisionsRow(): EngineOperation {
  return { kind: 'Put', key: KEEP_REVISIONS_ROW, value: Buffer.alloc(0) };
}

/** The state of a new cluster before its first entry. Every initial member writes it to its empty engine. */
export function bootstrapRows(cluster: Cluster): EngineOperation[] {
  invariant(cluster.membership.configIndex === 1, 'the initial membership must have index 1');
  return [putApplied(BOOTSTRAPPED), ...clusterRows(cluster)];
}

/** Raises a new cluster's format if its initial membership requires that. */
export function formatFor(membership: Membership, format: number): number {
  if (hasIdentity(membership)) return Math.max(format, IDENTITY_FORMAT);
  return membership.members.some(hasDetails) ? Math.max(format, MEMBER_DETAILS_FORMAT) : format;
}

/** The initial state of a cluster that is bootstrapped as a standby: it refuses writes from its first entry on. */
export function standbyRows(cluster: Omit<Cluster, 'format'>): EngineOperation[] {
  return [
    ...bootstrapRows({ ...cluster, format: formatFor(cluster.membership, REPLICATION_FORMAT) }),
    ...putReplication({ role: { state: 'AwaitingSource' }, follower: NO_FOLLOWER }),
  ];
}

/**
 * The operations that turn a snapshot into the initial state of a new cluster. Keys, leases and idempotent results are
 * kept, and the log starts over.
 *
 * @param membership the initial members, with `configIndex` 1
 * @param restoredAtMs the time in the bootstrap record. Without it, every restore of a snapshot starts at the same
 * revision.
 */
export async function restoredRows(
  reader: EngineReader,
  { clusterId, membership }: { readonly clusterId: string; readonly membership: Membership },
  restoredAtMs?: number,
): Promise<EngineOperation[]> {
  const { applied, cluster, auth } = await readMeta(reader);
  invariant(membership.configIndex === 1, 'the initial membership must have index 1');
  const keepsRevisions = (await reader.get(KEEP_REVISIONS_ROW)) !== null;
  const bumped =
    restoredAtMs === undefined
      ? raised(applied, cluster)
      : raisedTo(applied, restoredRevision(applied.revision, restoredAtMs));
  return [
    putApplied({ ...(keepsRevisions ? applied : bumped), index: 1, term: 1 }),
    { kind: 'Delete', key: KEEP_REVISIONS_ROW },
    { kind: 'Delete', key: LINEAGE_ROW },
    ...clusterRows({ clusterId, format: formatFor(membership, cluster.format), membership }),
    // A member of release 0.11.0 puts even a private key into its backups. The members replace a stand-in.
    // An import from etcd, which keeps its revisions, has just generated its key.
    ...(hasPrivateKey(auth) && !keepsRevisions ? [putAuth({ ...auth, tokenKey: standInFor(auth.tokenKey) })] : []),
    // A restored cluster has a new ID and no `quorate follow` process, so it is not a standby.
    ...putReplication(PRIMARY),
    { kind: 'DeleteRange', ...stagedTable() },
    // Clear the alarms: all initial members start with the same data, and the IDs now refer to other members.
    putAlarm('corrupt', []),
    putAlarm('over-quota', []),
    ...(await renewAllLeases(reader)),
  ];
}

/**
 * The operations that make `survivorId` the only member, under a new cluster ID. The applied index and term are kept so
 * that the log continues. The new `configIndex` exceeds all applied ones, which invalidates any membership change that
 * is still in the log.
 */
export async function recoveryOperations(
  reader: EngineReader,
  { clusterId, survivorId }: { readonly clusterId: string; readonly survivorId: number },
): Promise<EngineOperation[]> {
  const { applied, cluster, corrupt, overQuota, replication } = await readMeta(reader);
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
    // A standby needs no gap, because it copies the lost writes from its source again, under the same revisions.
    putApplied(acceptsWrites(replication) ? raised(applied, cluster) : applied),
    ...clusterRows({ clusterId, format: cluster.format, membership }),
    putAlarm('corrupt', amongMembers(corrupt, membership)),
    putAlarm('over-quota', amongMembers(overQuota, membership)),
    ...(await renewAllLeases(reader)),
  ];
}

/**
 * The operations that raise the revision of a state that was rolled back to an earlier point in time. The new revision
 * is `reached`, the last one that the original cluster is known to have used. A restore from this state then starts
 * above it.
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
