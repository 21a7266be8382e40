/**
 * Has a cluster follow an etcd, or another Quorate, from the first copy on. It may be ended at any time, and goes on where the cluster
 * is: all that is to be kept lies there.
 */
import { setTimeout } from 'node:timers/promises';
import { QuorateError } from '../client/errors.ts';
import { isPassing } from '../client/retry.ts';
import { Code, GrpcError } from '../node/etcd/grpc/status.ts';
import { copy } from './copy.ts';
import { FollowError } from './error.ts';
import { Follower, type FollowingCluster } from './follower.ts';
import { LeaseBook } from './lease-book.ts';
import { isNotFollowing } from './refusal.ts';
import { type Source, SourceCompacted } from './source.ts';
import { type Freezer, type Switched, switchOver } from './switch-over.ts';

export type FollowOptions = {
  readonly source: Source;
  readonly cluster: FollowingCluster;
  /** For a snapshot of the source. */
  readonly directory: string;
  /** Has the cluster take over once it has caught up; null: it goes on following. */
  readonly takeOver: { readonly freezer: Freezer | null } | null;
  readonly news: (text: string) => void;
  readonly onProgress: (text: string) => void;
  readonly signal: AbortSignal;
};

const PAUSE_MS = 1000;

/**
 * Resolves when the cluster has taken over, or with null when the signal is aborted.
 *
 * @throws FollowError, and errors that time does not mend
 */
export async function follow(options: FollowOptions): Promise<Switched | null> {
  const { takeOver, news, signal } = options;
  let lastTrouble = '';
  let mustCopy = false;
  while (!signal.aborted) {
    try {
      const follower = await bringUp(options, mustCopy);
      mustCopy = false;
      lastTrouble = '';
      news(`following from revision ${follower.revision} on`);
      if (takeOver !== null)
        return await whileKeepingUp(follower, signal, () => switchOver(follower, takeOver.freezer, news, signal));
      await follower.keepUp(signal);
    } catch (error) {
      // Whoever ends this in the middle of a switch must hear if the source stays frozen.
      if (error instanceof FollowError) throw error;
      if (signal.aborted) break;
      if (error instanceof SourceCompacted) {
        news(`${error.message}: copying what has changed since`);
        mustCopy = true;
        continue;
      }
      if (isNotFollowing(error)) {
        throw new FollowError(
          'the cluster does not follow this source any more, as after a switch: end what starts this again',
        );
      }
      if (!mayPass(error)) throw error;
      const trouble = (error as Error).message;
      if (trouble !== lastTrouble) news(`${trouble}; trying again`);
      lastTrouble = trouble;
      await setTimeout(PAUSE_MS, undefined, { signal }).catch(() => undefined);
    }
  }
  return null;
}

/** Makes the cluster one that follows this source, and has its history where no watch can bring that. */
async function bringUp(options: FollowOptions, mustCopy: boolean): Promise<Follower> {
  const { source, cluster, directory, onProgress } = options;
  const state = await cluster.followed();
  const { clusterId, revision } = await source.position();
  // An etcd that is too old for a takeover says so before everything is copied.
  await source.authRevision();
  if (state.source !== null && state.source !== clusterId) {
    throw new FollowError(`the cluster follows cluster ${state.source} already, and this one is ${clusterId}`);
  }
  const isFirst = state.source === null;
  if (isFirst && state.revision !== 1) {
    throw new FollowError(
      `the cluster is at revision ${state.revision} of its own: only one in which nothing was ever written can begin to follow`,
    );
  }
  if (!isFirst && revision < state.revision) {
    throw new FollowError(
      `the source is at revision ${revision}, and the cluster has ${state.revision} of it: it was restored. Follow with an empty cluster`,
    );
  }
  const leases = new LeaseBook(
    source,
    (await cluster.leases()).map(({ id }) => BigInt(id)),
  );
  const follower = new Follower({
    cluster,
    source,
    sourceId: clusterId,
    revision: state.revision,
    leases,
    directory,
    onRevision: (reached) => onProgress(`revision ${reached}`),
  });
  if (isFirst || mustCopy) await copy(follower, { ...options, isFirst });
  return follower;
}

async function whileKeepingUp<T>(follower: Follower, signal: AbortSignal, act: () => Promise<T>): Promise<T> {
  const ending = new AbortController();
  // Whoever waits for a revision is told of a failure.
  const keepingUp = follower.keepUp(AbortSignal.any([signal, ending.signal])).catch(() => undefined);
  try {
    return await act();
  } finally {
    ending.abort();
    await keepingUp;
  }
}

function mayPass(error: unknown): boolean {
  // The users that were copied a moment ago may have overtaken a revision.
  if (error instanceof QuorateError) return isPassing(error) || error.code === 'auth_outdated';
  return error instanceof GrpcError && (error.code === Code.Unavailable || error.code === Code.DeadlineExceeded);
}
