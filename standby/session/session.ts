/**
 * A session of `quorate follow`. It uses one connection to the source cluster. The standby cluster numbers its
 * sessions, and that number is called the epoch. Any failure ends the session. The next session verifies the source's
 * history again before it replays anything.
 */

import type { ApiFollowed, ApiReplicationChange, ApiUsers } from '../../client/api/replication.ts';
import { encodeReplays } from '../../node/store/codec/index.ts';
import { RECORD_BYTES } from '../../node/store/history/index.ts';
import type { Replay } from '../../node/store/types.ts';
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import { replicationOf, type Standby } from '../clusters/cluster.ts';
import type { Source, SourceConnection } from '../clusters/source.ts';
import { isSessionOver } from '../errors/error.ts';
import { Compactor } from './compactor.ts';
import type { Warnings } from './warnings.ts';

/** Sizes that tests and the simulation reduce. */
export type Tuning = {
  /** The approximate size of one request to the standby. */
  readonly requestBytes: number;
  /** How many recent revisions are checked to verify the source's history. */
  readonly recentRevisions: number;
};

export const TUNING: Tuning = { requestBytes: 1 << 20, recentRevisions: 1000 };

export type SessionContext = {
  readonly source: Source;
  readonly standby: Standby;
  readonly clock: Clock;
  readonly tuning: Tuning;
  readonly warnings: Warnings;
  readonly onMessage: (text: string) => void;
  readonly onProgress: (text: string) => void;
};

type WithoutEpoch<C> = C extends { readonly epoch: number } ? Omit<C, 'epoch'> : never;
type Change = WithoutEpoch<Exclude<ApiReplicationChange, { kind: 'Attach' }>>;

const HEARTBEAT_INTERVAL_MS = 5_000;

export class Session {
  readonly context: SessionContext;
  readonly connection: SourceConnection;
  readonly sourceId: string;
  readonly epoch: number;
  /** The standby's state when the session began. */
  readonly initial: ApiFollowed;
  /** Identifies the source's server process. See `processOf`. */
  readonly sourceProcess: string | null;
  readonly compactor: Compactor;
  readonly #ended = new AbortController();
  #revision: number;
  #hasCopiedUsers = false;
  #changed = Promise.withResolvers<void>();

  /** Starts a session and ends any earlier one. An empty cluster becomes a standby and starts refusing writes. */
  static async attach(
    context: SessionContext,
    connection: SourceConnection,
    source: string,
    before: ApiFollowed,
    sourceProcess: string | null = null,
  ): Promise<Session> {
    const { standby } = context;
    const epoch = replicationOf(before).epoch + 1;
    const attached = await standby.changeReplication({ kind: 'Attach', source, epoch });
    return new Session(context, connection, source, epoch, attached, sourceProcess);
  }

  private constructor(
    context: SessionContext,
    connection: SourceConnection,
    sourceId: string,
    epoch: number,
    initial: ApiFollowed,
    sourceProcess: string | null,
  ) {
    this.context = context;
    this.connection = connection;
    this.sourceId = sourceId;
    this.epoch = epoch;
    this.initial = initial;
    this.sourceProcess = sourceProcess;
    this.compactor = new Compactor(context, connection);
    this.#revision = initial.revision;
  }

  /** The standby's revision. */
  get revision(): number {
    return this.#revision;
  }

  get hasCopiedUsers(): boolean {
    return this.#hasCopiedUsers;
  }

  /** Aborted when the session ends. Its reason is the error. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  end(reason: unknown): void {
    this.#ended.abort(reason);
    this.#notify();
  }

  /** Resolves when the standby has this revision. @throws the error that ended the session */
  async reached(revision: number): Promise<void> {
    while (this.#revision < revision) {
      this.signal.throwIfAborted();
      await this.#changed.promise;
    }
  }

  /**
   * Builds a `Replay` command, which applies one revision of the source to the standby, without any events. If
   * `previous` equals `revision`, the command can change only leases.
   */
  emptyReplay(revision: number, previous: number = revision, hasStagedDeletes = false): Replay {
    const { sourceId: source, epoch } = this;
    return {
      kind: 'Replay',
      source,
      previous,
      revision,
      compactedRevision: 0,
      events: [],
      leases: [],
      endedLeases: [],
      session: { epoch, hasStagedDeletes },
    };
  }

  async replay(replays: readonly Replay[]): Promise<void> {
    const body = encodeReplays(replays);
    const records = replays.reduce((sum, { events, leases }) => sum + events.length + leases.length, 0);
    await this.compactor.reserve(this.#revision, body.length + records * RECORD_BYTES);
    this.signal.throwIfAborted();
    const { revision } = await this.context.standby.replay(body);
    this.#revision = Math.max(this.#revision, revision);
    this.context.onProgress(`revision ${this.#revision}`);
    this.#notify();
  }

  async change(change: Change): Promise<void> {
    await this.context.standby.changeReplication({ ...change, epoch: this.epoch });
  }

  /** Records in the standby that the source's current server process has the standby's whole history. */
  async trustProcess(): Promise<void> {
    if (this.sourceProcess !== null) await this.change({ kind: 'TrustProcess', process: this.sourceProcess });
  }

  async setUsers(auth: ApiUsers): Promise<void> {
    const { standby, warnings, source } = this.context;
    warnings.users(auth, source.usesClientCertificate);
    const previous = (await standby.followed()).auth_revision;
    await this.change({ kind: 'SetUsers', previous, auth });
    this.#hasCopiedUsers = true;
  }

  /**
   * Sends heartbeats to the standby, so that the operator and other `quorate follow` processes see that this session is
   * alive, even during a long copy. Resolves when the session ends.
   */
  async sendHeartbeats(): Promise<void> {
    for (;;) {
      await pause(this.context.clock, HEARTBEAT_INTERVAL_MS, this.signal);
      if (this.signal.aborted) return;
      await this.change({ kind: 'Heartbeat' }).catch((error: unknown) => {
        if (isSessionOver(error)) this.end(error);
      });
    }
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}
