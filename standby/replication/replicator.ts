/**
 * Keeps the standby up to date during a session. It streams revisions, and polls for users and leases, which watches do
 * not report.
 */

import { NO_AUTH } from '../../node/store/commands/index.ts';
import { pause } from '../../platform/runtime/clock.ts';
import type { Session } from '../session/session.ts';
import { compareLatest } from '../verification/compare.ts';
import { EventQueue } from './event-queue.ts';
import { LeaseTtls, syncLeases } from './leases.ts';
import { RevisionWriter } from './revision-writer.ts';
import type { SyncRecorder } from './sync-recorder.ts';

const MIN_SYNC_INTERVAL_MS = 5_000;
const MAX_SYNC_INTERVAL_MS = 30_000;
/** Each sync lists all leases on both sides, so many leases lengthen the interval. */
const INTERVAL_MS_PER_LEASE = 0.5;

export class Replicator {
  readonly session: Session;
  readonly #ttls: LeaseTtls;
  readonly #recorder: SyncRecorder;
  #isVerified: boolean;
  /** Null until the first sync, which reads all TTLs because any lease may have changed between sessions. */
  #leaseCount: number | null = null;

  /**
   * @param isVerified whether the standby's keys are known to match the source's. If not, they are compared before the
   * standby counts as in sync.
   */
  constructor(session: Session, recorder: SyncRecorder, isVerified: boolean) {
    this.#recorder = recorder;
    this.session = session;
    this.#ttls = new LeaseTtls(session.connection);
    this.#isVerified = isVerified;
  }

  /** Replays the source's revisions. A failure ends the session, and this resolves when the session has ended. */
  async stream(): Promise<void> {
    const { session } = this;
    const queue = new EventQueue();
    const writer = new RevisionWriter(session, (ids) => this.#ttls.of(ids));
    const reading = this.#read(queue);
    try {
      for (;;) {
        const { events, isContinued } = await queue.take();
        await writer.add(events);
        if (!isContinued) await writer.flush();
      }
    } catch (error) {
      session.end(error);
      queue.end(error);
    }
    await reading;
  }

  /** Syncs periodically while `stream` runs. @throws the error that ends the session */
  async syncForever(): Promise<never> {
    const { context, signal } = this.session;
    for (;;) {
      await this.sync();
      const intervalMs = Math.max(MIN_SYNC_INTERVAL_MS, (this.#leaseCount ?? 0) * INTERVAL_MS_PER_LEASE);
      await pause(context.clock, Math.min(MAX_SYNC_INTERVAL_MS, intervalMs), signal);
      signal.throwIfAborted();
    }
  }

  /** Waits until the standby has the keys, users and leases that the source has now, and records how recent they are. */
  async sync(): Promise<void> {
    const { session } = this;
    if (!this.#isVerified) await this.compare();
    await this.#recorder.record(async () => {
      const revision = await this.catchUp();
      if (!(await this.hasSameUsers())) {
        await session.setUsers(await session.connection.withSnapshot((snapshot) => snapshot.users(), session.signal));
      }
      await this.syncLeases(this.#leaseCount === null ? 'All' : 'New');
      return revision;
    });
    await session.compactor.check(session.revision);
  }

  /** Waits until the standby has the source's current revision, and returns that revision. */
  async catchUp(): Promise<number> {
    const { revision } = await this.session.connection.position();
    await this.session.reached(revision);
    return revision;
  }

  /** Compares all keys and returns the revision of the comparison. @throws HistoriesDiffer */
  async compare(): Promise<number> {
    const revision = await compareLatest(this.session, () => this.catchUp());
    this.#isVerified = true;
    return revision;
  }

  async syncLeases(reread: 'New' | 'All'): Promise<void> {
    this.#leaseCount = await syncLeases(this.session, this.#ttls, reread);
  }

  async hasSameUsers(): Promise<boolean> {
    const { context, connection, hasCopiedUsers } = this.session;
    const [standby, source] = await Promise.all([context.standby.followed(), connection.authStatus()]);
    // Enabling authentication in etcd does not change the auth revision, so also compare whether it is enabled.
    const hasSameMode = (standby.auth_enabled ?? false) === source.isEnabled;
    // A source that was restored from a backup can reach the same auth revision with different users. Equal revisions
    // therefore count only if this session has copied the users, or if the source has never had any.
    const isComparable = hasCopiedUsers || source.revision === NO_AUTH.revision;
    return isComparable && hasSameMode && standby.auth_revision === source.revision;
  }

  async #read(queue: EventQueue): Promise<void> {
    const { connection, signal, revision } = this.session;
    try {
      // Start the watch one revision early, at a revision that the standby already has. Before etcd 3.5.18, a watch
      // that starts exactly at the compacted revision can silently miss a delete in that revision (etcd issue 18089).
      for await (const batch of connection.watch(revision, signal)) await queue.add(batch);
      queue.end(signal.reason);
    } catch (error) {
      queue.end(error);
    }
  }
}
