/**
 * A running member of a cluster, from start to stop: its components (components.ts), and the Raft loop that drives them
 * (raft-loop.ts).
 */

import type { ClusterId, PeerHint } from '../../data-directory/types.ts';
import { type Entry, type MemberId, NO_MEMBER } from '../../raft/types.ts';
import { Store } from '../../store/store.ts';
import type { RefusedHandshake } from '../../transport/types.ts';
import type { ClosedReason } from '../errors/closed-errors.ts';
import { assertFormatEnabled } from '../errors/format-guard.ts';
import { mostUpToDateVoter } from '../leader/transfer-target.ts';
import type { ComponentDependencies, Components } from './components.ts';
import { storeOptions } from './core-options.ts';
import { RaftLoop, type RaftLoopEvents } from './raft-loop.ts';

export type ReplicaDependencies = Omit<ComponentDependencies, 'refused'> & {
  /** The peers to connect to until the first snapshot provides the membership. Empty for a member that has state. */
  readonly peerHints: readonly PeerHint[];
  readonly events: RaftLoopEvents & {
    /** Called when a peer refuses this member. */
    refused(reason: RefusedHandshake): void;
  };
};

export type Replica = Components & RunningReplica;

export async function startReplica(dependencies: ReplicaDependencies): Promise<Replica> {
  const { directory, options } = dependencies;
  const store = directory.engine === null ? null : await Store.open(directory.engine, storeOptions(options));
  if (store !== null) assertFormatEnabled(store.format);
  return new RunningReplica(dependencies, store).start();
}

class RunningReplica {
  readonly id: MemberId;
  readonly clusterId: ClusterId;
  readonly #deps: ReplicaDependencies;
  readonly #loop: RaftLoop;
  #hasCaughtUp = false;
  #wasRemoved = false;
  #halted: Promise<void> | null = null;

  constructor(dependencies: ReplicaDependencies, store: Store | null) {
    const { events, id, clusterId } = dependencies;
    this.id = id;
    this.clusterId = clusterId;
    this.#deps = dependencies;
    this.#loop = new RaftLoop({ ...dependencies, refused: (reason) => this.#refused(reason) }, store, {
      ...events,
      fatal: (error) => {
        this.#rejectClients('Stopping');
        events.fatal(error);
      },
    });
  }

  async start(): Promise<Replica> {
    const { raft, connections, peers, state, forks, scrubber } = this.#loop.components;
    await scrubber.start();
    await connections.open(state.membership);
    peers.use(state.membership, this.#deps.peerHints);
    const superseded = await forks.listen();
    if (superseded !== null) {
      await this.halt();
      throw superseded;
    }
    if (state.membership?.voters.length === 1) raft.campaign('Single');
    this.#loop.start();
    void this.#catchUp();
    return Object.assign(this, this.#loop.components);
  }

  /**
   * Whether a peer has applied this member's removal. The member keeps voting, because others may need its vote to
   * learn of the removal. Its clients' requests can no longer succeed, and its ID is never reused.
   */
  get wasRemoved(): boolean {
    return this.#wasRemoved;
  }

  /**
   * Whether this member has applied everything that was committed when it started. Until then, it could serve older
   * data than clients read from it before its restart. Only the leader knows how much is missing, so this is also true
   * after a long time without a leader.
   */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp || this.#loop.components.leader.isLost;
  }

  /** The log entries after the applied index, whether or not they are known to be committed. */
  unappliedEntries(): readonly Entry[] {
    const { raft, state } = this.#loop.components;
    return raft.entriesFrom(state.appliedIndex + 1, Number.MAX_SAFE_INTEGER);
  }

  /**
   * Transfers leadership, finishes accepted writes and notifies peers, after which the data directory can be closed.
   * @param timeoutMs the time limit for the steps that depend on other members
   */
  async stop(timeoutMs: number): Promise<void> {
    const { clock, options } = this.#deps;
    const deadlineMs = clock.nowMs() + timeoutMs;
    const { raft, peers, writes, deferred, leader, leadership, handover } = this.#loop.components;
    handover.stop();
    const isBusy = (): boolean => writes.pendingCount > 0 || (leader.isSelf && raft.status().transferee !== NO_MEMBER);
    if (leader.isSelf) await leadership.transfer(mostUpToDateVoter(raft.status(), peers.states()));
    while (isBusy() && clock.nowMs() < deadlineMs) {
      await new Promise<void>((resolve) => void clock.after(options.timing.tickMs, resolve));
    }
    deferred.release();
    await this.halt();
  }

  /**
   * Stops immediately, but still closes peer connections cleanly and releases all waiting callers. Also works after a
   * fatal error.
   */
  halt(): Promise<void> {
    this.#halted ??= this.#halt();
    return this.#halted;
  }

  async #catchUp(): Promise<void> {
    try {
      await this.#loop.components.reads.barrier({ timeoutMs: Number.POSITIVE_INFINITY });
    } catch {
      return; // this member is stopping or was removed
    }
    this.#hasCaughtUp = true;
    this.#deps.events.changed();
  }

  async #halt(): Promise<void> {
    const { state, log, snapshots, calls, connections, scrubber, committedLog, space } = this.#loop.components;
    this.#loop.stop();
    const scrubberStopped = scrubber.stop();
    snapshots.stop();
    committedLog.stop();
    this.#rejectClients('Stopping');
    calls.close('Stopping');
    await connections.close();
    // Damage can fail the state's last flush. The log must still finish before the directory is closed.
    const outcomes = await Promise.allSettled([state.stop(), log.stop(), scrubberStopped]);
    // Without a directory, the flush cannot succeed, and the member has already logged the cause.
    if (space.isDirectoryDeleted) return;
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  }

  #refused(reason: RefusedHandshake): void {
    this.#deps.events.refused(reason);
    if (reason.code !== 'Removed' || this.#wasRemoved) return;
    this.#wasRemoved = true;
    this.#rejectClients('Removed');
  }

  #rejectClients(reason: ClosedReason): void {
    this.#loop.components.writes.close(reason);
    this.#loop.components.reads.close(reason);
  }
}
