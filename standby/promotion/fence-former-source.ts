/** Fences and marks the source of a standby that was promoted without a fence, and reports the writes that were lost. */

import type { ApiFollowed, ApiReplication } from '../../client/api/replication.ts';
import { REVISION_GAP } from '../../node/formats/revision-clock.ts';
import { clusterIdOf, replicationOf, type Standby } from '../clusters/cluster.ts';
import type { Source, SourceConnection } from '../clusters/source.ts';
import { FenceOutdated, FollowError } from '../errors/error.ts';
import { approveIfReplicated } from '../fencing/failback-approval.ts';
import { etcdFence, quorateFence } from '../fencing/fence.ts';
import { markReplaced } from '../fencing/replaced-mark.ts';
import { describeLoss, measureLoss, type Takeover } from './failover-loss.ts';

export type Promoted = Takeover & {
  /** The source's cluster ID; null if the standby has no record of its source. */
  readonly sourceId: string | null;
  readonly attempt: number;
};

export function promotedOf(promotion: NonNullable<ApiReplication['promotion']>): Promoted & { sourceId: string } {
  const { source, last_revision, forced, epoch } = promotion;
  return { sourceId: source, lastRevision: last_revision, isForced: forced, attempt: epoch };
}

export type FenceContext = {
  readonly standby: Standby;
  readonly onMessage: (text: string) => void;
  readonly signal: AbortSignal;
  /** Throws if the source must not be fenced for a cluster in this state. */
  readonly checkSuccessor?: (own: ApiFollowed) => void;
};

export async function fenceFormerSource(
  { standby, signal, onMessage, checkSuccessor }: FenceContext,
  source: Source,
  connection: SourceConnection,
  promoted: Promoted & { sourceId: string },
): Promise<void> {
  const { sourceId } = promoted;
  const { clusterId } = await connection.position();
  if (clusterId !== sourceId) throw wrongCluster(clusterId, sourceId, 'It was not fenced');
  const isQuorate = await connection.isQuorate();
  const successor = await clusterIdOf(standby);
  // A rollback of the standby resets its attempt numbers, so the source may have seen and lifted higher ones.
  for (let { attempt } = promoted; ; attempt += 1) {
    const own = await standby.followed();
    if (own.source === sourceId)
      throw new FollowError('the cluster follows its former source again, which was therefore not fenced');
    checkSuccessor?.(own);
    const target = { sourceId, successor, attempt };
    try {
      await (isQuorate ? quorateFence(source.admin, target) : etcdFence(source, connection, target, false)).raise();
      break;
    } catch (error) {
      if (!(error instanceof FenceOutdated)) throw error;
    }
    signal.throwIfAborted();
    assertNotPromotedSince(await source.admin.followed(), own, successor, promoted);
  }
  if (isQuorate) await markReplaced(source.admin, standby);
  const { revision } = await connection.position();
  if (isQuorate && isReplicating(await source.admin.followed()))
    return onMessage('the former source is already a standby of this cluster, and accepts no more writes');
  const leases = isQuorate ? '' : '. etcd still renews leases: stop it now, or two clients can hold the same lock';
  onMessage(`the source is fenced; comparing its keys with this cluster's${leases}`);
  const loss = await measureLoss({ standby, connection, signal }, promoted, revision);
  onMessage(`the former source accepts no more writes. ${describeLoss(loss)}${leases}`);
  if (isQuorate && loss.kind === 'Counted' && loss.revisions === 0)
    await approveIfReplicated(source.admin, { connection, revision, successor: standby });
}

/** After a failback, the former source's later revisions are copies of this cluster's. */
function isReplicating(former: ApiFollowed): boolean {
  const { state } = replicationOf(former);
  return state === 'Following' || state === 'Copying' || state === 'Diverged';
}

/** A later failover in the opposite direction wins. Otherwise, the two commands would fence both clusters. */
function assertNotPromotedSince(
  former: ApiFollowed,
  own: ApiFollowed,
  successor: string,
  { lastRevision }: Takeover,
): void {
  const { promotion } = replicationOf(former);
  if (promotion?.source !== successor || !promotion.forced) return;
  if (promotion.last_revision !== null && (lastRevision === null || promotion.last_revision < lastRevision)) return;
  // The promotion of a fenced cluster records no revision. Such failovers alternate, and each adds a gap to the
  // revisions of its own cluster, so a cluster with more gaps was promoted last.
  if (lastRevision === null && countGaps(own) > countGaps(former)) return;
  throw new FollowError(
    'the former source was promoted again by a later failover, and was not fenced. Both clusters accept writes: run this command with the two addresses swapped',
  );
}

function countGaps({ revision }: ApiFollowed): number {
  return Math.floor(revision / REVISION_GAP);
}

export function wrongCluster(found: string, sourceId: string, outcome: string): FollowError {
  return new FollowError(
    `the address belongs to cluster ${found}, but the standby's source is cluster ${sourceId}. ${outcome}: run the command again with the source's address`,
  );
}
