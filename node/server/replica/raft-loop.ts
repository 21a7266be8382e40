/**
 * The Raft loop, which drives a member of a cluster. Each iteration takes the pending input, steps the Raft core and
 * executes its output. An iteration is scheduled when input arrives and none is pending, so batches grow with load and
 * the write path never waits for a timer.
 */

import { invariant } from '../../raft/invariant.ts';
import type {
  AppendToken,
  Entry,
  HardState,
  MemberId,
  Message,
  Output,
  RaftEvent,
  SnapshotMetadata,
} from '../../raft/types.ts';
import type { WaitingClients } from '../../store/apply/index.ts';
import { configurationOf, isVoter } from '../../store/cluster/index.ts';
import type { Store } from '../../store/store.ts';
import type { CommittedEntry, Membership, Result } from '../../store/types.ts';
import type { PeerFrame } from '../../transport/types.ts';
import { batchesFor } from '../writes/batches-in-flight.ts';
import { CommitNotifier } from '../writes/commit-notifier.ts';
import { assemble, type ComponentDependencies, type ComponentEvents, type Components } from './components.ts';
import { diskStallMs, stateStallTicks } from './core-options.ts';
import { deliveredIndexAfter } from './output-order.ts';
import { Ticker } from './ticker.ts';

export type RaftLoopEvents = {
  /** The role, the membership or the applied state has changed, which a waiting call may depend on. */
  changed(): void;
  raft(event: RaftEvent): void;
  membershipChanged(membership: Membership): void;
  /** This member cannot continue: its disk failed, an invariant is broken, or it found data from a later version. */
  fatal(error: unknown): void;
};

/** The interval for checking deadlines and running periodic tasks. */
const HOUSEKEEPING_MS = 50;
/** A low-space report times out at the next housekeeping run, which sends a new one. */
const SPACE_REPORT_TIMEOUT_MS = HOUSEKEEPING_MS;

export class RaftLoop implements ComponentEvents {
  readonly components: Components;
  readonly #deps: ComponentDependencies;
  readonly #events: RaftLoopEvents;
  readonly #commitNotifier: CommitNotifier;
  readonly #ticker: Ticker;
  /** The index of the last committed entry or snapshot that the core has delivered. */
  #deliveredIndex: number;
  #isIterationScheduled = false;
  #isStopped = false;
  #lastHousekeepingMs = 0;

  /** @param store the member's store, or null until a joining member has installed its first snapshot */
  constructor(dependencies: ComponentDependencies, store: Store | null, events: RaftLoopEvents) {
    const { clock, options } = dependencies;
    this.#deps = dependencies;
    this.#events = events;
    this.#deliveredIndex = store?.appliedIndex ?? 0;
    this.components = assemble(dependencies, store, this);
    this.#commitNotifier = new CommitNotifier(clock, () => this.schedule());
    this.#ticker = new Ticker(clock, options.timing.tickMs, (nowMs) => this.#tick(nowMs));
  }

  start(): void {
    this.#ticker.start();
    this.schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#ticker.stop();
  }

  fatal(error: unknown): void {
    if (this.#isStopped) return;
    this.stop();
    this.#events.fatal(error);
  }

  /** Schedules an iteration, unless one is already scheduled. */
  schedule(): void {
    if (this.#isIterationScheduled || this.#isStopped) return;
    this.#isIterationScheduled = true;
    this.#deps.clock.soon(this.#scheduledIteration);
  }

  readonly #scheduledIteration = (): void => {
    this.#isIterationScheduled = false;
    if (!this.#isStopped) this.iterate();
  };

  /** Runs one iteration synchronously. */
  iterate(): void {
    const { raft, writes, reads, deferred } = this.components;
    const mayHoldCommit = this.#commitNotifier.mayWait;
    try {
      for (;;) {
        writes.handOver();
        reads.ask();
        const output = raft.takeOutput(mayHoldCommit);
        if (output === null) break;
        this.#handleOutput(output);
      }
      deferred.releaseIfDue();
      this.#commitNotifier.iterationEnded(raft.isCommitHeld);
    } catch (error) {
      this.fatal(error);
    }
  }

  #handleOutput(output: Output): void {
    const { peers, log, state, deferred, timings, writes, reads, snapshots } = this.components;
    const { append, committed } = output;
    this.#deliveredIndex = deliveredIndexAfter(this.#deliveredIndex, output);
    for (const event of output.events) this.#observe(event);
    peers.send(output.messages);
    if (append !== null) {
      if (append.snapshot !== null) {
        deferred.release();
        state.snapshotAccepted();
        snapshots.accepted();
      }
      log.append(append);
    }
    if (committed.length > 0) {
      const { index } = committed.at(-1) as Entry;
      timings.committed(index);
      writes.committed(index);
      deferred.add(committed);
    }
    for (const { requestId, index } of output.reads) reads.confirmed(requestId, index);
    for (const requestId of output.droppedReads) reads.dropped(requestId);
    for (const peer of output.snapshotsNeeded) snapshots.send(peer);
  }

  #observe(event: RaftEvent): void {
    const { state, writes, leadership, timings, calls, leader: knownLeader } = this.components;
    const { observer } = this.#deps;
    observer.raftEvent(event);
    if (event.kind === 'ElectionStarted' && event.reason === 'Transfer') this.components.handover.chosenFor(event.term);
    if (event.kind === 'SteppedDown') {
      const isStall = event.why === 'DiskStalled' || event.why === 'StateStalled';
      observer.log(isStall ? 'warn' : 'info', 'stepped_down', { reason: event.why });
    }
    if (event.kind === 'RoleChanged') {
      const { role, term, leader } = event;
      observer.log('info', 'role_changed', { role, term, leader });
      writes.roleChanged(role === 'Leader', state.store?.timeMs ?? 0);
      leadership.roleChanged();
      timings.reset();
      knownLeader.notice();
      if (knownLeader.isKnown) calls.leaderChanged(knownLeader.id);
      this.components.progress.checkLeader();
    }
    this.#events.raft(event);
    this.#events.changed();
  }

  /** Called when entries are durable. Sends the replies that waited for them and notifies the core. */
  appended(token: AppendToken, replies: readonly Message[]): void {
    this.components.peers.send(replies);
    this.components.raft.appended(token);
    this.schedule();
  }

  async install(snapshot: SnapshotMetadata, hardState: HardState): Promise<void> {
    const { state, snapshots } = this.components;
    await state.install(snapshots.take(snapshot.index), hardState);
  }

  received(from: MemberId, frame: PeerFrame): void {
    if (this.#isStopped) return;
    const { raft, peers, timings, writes, calls } = this.components;
    peers.recordContact(from);
    try {
      switch (frame.kind) {
        case 'Raft':
          for (const message of frame.messages) {
            if (message.kind === 'AppendResponse') timings.acknowledged(from, message.index);
            raft.step(message);
          }
          break;
        case 'ForwardedProposals':
          writes.forwarded(from, frame);
          break;
        case 'ForwardRefused':
          writes.forwardRefused(frame);
          break;
        case 'Call':
          calls.received(from, frame);
          break;
        case 'CallReply':
          calls.receiveReply(from, frame);
          break;
      }
    } catch (error) {
      this.fatal(error);
    }
    this.schedule();
  }

  receiving(from: MemberId): void {
    this.components.peers.recordContact(from);
    this.components.raft.reportPartialMessage(from);
  }

  connected(peer: MemberId): void {
    this.components.writes.connected(peer);
  }

  hashes(): Components['hashes'] {
    return this.components.hashes;
  }

  handover(): Components['handover'] {
    return this.components.handover;
  }

  #tick(nowMs: number): void {
    const { raft, state, deferred, writes, leader, log, handover } = this.components;
    const { options } = this.#deps;
    log.stall.tick(options.timing.tickMs, diskStallMs(options));
    const isReleased = writes.release();
    const isDue = raft.tick(state.tick(stateStallTicks(options)));
    leader.notice();
    deferred.releaseIfDue();
    handover.tick();
    const isHousekeepingDue = nowMs - this.#lastHousekeepingMs >= HOUSEKEEPING_MS;
    if (isHousekeepingDue) this.#runHousekeeping(nowMs);
    if (isReleased || isDue || isHousekeepingDue) this.schedule();
  }

  #runHousekeeping(nowMs: number): void {
    const { state, writes, reads, calls, leadership, space, truncator, peers, leader } = this.components;
    this.#lastHousekeepingMs = nowMs;
    // `leader.isLost` becomes true as time passes, without any event, and callers may be waiting for that.
    if (!leader.isKnown) this.#events.changed();
    writes.expire(nowMs);
    reads.expire(nowMs);
    // As with batches, only a long round trip justifies more messages. Reads need no spare round to overlap a disk write.
    if (leader.isSelf) this.components.raft.limitReadRounds(batchesFor(peers.states()) - 1);
    calls.expire(nowMs);
    this.components.backpressure.tick(nowMs, {
      isVoter: state.membership !== null && isVoter(state.membership, this.#deps.id),
      readWaitMs: reads.readWaitMs(nowMs),
      diskLatencyMs: this.components.log.latencyMs,
      lastAppliedMs: writes.lastAppliedMs,
    });
    leadership.tick();
    if (space.shouldReportLow) this.#reportLowSpace();
    space.tick();
    this.components.scrubber.tick();
    this.components.forks.tick();
    peers.tick(nowMs);
    this.components.progress.tick(nowMs);
    // Only housekeeping loads the cache, so a new store cannot do that with an outdated capacity.
    state.store?.resizeCache(this.#deps.cacheCapacityBytes());
    // These create files, and their failure would end the process that has the last copy of the data.
    if (space.isDirectoryDeleted) return;
    truncator.tick();
    state.runHousekeeping(space.isLow);
  }

  /** Reports low disk space to the leader, repeatedly for as long as it lasts. */
  #reportLowSpace(): void {
    const { leader } = this.components;
    if (!leader.isKnown || leader.isSelf) return;
    leader.ask('reportSpace', true, { timeoutMs: SPACE_REPORT_TIMEOUT_MS }).catch(() => {});
  }

  waitingClients(): WaitingClients {
    return this.components.writes.waitingClients;
  }

  entriesApplied(entries: readonly CommittedEntry[], results: readonly (Result | null)[], bytes: number): void {
    const { raft, writes, reads, deferred, leadership, truncator } = this.components;
    const { index } = entries.at(-1) as CommittedEntry;
    invariant(index <= this.#deliveredIndex, () => `entry ${index} was applied before it was committed`);
    writes.completeApplied(entries, results);
    raft.appliedTo(index);
    reads.completeThrough(index);
    deferred.entriesApplied();
    leadership.entriesApplied(entries, results);
    truncator.noteApplied(index, entries.length, bytes);
    this.#events.changed();
    this.schedule();
  }

  membershipApplied(index: number, membership: Membership): void {
    this.components.raft.applyConfiguration(index, configurationOf(membership));
    this.#membershipChanged(membership);
  }

  snapshotInstalled(): void {
    const { writes, reads, state } = this.components;
    const { appliedIndex, membership } = state;
    writes.entriesSkipped();
    reads.completeThrough(appliedIndex);
    this.#membershipChanged(membership as Membership);
  }

  #membershipChanged(membership: Membership): void {
    this.components.peers.use(membership, []);
    this.#events.membershipChanged(membership);
    this.#events.changed();
  }
}
