/**
 * Promotes a standby cluster whose source cluster is lost. A source that comes back does not know that it was replaced,
 * and would accept writes. The command therefore keeps trying to fence the source, which stops its writes.
 */
import type { ApiFollowed } from '../client/types.ts';
import { REVISION_GAP } from '../node/store/initial-state.ts';
import type { Clock } from './clock.ts';
import { type ClusterAdmin, changeIfSupported, clusterIdOf, replicationOf } from './cluster.ts';
import { FenceOutdated, FollowError, isTransient } from './error.ts';
import { etcdFence, quorateFence } from './fence.ts';
import type { Source, SourceConnection } from './source.ts';

export type FailoverOptions = {
  readonly standby: ClusterAdmin;
  /** The source to fence; null if the user gave no address. */
  readonly source: Source | null;
  /** Whether a standby without a complete copy may be promoted. */
  readonly acceptsIncomplete: boolean;
  /** Asks the user for consent. It throws to cancel the failover. */
  readonly confirm: (question: string) => Promise<void>;
  readonly clock: Clock;
  readonly onMessage: (text: string) => void;
  readonly signal: AbortSignal;
};

type Promoted = {
  /** The source's cluster ID; null if the standby has no record of its source. */
  readonly sourceId: string | null;
  readonly lastRevision: number | null;
  readonly attempt: number;
};

const RETRY_MS = 1000;

/**
 * Runs the failover, and is safe to run again after an interruption. Resolves when the source is fenced or the signal
 * is aborted.
 */
export async function failOver(options: FailoverOptions): Promise<void> {
  const { standby, source, onMessage } = options;
  const before = await standby.followed();
  const isStandby = before.source !== null || replicationOf(before).state === 'AwaitingSource';
  const promoted = isStandby ? await promote(options, before) : promotedEarlier(before);
  if (!isStandby) onMessage('the cluster has already been promoted');
  if (source === null) return;
  if (promoted.sourceId === null) {
    throw new FollowError(
      'the cluster has no record of its source, so the address cannot be verified and was not fenced: stop the former source yourself',
    );
  }
  onMessage('waiting for the source, to fence it when it returns. Press Ctrl-C if it is permanently lost');
  await fenceWhenBack(options, source, { ...promoted, sourceId: promoted.sourceId });
}

function promotedEarlier(followed: ApiFollowed): Promoted {
  const { promotion } = replicationOf(followed);
  if (promotion !== undefined)
    return { sourceId: promotion.source, lastRevision: promotion.last_revision, attempt: promotion.epoch };
  // A cluster with the older data format 5 does not record a failover. The only evidence is the revision, which a
  // failover raises by `REVISION_GAP`.
  if (followed.revision > REVISION_GAP) return { sourceId: null, lastRevision: null, attempt: 0 };
  throw new FollowError('the cluster is not a standby: it already accepts writes');
}

async function promote(options: FailoverOptions, before: ApiFollowed): Promise<Promoted> {
  const { standby, source, acceptsIncomplete: incomplete, onMessage } = options;
  const { source: sourceId } = before;
  if (!replicationOf(before).complete && !incomplete) {
    throw new FollowError(
      'the standby has no complete copy of its source: any key may be missing or outdated. Restore a backup instead, or add --accept-incomplete to promote it anyway',
    );
  }
  if (source !== null && sourceId !== null) await checkAddressIfReachable(source, sourceId);
  await options.confirm(`${riskOf(before)} Promote the standby?`);
  const after = await changeIfSupported(standby, { kind: 'FailOver', source: sourceId, incomplete });
  const { revision } =
    after ?? (await standby.followCluster({ source: null, revision: before.revision, may_lack: true }));
  const promotion = after?.replication?.promotion;
  const lastRevision = promotion === undefined ? before.revision : promotion.last_revision;
  const from = sourceId === null || lastRevision === null ? 'without a verified copy' : `with revision ${lastRevision}`;
  onMessage(`the standby was promoted ${from} of the source, and continues after revision ${revision}`);
  return { sourceId, lastRevision, attempt: promotion?.epoch ?? 0 };
}

function riskOf(followed: ApiFollowed): string {
  const { state, complete, synced, reason } = replicationOf(followed);
  if (!complete) return 'The standby has no complete copy of its source: any key may be missing or outdated.';
  if (state === 'Diverged') return `The standby has diverged from its source (${reason}), and keeps its own history.`;
  if (state === 'Fenced')
    return `This cluster was fenced in favor of cluster ${followed.source}, whose writes will be lost.`;
  if (synced === undefined)
    return 'It is unknown whether the standby has a complete copy. Writes that it lacks will be lost.';
  return `The standby was last in sync at ${synced.time}. Later writes to the source may be lost.`;
}

/** Catches a wrong address before anything is changed. */
async function checkAddressIfReachable(source: Source, sourceId: string): Promise<void> {
  let found = sourceId;
  try {
    const connection = await source.connect();
    found = (await connection.position().finally(() => connection.close())).clusterId;
  } catch {
    // Ignore the error, because the failover must not depend on the source. If the problem persists, fencing reports
    // it.
  }
  if (found !== sourceId) throw wrongCluster(found, sourceId, 'Nothing was changed');
}

async function fenceWhenBack(
  options: FailoverOptions,
  source: Source,
  promoted: Promoted & { sourceId: string },
): Promise<void> {
  const { standby, clock, signal, onMessage } = options;
  let hasReported = false;
  while (!signal.aborted) {
    try {
      const connection = await source.connect();
      try {
        return onMessage(await fence(standby, source, connection, promoted));
      } finally {
        connection.close();
      }
    } catch (error) {
      // A retry cannot succeed, because the promotion has fixed the attempt number.
      if (error instanceof FenceOutdated) {
        throw new FollowError(
          `${error.message}. The standby was probably rolled back to a time before an aborted switchover. Both clusters now accept writes: stop the former source yourself`,
        );
      }
      if (!isTransient(error)) throw error;
      // A mistyped address looks like a lost source, and would leave the real one accepting writes.
      if (!hasReported) onMessage(`the source is not fenced yet; check its address: ${(error as Error).message}`);
      hasReported = true;
    }
    await clock.sleep(RETRY_MS, signal);
  }
}

/** Fences the source, and returns a message for the user. */
async function fence(
  standby: ClusterAdmin,
  source: Source,
  connection: SourceConnection,
  promoted: Promoted & { sourceId: string },
): Promise<string> {
  const { sourceId, lastRevision, attempt } = promoted;
  const { clusterId } = await connection.position();
  if (clusterId !== sourceId) throw wrongCluster(clusterId, sourceId, 'It was not fenced');
  if ((await standby.followed()).source === sourceId)
    throw new FollowError('the cluster follows its former source again, which was therefore not fenced');
  const target = { sourceId, successor: await clusterIdOf(standby), attempt };
  const isQuorate = await connection.isQuorate();
  await (isQuorate ? quorateFence(source.admin, target) : etcdFence(source, connection, target, false)).raise();
  const { revision } = await connection.position();
  const lost =
    lastRevision === null ? '' : `. ${Math.max(0, revision - lastRevision)} of its revisions are not in this cluster`;
  const leases = isQuorate ? '' : '. etcd still renews leases: stop it now, or two clients can hold the same lock';
  return `the former source is back, and accepts no more writes${lost}${leases}`;
}

function wrongCluster(found: string, sourceId: string, outcome: string): FollowError {
  return new FollowError(
    `the address belongs to cluster ${found}, but the standby's source is cluster ${sourceId}. ${outcome}: run the command again with the source's address`,
  );
}
