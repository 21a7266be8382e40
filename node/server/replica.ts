/**
 * A running member of a cluster, from start to stop. It exposes the components that serve client calls. The Raft loop
 * drives them (raft-loop.ts).
 */

import type { ClusterId, PeerHint } from '../data-directory/types.ts';
import { type Entry, type MemberId, NO_MEMBER, type RaftStatus } from '../raft/types.ts';
import { Store } from '../store/store.ts';
import type { RefusedHandshake } from '../transport/types.ts';
import type { ClosedReason } from './closed-errors.ts';
import type { ComponentDependencies, Components } from './components.ts';
import { storeOptions } from './core-options.ts';
import { assertFormatEnabled } from './format-guard.ts';
import { mostUpToDateVoter } from './leader/transfer-target.ts';
import { RaftLoop, type RaftLoopEvents } from './raft-loop.ts';
import { CommittedLog } from './reads/committed-log.ts';

export type ReplicaDependencies = Omit<ComponentDependencies, 'refused'> & {
  /** The peers to connect to until the first snapshot provides the membership. Empty for a member that has state. */
  readonly peerHints: readonly PeerHint[];
  readonly events: RaftLoopEvents & {
    /** Called when a peer refuses this member. */
    refused(reason: RefusedHandshake): void;
  };
};

export class Replica {
  readonly id: MemberId;
  readonly clusterId: ClusterId;
  readonly state: Components['state'];
  readonly space: Components['space'];
  readonly scrubber: Components['scrubber'];
  readonly diskStall: Components['log']['stall'];
  readonly peers: Components['peers'];
  readonly leader: Components['leader'];
  readonly leadership: Components['leadership'];
  readonly writes: Components['writes'];
  readonly backpressure: Components['backpressure'];
  readonly reads: Components['reads'];
  readonly hashes: Components['hashes'];
  readonly committedLog: CommittedLog;
  readonly #deps: ReplicaDependencies;
  readonly #loop: RaftLoop;
  #hasCaughtUp = false;
  #wasRemoved = false;
  #halted: Promise<void> | null = null;

  static async start(dependencies: ReplicaDependencies): Promise<Replica> {
    const { directory, options, peerHints } = dependencies;
    const store = directory.engine === null ? null : await Store.open(directory.engine, storeOptions(options));
    if (store !== null) assertFormatEnabled(store.format);
    const replica = new Replica(dependencies, store);
    const { raft, connections, peers, state, forks, scrubber } = replica.#loop.components;
    await scrubber.start();
    await connections.open(state.membership);
    peers.use(state.membership, peerHints);
    const superseded = await forks.listen();
    if (superseded !== null) {
      await replica.halt();
      throw superseded;
    }
    if (state.membership?.voters.length === 1) raft.campaign('Single');
    replica.#loop.start();
    void replica.#catchUp();
    return replica;
  }

  private constructor(dependencies: ReplicaDependencies, store: Store | null) {
    const { events, id, clusterId, directory, clock } = dependencies;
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
    const { components } = this.#loop;
    this.state = components.state;
    this.space = components.space;
    this.scrubber = components.scrubber;
    this.diskStall = components.log.stall;
    this.peers = components.peers;
    this.leader = components.leader;
    this.leadership = components.leadership;
    this.writes = components.writes;
    this.backpressure = components.backpressure;
    this.reads = components.reads;
    this.hashes = components.hashes;
    this.committedLog = new CommittedLog({ raft: components.raft, stored: directory.log, clock });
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
    return this.#hasCaughtUp || this.leader.isLost;
  }

  raftStatus(): RaftStatus {
    return this.#loop.components.raft.status();
  }

  /** The log entries after the applied index, whether or not they are known to be committed. */
  unappliedEntries(): readonly Entry[] {
    return this.#loop.components.raft.entriesFrom(this.state.appliedIndex + 1, Number.MAX_SAFE_INTEGER);
  }

  /**
   * Transfers leadership, finishes accepted writes and notifies peers, after which the data directory can be closed.
   * @param timeoutMs the time limit for the steps that depend on other members
   */
  async stop(timeoutMs: number): Promise<void> {
    const { clock, options } = this.#deps;
    const deadlineMs = clock.nowMs() + timeoutMs;
    const isBusy = (): boolean =>
      this.writes.pendingCount > 0 || (this.leader.isSelf && this.raftStatus().transferee !== NO_MEMBER);
    if (this.leader.isSelf) await this.leadership.transfer(mostUpToDateVoter(this.raftStatus()));
    while (isBusy() && clock.nowMs() < deadlineMs) {
      await new Promise<void>((resolve) => void clock.after(options.timing.tickMs, resolve));
    }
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
      await this.reads.barrier({ timeoutMs: Number.POSITIVE_INFINITY });
    } catch {
      return; // this member is stopping or was removed
    }
    this.#hasCaughtUp = true;
    this.#deps.events.changed();
  }

  async #halt(): Promise<void> {
    const { state, log, snapshots, calls, connections } = this.#loop.components;
    this.#loop.stop();
    const scrubberStopped = this.scrubber.stop();
    snapshots.stop();
    this.committedLog.stop();
    this.#rejectClients('Stopping');
    calls.close('Stopping');
    await connections.close();
    // Damage can fail the state's last flush. The log must still finish before the directory is closed.
    const outcomes = await Promise.allSettled([state.stop(), log.stop(), scrubberStopped]);
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  }

  #refused(reason: RefusedHandshake): void {
    this.#deps.events.refused(reason);
    if (reason.code !== 'Removed' || this.#wasRemoved) return;
    this.#wasRemoved = true;
    this.#rejectClients('Removed');
  }

  #rejectClients(reason: ClosedReason): void {
    this.writes.close(reason);
    this.reads.close(reason);
  }
}
