/**
 * Makes a cluster (the standby) replicate an etcd or another Quorate cluster (the source), and optionally switches over
 * to the standby. All state is stored in the standby (node/store/cluster/replication/), so the process can be stopped and
 * restarted at any time.
 */

import type { ApiFollowed } from '../client/api/replication.ts';
import type { Continuity } from '../node/store/cluster/index.ts';
import { type Clock, pause } from '../platform/runtime/clock.ts';
import { clusterIdOf, replicationOf, type Standby } from './clusters/cluster.ts';
import type { Source, SourceConnection } from './clusters/source.ts';
import {
  ConsentRequired,
  explainLockout,
  FenceOutdated,
  FollowError,
  HistoriesDiffer,
  isRefusal,
  isSessionOver,
  isShortage,
  isTransient,
  SourceCompacted,
  SourceIncomplete,
  SourceReplaced,
} from './errors/error.ts';
import { approveFailback, approveIfReplicated, isFailbackApproved } from './fencing/failback-approval.ts';
import { etcdFence, type Fence, quorateFence } from './fencing/fence.ts';
import { markAfterSwitchover } from './fencing/replaced-mark.ts';
import { assertNoUnreplicatedWrites, type FormerPrimary, verifyFailback } from './promotion/failback.ts';
import { measureLoss } from './promotion/failover-loss.ts';
import { fenceFormerSource, type Promoted, promotedOf } from './promotion/fence-former-source.ts';
import { FENCE_ADVICE, fenceLostSource, isSourceLost } from './promotion/lost-source.ts';
import { type Switched, switchOver } from './promotion/switch-over.ts';
import { copy } from './replication/copy.ts';
import { Replicator } from './replication/replicator.ts';
import { SyncRecorder } from './replication/sync-recorder.ts';
import { Session, type SessionContext, TUNING, type Tuning } from './session/session.ts';
import { Warnings } from './session/warnings.ts';
import { processOf, sourceContinuity } from './verification/continuity.ts';
import { verifyHistory } from './verification/verify-history.ts';

export type ReplicationOptions = {
  readonly source: Source;
  readonly standby: Standby;
  /** `SwitchFrozen` promotes the standby without a fence, because the user has stopped the source's writers. */
  readonly mode: 'Follow' | 'Switch' | 'SwitchFrozen';
  /** How long to try to reach the source for the first time. Later outages are retried without limit. */
  readonly connectTimeoutMs: number;
  readonly clock: Clock;
  readonly tuning?: Tuning;
  readonly onMessage: (text: string) => void;
  readonly onWarning: (text: string) => void;
  readonly onProgress: (text: string) => void;
  readonly signal: AbortSignal;
};

export type ReplicationResult = {
  readonly revision: number;
  /** Null if an earlier, interrupted command had promoted the standby. */
  readonly pauseMs: number | null;
  readonly formerSource: FormerSource;
};

/** `Replaced` is a fenced and marked Quorate cluster. An etcd cannot be marked. */
export type FormerSource = 'Replaced' | 'FencedEtcd' | 'Unfenced';

const RETRY_MS = 1000;
/** Each attempt may download a snapshot of the source. */
const SHORTAGE_RETRY_MS = 30_000;
const ADMINISTRATOR_POLL_MS = 5_000;
/** Another `quorate follow` process counts as gone after this long without a heartbeat. */
const IDLE_MS = 20_000;
const IDLE_POLL_MS = 2_000;
const MAX_REPORTED_CHARACTERS = 500;
const PROMOTED =
  'the cluster has been promoted and no longer follows a source: remove the service that runs this command';

/**
 * Resolves after a switchover. Resolves with null when the signal is aborted, or when a failover's source is fenced.
 *
 * @throws FollowError and other permanent errors
 */
export async function replicate(options: ReplicationOptions): Promise<ReplicationResult | null> {
  const end = await new Follower(options).run();
  if (end === null || !('lostSource' in end)) return end;
  await fenceLostSource(options, end.lostSource);
  if (options.mode === 'Follow') return null;
  throw new FollowError(
    'a failover has promoted the standby before the switchover could, and the source is now fenced',
  );
}

/** `lostSource`: a failover has promoted the standby, and its source is unreachable or has lost its quorum. */
type End = ReplicationResult | { readonly lostSource: Promoted & { sourceId: string } } | null;

class Follower {
  readonly #options: ReplicationOptions;
  readonly #context: SessionContext;
  /** The epoch (session number) that this process last requested. Null before its first session. */
  #epoch: number | null = null;
  #hasConnected = false;
  /** Whether the target cluster is known to be a standby. Until then, `#report` does not store errors in it. */
  #isStandby = false;
  /**
   * The source of the target cluster when this process last looked. A process that starts after a failover has none,
   * and never fences: the source may have been in use ever since.
   */
  #followedId: string | null = null;
  #hasSeenFailover = false;
  /** The time since which every connection to the source has failed. */
  #outageSinceMs: number | null = null;
  #lastProblem = '';
  /**
   * The error of the last copy that needed the user's consent. Retries throw it again, so that they do not each
   * download a snapshot.
   */
  #unverified: ConsentRequired | null = null;

  constructor(options: ReplicationOptions) {
    this.#options = options;
    this.#context = { ...options, tuning: options.tuning ?? TUNING, warnings: new Warnings(options.onWarning) };
  }

  async run(): Promise<End> {
    const { clock, signal, connectTimeoutMs, mode, onMessage } = this.#options;
    const deadlineMs = clock.nowMs() + connectTimeoutMs;
    while (!signal.aborted) {
      try {
        return await this.#attempt();
      } catch (error) {
        // A FollowError is shown even after Ctrl-C: it may say that the source is still fenced.
        if (signal.aborted && !(error instanceof FollowError)) break;
        const { message } = error as Error;
        const isNew = message !== this.#lastProblem;
        if (isNew && !isSessionOver(error)) await this.#report(message);
        const delayMs = chooseRetryDelayMs(error, mode);
        // A cluster that is not a standby yet would accept writes while it waits.
        if (error instanceof SourceReplaced && !this.#isStandby) throw error;
        if (delayMs === null) throw explainLockout(error);
        if (error instanceof ConsentRequired) this.#unverified = error;
        this.#hasConnected ||= error instanceof SourceIncomplete;
        if (!this.#hasConnected && clock.nowMs() >= deadlineMs)
          throw new FollowError(this.#hasSeenFailover ? `${message}; ${PROMOTED}. ${FENCE_ADVICE}` : message);
        if (isNew) onMessage(`${message}; retrying`);
        this.#lastProblem = message;
        await pause(clock, delayMs, signal);
      }
    }
    return null;
  }

  async #attempt(): Promise<End> {
    const outageSinceMs = this.#outageSinceMs;
    // An attempt that does not reach the connection says nothing about the source.
    this.#outageSinceMs = null;
    const before = await this.#waitForTurn();
    const failover = findFailover(before);
    if (failover === null && this.#hasSeenFailover)
      throw new FollowError(
        "the cluster's role has changed again since its failover: remove the service that runs this command",
      );
    this.#hasSeenFailover = failover !== null;
    const isNewFailover = failover?.sourceId === this.#followedId;
    if (failover !== null && isNewFailover && (await isSourceLost(this.#options, outageSinceMs)))
      return { lostSource: failover };
    this.#followedId = before.source;
    this.#outageSinceMs = outageSinceMs ?? this.#options.clock.nowMs();
    const connection = await this.#options.source.connect();
    this.#outageSinceMs = null;
    this.#hasConnected = true;
    try {
      const { clusterId, revision } = await connection.position();
      if (replicationOf(before).promotion?.source === clusterId && before.source === null) {
        const finished = await this.#finishSwitchover(connection, before, revision);
        if (finished !== null && this.#options.mode !== 'Follow') return finished;
      }
      if (failover?.sourceId === clusterId && this.#options.mode === 'Follow' && (await isReplaced(connection))) {
        this.#options.onMessage('a failover has promoted the standby, and its former source is fenced');
        return null;
      }
      this.#assertCanFollow(before, clusterId);
      const sourceProcess = await processOf(connection, clusterId);
      if (
        this.#unverified?.revision === before.revision &&
        !mayOverwrite(before, sourceContinuity(before, sourceProcess, revision))
      )
        throw this.#unverified;
      this.#unverified = null;
      // This call fails on an etcd older than 3.5. Make it now, before the target cluster becomes a standby.
      await connection.authStatus();
      const isSourceQuorate = await connection.isQuorate();
      if (isSourceQuorate) await assertNotReplaced(connection);
      const fenced = await this.#inspectSource(connection, isSourceQuorate, before);
      this.#epoch = replicationOf(before).epoch + 1;
      const session = await Session.attach(this.#context, connection, clusterId, before, sourceProcess);
      this.#isStandby = true;
      this.#followedId = clusterId;
      const switched = await this.#runSession(session, isSourceQuorate, fenced);
      return { ...switched, formerSource: await this.#retireSource(session, switched, isSourceQuorate) };
    } finally {
      connection.close();
    }
  }

  /**
   * If another `quorate follow` process has replaced this one, for example to switch over, waits until that process
   * stops. Returns the standby's state.
   */
  async #waitForTurn(): Promise<ApiFollowed> {
    const { standby, clock, signal, mode, onMessage } = this.#options;
    let last = { activity: '', seenMs: 0 };
    for (;;) {
      const followed = await standby.followed();
      const { state, epoch, active_at } = replicationOf(followed);
      this.#isStandby = state !== 'Primary' && state !== 'Promoted';
      const isSuperseded =
        this.#epoch !== null && epoch > this.#epoch && followed.source !== null && state !== 'Diverged';
      if (mode !== 'Follow' || !isSuperseded) return followed;
      if (last.activity === '') onMessage('another quorate follow is serving this standby; waiting until it stops');
      const activity = `${epoch} ${active_at}`;
      if (last.activity !== activity) last = { activity, seenMs: clock.nowMs() };
      if (clock.nowMs() - last.seenMs >= IDLE_MS) return followed;
      await pause(clock, IDLE_POLL_MS, signal);
      signal.throwIfAborted();
    }
  }

  /**
   * Does the remaining work of a command that was killed after the promotion.
   * @param revision the source's revision
   * @returns null if no switchover was unfinished
   */
  async #finishSwitchover(
    connection: SourceConnection,
    own: ApiFollowed,
    revision: number,
  ): Promise<ReplicationResult | null> {
    const { source, standby, signal, onMessage } = this.#options;
    const { promotion } = replicationOf(own);
    if (promotion === undefined || !(await connection.isQuorate()) || !(await lacksMark(connection))) return null;
    await markAfterSwitchover(this.#options);
    onMessage('the standby had already been promoted; the source is now marked as replaced');
    const takeover = { lastRevision: promotion.last_revision, isForced: promotion.forced };
    const loss = await measureLoss({ standby, connection, signal }, takeover, revision);
    // The source has other writes, as after a failover, so this must not look like a successful switchover.
    if (loss.kind === 'OtherHistory' || revision !== promotion.last_revision) return null;
    if (loss.kind === 'Counted') await approveIfReplicated(source.admin, { connection, revision, successor: standby });
    return { revision, pauseMs: null, formerSource: 'Replaced' };
  }

  #assertCanFollow(before: ApiFollowed, sourceId: string): void {
    const { state } = replicationOf(before);
    if (before.source === sourceId) return;
    if (before.revision === 1 && (state === 'Primary' || state === 'AwaitingSource' || state === 'Copying')) return;
    if (before.source !== null) {
      throw new FollowError(
        `the cluster follows cluster ${before.source}, but the address belongs to cluster ${sourceId}`,
      );
    }
    if (this.#hasSeenFailover) throw new FollowError(`${PROMOTED}. ${FENCE_ADVICE}`);
    throw new FollowError(
      state === 'Promoted' || this.#epoch !== null
        ? PROMOTED
        : `the cluster has its own keys at revision ${before.revision}: only an empty cluster can become a standby`,
    );
  }

  /**
   * Warns about features that differ on the standby. If the standby used to be the primary (for a failback), also
   * checks its revisions against the source's promotion.
   * @returns the facts for a failback; null unless the standby is fenced
   */
  async #inspectSource(
    connection: SourceConnection,
    isQuorate: boolean,
    own: ApiFollowed,
  ): Promise<FormerPrimary | null> {
    const { source, standby, warnings } = this.#context;
    if (!isQuorate && this.#options.mode !== 'SwitchFrozen') warnings.etcdSource();
    // Ignore errors, because the warning is optional.
    if (isQuorate) warnings.quotas((await source.admin.limits().catch(() => [])).length);
    const { state } = replicationOf(own);
    if (state !== 'Fenced' && state !== 'Unverified') return null;
    // Resuming must work without the source's admin token. If the source denies access to its replication state,
    // `assertNoUnreplicatedWrites` compares only the revisions, which is a stricter check.
    const withoutAccess = (error: unknown): null => {
      if (isRefusal(error)) return null;
      throw error;
    };
    const sourceState = isQuorate ? await source.admin.followed().catch(withoutAccess) : null;
    const { revision: sourceRevision } = await connection.position();
    const former = { id: await clusterIdOf(standby), own, sourceRevision, source: sourceState };
    assertNoUnreplicatedWrites(former);
    return state === 'Fenced' ? former : null;
  }

  async #runSession(session: Session, isSourceQuorate: boolean, fenced: FormerPrimary | null): Promise<Switched> {
    const { signal, mode, onMessage } = this.#options;
    const interrupt = (): void => session.end(signal.reason);
    signal.addEventListener('abort', interrupt, { once: true });
    if (signal.aborted) interrupt();
    const background = [session.sendHeartbeats()];
    try {
      const isVerified = await (fenced === null ? this.#establish(session) : this.#failBack(session, fenced));
      // Without a process to trust, nothing has replaced the approval, which would mark this cluster at its next fence.
      if (session.sourceProcess === null && (fenced !== null || isFailbackApproved(session.initial)))
        await session.change({ kind: 'TrustProcess', process: '' });
      const replicator = new Replicator(session, new SyncRecorder(session, isSourceQuorate), isVerified);
      this.#lastProblem = '';
      onMessage(`following from revision ${session.revision}`);
      background.push(replicator.stream());
      if (mode === 'Follow') return await replicator.syncForever();
      return await switchOver(replicator, mode === 'Switch' ? await this.#fenceOf(session, isSourceQuorate) : null);
    } catch (error) {
      if (!(error instanceof HistoriesDiffer)) throw error;
      await session.change({ kind: 'Diverge', reason: error.message.slice(0, MAX_REPORTED_CHARACTERS) });
      throw divergence(error.message);
    } finally {
      signal.removeEventListener('abort', interrupt);
      session.end(new Error('the session has ended'));
      await Promise.all(background);
    }
  }

  /** Keeps a Quorate source from serving its data as current after the promotion. */
  async #retireSource(session: Session, { revision }: Switched, isQuorate: boolean): Promise<FormerSource> {
    const { source, standby, mode, onWarning } = this.#options;
    const { connection, sourceId, epoch } = session;
    if (!isQuorate) return mode === 'Switch' ? 'FencedEtcd' : 'Unfenced';
    if (mode === 'Switch') {
      // An approval is also a mark, so the second step usually only confirms it.
      await approveIfReplicated(source.admin, { connection, revision, successor: standby });
      await markAfterSwitchover(this.#options);
      return 'Replaced';
    }
    try {
      const promoted = { sourceId, attempt: epoch, lastRevision: revision, isForced: false };
      await fenceFormerSource(this.#options, source, connection, promoted);
      return 'Replaced';
    } catch (error) {
      // This mode requires neither the source's admin token nor a source that outlasts the promotion.
      onWarning(`the source could not be fenced: ${(error as Error).message}`);
      return 'Unfenced';
    }
  }

  /**
   * Brings the standby to a revision from which a watch can continue.
   * @returns whether the standby's keys are known to match the source's. If not, they are compared once the standby has
   * caught up.
   * @throws HistoriesDiffer, ConsentRequired
   */
  async #establish(session: Session): Promise<boolean> {
    const { connection, revision } = session;
    const { state, reason } = replicationOf(session.initial);
    if (revision === 1 && (state === 'Copying' || state === 'Unverified')) {
      await copy(session, true);
      return true;
    }
    const current = (await connection.position()).revision;
    const verdict = sourceContinuity(session.initial, session.sourceProcess, current);
    if (verdict === 'Forked')
      throw new HistoriesDiffer(`the source is at revision ${current}, behind the standby's ${revision}`);
    try {
      await verifyHistory(session, verdict);
      await session.trustProcess();
      await session.change({ kind: 'Resume' });
      return true;
    } catch (error) {
      if (!(error instanceof SourceCompacted)) throw error;
    }
    if (state === 'Diverged') throw new HistoriesDiffer(reason);
    await this.#copyAgain(session, mayOverwrite(session.initial, verdict));
    return false;
  }

  /** Like `#establish`, for a fenced former primary. */
  async #failBack(session: Session, fenced: FormerPrimary): Promise<boolean> {
    const canWatch = await verifyFailback(session, fenced);
    // Trusting the process replaces the approval. While the cluster is fenced, that marks it as replaced, and a retry needs it.
    if (!isFailbackApproved(session.initial))
      await approveFailback(session.context.standby, session.initial, session.epoch);
    await session.change({ kind: 'Resume' });
    await session.trustProcess();
    if (!canWatch) await this.#copyAgain(session, true);
    return canWatch;
  }

  #copyAgain(session: Session, overwrites: boolean): Promise<void> {
    this.#options.onMessage(`the source has compacted revision ${session.revision}: copying what has changed since`);
    return copy(session, overwrites);
  }

  async #fenceOf({ connection, sourceId, epoch }: Session, isSourceQuorate: boolean): Promise<Fence> {
    const { source, standby } = this.#options;
    const target = { sourceId, successor: await clusterIdOf(standby), attempt: epoch };
    return isSourceQuorate ? quorateFence(source.admin, target) : etcdFence(source, connection, target, true);
  }

  /** Records the error in the standby, where `quorate status` and the operator find it. Best effort. */
  async #report(message: string): Promise<void> {
    if (!this.#isStandby) return;
    const problem = message.slice(0, MAX_REPORTED_CHARACTERS);
    await this.#options.standby.changeReplication({ kind: 'Report', problem }).catch(() => undefined);
  }
}

function findFailover(followed: ApiFollowed): (Promoted & { sourceId: string }) | null {
  const { state, promotion } = replicationOf(followed);
  return state === 'Promoted' && promotion?.forced === true ? promotedOf(promotion) : null;
}

async function isReplaced(connection: SourceConnection): Promise<boolean> {
  return (await connection.isQuorate()) && (await connection.role())?.replication?.replaced === true;
}

/** @throws SourceReplaced */
async function assertNotReplaced(connection: SourceConnection): Promise<void> {
  const role = await connection.role();
  if (role?.replication?.replaced && role.source !== null) throw new SourceReplaced(role.source);
}

/** Whether a Quorate source is fenced, but not marked as replaced. This needs no admin token. */
async function lacksMark(connection: SourceConnection): Promise<boolean> {
  const replication = (await connection.role())?.replication;
  return replication?.state === 'Fenced' && replication.replaced !== true;
}

/** Returns null to give up. A switchover does not wait for an administrator, because one is watching it. */
function chooseRetryDelayMs(error: unknown, mode: ReplicationOptions['mode']): number | null {
  if (isTransient(error) || isSessionOver(error)) return RETRY_MS;
  // Each new session has a higher attempt number, so the source eventually accepts the fence.
  if (error instanceof FenceOutdated) return RETRY_MS;
  if (mode !== 'Follow') return null;
  if (error instanceof ConsentRequired || error instanceof SourceReplaced) return ADMINISTRATOR_POLL_MS;
  return isShortage(error) ? SHORTAGE_RETRY_MS : null;
}

/** Whether a copy may overwrite the standby's keys without further proof that the source has not been restored. */
function mayOverwrite(standby: ApiFollowed, verdict: Continuity): boolean {
  if (isFailbackApproved(standby)) return true;
  if (replicationOf(standby).state === 'Fenced') return false;
  return verdict === 'Continues' || replicationOf(standby).may_recopy === true;
}

function divergence(reason: string): FollowError {
  return new FollowError(
    `the standby has diverged from the source: ${reason}. One of the two was probably restored from a backup, so the standby may hold the only copy of later writes. ` +
      'Copy what you need from it, and then follow with a new, empty cluster',
  );
}
