/**
 * Promotes a standby cluster whose source cluster is lost. A source that comes back does not know that it was replaced,
 * and would accept writes. The command therefore keeps trying to fence the source, which stops its writes.
 */

import type { ApiFollowed } from '../../client/api/replication.ts';
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import { clusterIdOf, replicationOf, type Standby } from '../clusters/cluster.ts';
import type { Source, SourceConnection } from '../clusters/source.ts';
import { FollowError, isTransient } from '../errors/error.ts';
import { readFreshness } from '../fencing/freshness.ts';
import {
  type FenceContext,
  fenceFormerSource,
  type Promoted,
  promotedOf,
  wrongCluster,
} from './fence-former-source.ts';

export type FailoverOptions = {
  readonly standby: Standby;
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

const RETRY_MS = 1000;

/**
 * Runs the failover, and is safe to run again after an interruption. Resolves when the source is fenced or the signal
 * is aborted.
 */
export async function failOver(options: FailoverOptions): Promise<void> {
  const { standby, source, onMessage } = options;
  const before = await standby.followed();
  const isStandby = before.source !== null || replicationOf(before).state === 'AwaitingSource';
  const promoted = isStandby ? await promote(options, before) : findPromotion(options, before);
  if (source === null) return;
  if (promoted.sourceId === null) {
    throw new FollowError(
      'the cluster has no record of its source, so the address cannot be verified and was not fenced: stop the former source yourself',
    );
  }
  onMessage('waiting for the source, to fence it when it returns. Press Ctrl-C if it is permanently lost');
  await fenceWhenBack(options, source, { ...promoted, sourceId: promoted.sourceId });
}

function findPromotion({ onMessage }: FailoverOptions, followed: ApiFollowed): Promoted {
  const { promotion } = replicationOf(followed);
  if (promotion === undefined) throw new FollowError('the cluster is not a standby: it already accepts writes');
  onMessage('the cluster has already been promoted');
  return promotedOf(promotion);
}

async function promote(options: FailoverOptions, before: ApiFollowed): Promise<Promoted> {
  const { standby, source, acceptsIncomplete: incomplete, onMessage } = options;
  const { source: sourceId } = before;
  if (!replicationOf(before).complete && !incomplete) {
    throw new FollowError(
      'the standby has no complete copy of its source: any key may be missing or outdated. Restore a backup instead, or add --accept-incomplete to promote it anyway',
    );
  }
  const notice = source === null || sourceId === null ? null : await inspectIfReachable(options, source, before);
  // This is not part of the question, which --yes suppresses.
  if (notice !== null) onMessage(notice);
  const { problem } = replicationOf(before);
  const reported = problem === undefined ? '' : ` The follower reports: ${problem}.`;
  await options.confirm(`${riskOf(before)}${reported} Promote the standby?`);
  const { revision, replication } = await standby.changeReplication({ kind: 'FailOver', source: sourceId, incomplete });
  const promotion = replication?.promotion;
  const lastRevision = promotion === undefined ? before.revision : promotion.last_revision;
  const from = sourceId === null || lastRevision === null ? 'without a verified copy' : `with revision ${lastRevision}`;
  onMessage(`the standby was promoted ${from} of the source, and continues after revision ${revision}`);
  return { sourceId, lastRevision, isForced: promotion?.forced ?? true, attempt: promotion?.epoch ?? 0 };
}

function riskOf(followed: ApiFollowed): string {
  const { state, complete, synced, reason } = replicationOf(followed);
  if (!complete) return 'The standby has no complete copy of its source: any key may be missing or outdated.';
  if (state === 'Diverged') return `The standby has diverged from its source (${reason}), and keeps its own history.`;
  if (state === 'Fenced')
    return `This cluster was fenced in favor of cluster ${followed.source}, whose writes will be lost.`;
  if (synced === undefined && state === 'Following')
    return 'It is unknown when the standby was last in sync. Writes that it lacks will be lost.';
  if (synced === undefined)
    return 'It is unknown whether the standby has a complete copy. Writes that it lacks will be lost.';
  return `The standby was last in sync at ${synced.time}. Later writes to the source may be lost.`;
}

/** Catches a wrong address before anything is changed. Returns a notice for the user if the source responds. */
async function inspectIfReachable(options: FailoverOptions, source: Source, own: ApiFollowed): Promise<string | null> {
  // Ignore errors, because the failover must not depend on the source. If a problem persists, fencing reports it.
  const connection = await source.connect().catch(() => null);
  if (connection === null) return null;
  try {
    const position = await connection.position().catch(() => null);
    if (position === null) return null;
    if (position.clusterId !== own.source) throw wrongCluster(position.clusterId, own.source!, 'Nothing was changed');
    const advice = await advise(options, connection, own, position.revision).catch(() => '');
    return `the source still responds: it is at revision ${position.revision}, and the standby is at ${own.revision}${advice}`;
  } finally {
    connection.close();
  }
}

/** Recommends a switchover, unless it is known to fail. */
async function advise(
  { standby, clock }: FailoverOptions,
  connection: SourceConnection,
  own: ApiFollowed,
  sourceRevision: number,
): Promise<string> {
  const role = (await connection.isQuorate()) ? await connection.role() : null;
  const freshness = await readFreshness(connection, role, await clusterIdOf(standby), clock.wallMs());
  if (freshness.kind !== 'Current') return `. However, ${freshness.problem ?? 'the source is itself a standby'}`;
  if (sourceRevision < own.revision || replicationOf(own).state === 'Diverged') return '';
  return '. A failover loses the writes that the standby lacks. To lose none, use --switchover instead';
}

/** Resolves with true when the source is fenced, or with false when the signal is aborted. */
export async function fenceWhenBack(
  options: FenceContext & { readonly clock: Clock },
  source: Source,
  promoted: Promoted & { sourceId: string },
): Promise<boolean> {
  const { clock, signal, onMessage } = options;
  let hasReported = false;
  while (!signal.aborted) {
    try {
      const connection = await source.connect();
      try {
        await fenceFormerSource(options, source, connection, promoted);
        return true;
      } finally {
        connection.close();
      }
    } catch (error) {
      if (error === signal.reason) break;
      if (!isTransient(error)) throw error;
      // A mistyped address looks like a lost source, and would leave the real one accepting writes.
      if (!hasReported) onMessage(`the source is not fenced yet; check its address: ${(error as Error).message}`);
      hasReported = true;
    }
    await pause(clock, RETRY_MS, signal);
  }
  return false;
}
