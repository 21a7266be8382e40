/** A client's write from its command to its outcome: on the leader it goes to the log at once, elsewhere by way of the leader. */
import type { MemberId, RaftCore, Refusal } from '../../raft/types.ts';
import { decodeProposal, encodeProposal, stampTime } from '../../store/codec/codec.ts';
import { growsStore } from '../../store/commands.ts';
import { AUTHORS_FORMAT } from '../../store/formats.ts';
import type { ChangeMembership, Command, CommittedEntry, Result } from '../../store/types.ts';
import type { ForwardedProposals, ForwardRefused, Network } from '../../transport/types.ts';
import type { Clock } from '../clock.ts';
import { type ClosedReason, closed, closedBeforeOutcome } from '../closed-errors.ts';
import { assertKnownToAll } from '../format-guard.ts';
import type { KnownLeader } from '../leader/known-leader.ts';
import { LeaderTime } from '../leader/leader-time.ts';
import type { Observer, ProposalRefusal } from '../observer.ts';
import type { MemberOptions } from '../options.ts';
import type { WriteOptions } from '../types.ts';
import { BatchesInFlight } from './batches-in-flight.ts';
import { type Forwarded, ForwardedWrites } from './forwarded-writes.ts';
import { type Pending, PendingWrites } from './pending-writes.ts';
import { errorFor, noSpace, notItsTurn, refusedConfiguration } from './write-errors.ts';

export type WritePathDependencies = {
  readonly raft: RaftCore;
  readonly leader: KnownLeader;
  readonly network: Network;
  readonly clock: Clock;
  readonly observer: Observer;
  /** Drawn at random at each start of the process: see `PendingWrites`. */
  readonly origin: number;
  readonly limits: Pick<MemberOptions['limits'], 'maxProposalsInFlight' | 'maxProposalBytesInFlight'>;
  /** The format that the cluster speaks, as far as this member has applied. */
  readonly clusterFormat: () => number;
  /** Whether a voter's disk is nearly full. */
  readonly isGrowthRefused: () => boolean;
  readonly schedule: () => void;
};

/** The most bytes in one call to the core, which takes or refuses them as a whole. */
const MAX_HANDOVER_BYTES = 1 << 20;
/** How many bytes a follower has at its leader at once. They wait there behind those of all others. */
const MAX_FORWARDED_BYTES = 2 << 20;

export class WritePath {
  readonly #with: WritePathDependencies;
  /** The writes of this member's own clients, until their outcome is known. */
  readonly #own: PendingWrites;
  /**
   * Writes that followers have sent. They wait for the next batch: put before it, they would leave no room for those of
   * this member's own clients.
   */
  readonly #forwarded: ForwardedWrites;
  readonly #time: LeaderTime;
  /**
   * Whether writes are held back after a refusal. They wait for the next tick or leader instead of asking as fast as
   * the network allows.
   */
  #isHeld = false;
  /** What is not yet committed and handed to the state machine. */
  readonly #inFlight = new BatchesInFlight();
  /** How many times other members have had their turn since this one had. */
  #turnsOfOthers = 0;
  #closed: ClosedReason | null = null;

  constructor(dependencies: WritePathDependencies) {
    const { origin, limits, network, clock } = dependencies;
    this.#with = dependencies;
    this.#own = new PendingWrites(origin, limits.maxProposalsInFlight, limits.maxProposalBytesInFlight);
    this.#forwarded = new ForwardedWrites(network);
    this.#time = new LeaderTime(clock);
  }

  /** How many writes of this member's clients have no outcome yet. */
  get pendingCount(): number {
    return this.#own.count;
  }

  /** When something that any member has written was last applied here. */
  get lastAppliedMs(): number {
    return this.#own.lastAppliedMs;
  }

  /** The time that an entry would carry now. Only to be asked for while this member leads. */
  get leaderTimeMs(): number {
    return this.#time.nowMs();
  }

  /**
   * Submits a write. This is not an async function, like everything on the way of a write that need not be: each layer
   * costs promises and turns of their queue.
   */
  submit(command: Command, options: WriteOptions): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#closed !== null) throw closed(this.#closed);
      const pending = this.#pending(command, options, resolve, reject);
      try {
        this.#own.add(pending);
      } catch (error) {
        this.#with.observer.proposalRefused('Overloaded');
        throw error;
      }
      this.#with.schedule();
    });
  }

  /**
   * Submits a change of membership as one Configuration entry. It is taken on the leader only, at once or not at all:
   * its caller has checked the change against this leader's view.
   */
  submitConfiguration(command: ChangeMembership, options: WriteOptions): Promise<Result> {
    const { raft, leader, observer, schedule } = this.#with;
    return new Promise((resolve, reject) => {
      if (this.#closed !== null) throw closed(this.#closed);
      const pending = this.#pending(command, options, resolve, reject);
      stampTime(pending.data, this.#time.nowMs());
      const proposed = raft.proposeConfiguration(pending.data);
      if (!proposed.accepted) {
        observer.proposalRefused(proposed.reason);
        throw refusedConfiguration(proposed.reason, () => leader.notLeader());
      }
      this.#own.addHandedOver(pending, proposed.term);
      schedule();
    });
  }

  /** Gives the writes that wait to the leader, if one is known. */
  handOver(): void {
    const { leader } = this.#with;
    const hasOwn = !this.#isHeld && this.#own.hasWaiting;
    if (!leader.isSelf) {
      if (hasOwn && leader.isKnown) this.#forward(leader.id);
      return;
    }
    if (!hasOwn && this.#forwarded.waitingMembers === 0) return;
    // The core already leads, but the driver has not heard of it yet: it will in this turn.
    if (!this.#time.isRunning) return;
    // Writes that arrive while batches are on their way are gathered for the next one, because each batch costs
    // messages, two writes and their wake-ups, whatever is in it. An idle leader waits for nothing.
    const waitingBytes = this.#own.waitingBytes + this.#forwarded.waitingBytes;
    if (this.#inFlight.isFull && waitingBytes < MAX_HANDOVER_BYTES) return;
    let isAnyLeft = true;
    while (isAnyLeft && this.#inFlight.roomBytes > 0) isAnyLeft = this.#proposeNext();
    this.#inFlight.endBatch();
  }

  /** A stream to this member has begun. What it was sent before is there by now, or was lost with an earlier stream. */
  connected(peer: MemberId): void {
    const { leader } = this.#with;
    // A leader whose stream has broken is forgotten, and its own next heartbeat may come later than this.
    if (!leader.isKnown || peer === leader.id) this.#own.handedOverMayBeLost();
  }

  /** Takes the writes that a follower sends for its clients. */
  forwarded(from: MemberId, frame: ForwardedProposals): void {
    const { raft, leader } = this.#with;
    if (leader.isSelf && raft.term === frame.term) this.#forwarded.add({ from, frame });
    else this.#forwarded.refuse({ from, frame }, 'NotLeader');
  }

  /** The leader has not taken writes that it was sent. */
  forwardRefused(frame: ForwardRefused): void {
    this.#with.observer.proposalRefused(frame.reason as ProposalRefusal);
    const error = errorFor(frame.reason as ProposalRefusal);
    if (error === null) {
      this.#isHeld = true;
      this.#own.refused(frame.sequences, frame.term);
    } else {
      for (const sequence of frame.sequences) this.#own.abandon(sequence, frame.term, error);
    }
  }

  /** Everything through `index` is committed, and on its way to the state machine. */
  committed(index: number): void {
    this.#inFlight.committed(index);
  }

  /** Answers those whose writes were among these entries. */
  answerApplied(entries: readonly CommittedEntry[], results: readonly (Result | null)[]): void {
    let count = 0;
    for (let i = 0; i < entries.length; i++) {
      const { term, proposal } = entries[i] as CommittedEntry;
      this.#own.reachedTerm(term);
      if (proposal === null) continue;
      this.#own.answer(proposal, results[i] as Result);
      count += 1;
    }
    if (count === 0) return;
    this.#own.lastAppliedMs = this.#with.clock.nowMs();
    this.#with.observer.proposalsCommitted(count);
  }

  /** Notes that a snapshot took the place of entries that would have told the outcome of writes. */
  entriesSkipped(): void {
    this.#own.entriesSkipped();
  }

  /**
   * Begins or ends this member's leadership. Batches that were on their way are another term's business.
   * @param storeTimeMs the latest leader time that was applied
   */
  roleChanged(isLeader: boolean, storeTimeMs: number): void {
    this.#isHeld = false;
    this.#inFlight.clear();
    for (let next = this.#forwarded.takeNext(); next !== null; next = this.#forwarded.takeNext()) {
      this.#forwarded.refuse(next, 'NotLeader');
    }
    if (isLeader) this.#time.begin(storeTimeMs);
    else this.#time.end();
  }

  /** Lets writes go on that a refusal has held back. True when there were any. */
  release(): boolean {
    const wasHeld = this.#isHeld;
    this.#isHeld = false;
    return wasHeld;
  }

  /** Gives up writes whose time is over. To be called a few times a second. */
  expire(nowMs: number): void {
    const { leader, network } = this.#with;
    if (leader.isSelf) this.#inFlight.adaptTo(network.peers());
    this.#own.expire(nowMs, () => (leader.isKnown ? notItsTurn() : leader.noLeader()));
  }

  /** Refuses all writes that wait, which would wait in vain, and all that come later. */
  close(reason: ClosedReason): void {
    this.#closed = reason;
    this.#own.rejectAll(({ term }) => (term === 0 ? closed(reason) : closedBeforeOutcome(reason)));
  }

  /**
   * Makes a command an entry. Every command of the log has come this way on the member that was asked, those of the leader itself
   * and those that followers forward, too. So nothing passes by this check of the format. An older one than the cluster's may be
   * known here, never a newer one: formats only rise, and the entry that raised this one lies before the new entry.
   */
  #pending(command: Command, options: WriteOptions, resolve: Pending['resolve'], reject: Pending['reject']): Pending {
    const format = this.#with.clusterFormat();
    assertKnownToAll(command, format);
    const { origin } = this.#own;
    const sequence = this.#own.nextSequence();
    const idempotency = options.idempotency ?? null;
    const auth = options.authRevision === undefined ? null : { authRevision: options.authRevision };
    const user = options.user === undefined || format < AUTHORS_FORMAT ? null : { user: options.user };
    const nowMs = this.#with.clock.nowMs();
    return {
      sequence,
      data: encodeProposal({ origin, sequence, timeMs: 0, idempotency, ...auth, ...user, command }),
      deadlineMs: nowMs + (options.maxWaitMs ?? options.timeoutMs),
      timeoutMs: options.timeoutMs,
      sinceMs: nowMs,
      isWanted: options.isWanted ?? isAlwaysWanted,
      isIdempotent: idempotency !== null,
      mayForward: options.mayForward ?? true,
      isConfiguration: command.kind === 'ChangeMembership',
      resolve,
      reject,
      term: 0,
    };
  }

  /**
   * Proposes some writes of the member whose turn it is: all members have theirs in turn, this one among them. False when
   * none wait.
   */
  #proposeNext(): boolean {
    const hasOwn = !this.#isHeld && this.#own.hasWaiting;
    if (hasOwn && this.#turnsOfOthers >= this.#forwarded.waitingMembers) {
      this.#turnsOfOthers = 0;
      this.#proposeOwn();
      return true;
    }
    const next = this.#forwarded.takeNext();
    if (next === null) return false;
    this.#turnsOfOthers += 1;
    this.#proposeForwarded(next);
    return true;
  }

  #proposeOwn(): void {
    const { raft, observer, clock } = this.#with;
    let taken = this.#own.takeWaiting(Math.min(this.#inFlight.roomBytes, MAX_HANDOVER_BYTES), notItsTurn);
    if (this.#with.isGrowthRefused()) {
      taken = taken.filter((pending) => {
        if (!growsStore(decodeProposal(pending.data).command)) return true;
        observer.proposalRefused('NoSpace');
        this.#own.reject(pending, noSpace());
        return false;
      });
    }
    for (const chunk of chunksOf(taken)) {
      const reason = this.#propose(chunk.map(({ data }) => data));
      if (reason === null) {
        this.#own.markHandedOver(chunk, raft.term, clock.nowMs());
        continue;
      }
      observer.proposalRefused(reason);
      const error = errorFor(reason);
      if (error === null) {
        this.#isHeld = true;
        this.#own.putBack(chunk);
      } else {
        for (const pending of chunk) this.#own.reject(pending, error);
      }
    }
  }

  #proposeForwarded(forwarded: Forwarded): void {
    let taken = forwarded.frame.proposals;
    if (this.#with.isGrowthRefused()) {
      const growing = taken.filter(({ data }) => growsStore(decodeProposal(data).command));
      if (growing.length > 0) this.#forwarded.refuse(forwarded, 'NoSpace', growing);
      taken = taken.filter((proposal) => !growing.includes(proposal));
    }
    for (const chunk of chunksOf(taken)) {
      const reason = this.#propose(chunk.map(({ data }) => data));
      if (reason !== null) this.#forwarded.refuse(forwarded, reason, chunk);
    }
    this.#with.raft.awaitCommit(forwarded.from);
  }

  #forward(leader: MemberId): void {
    const { raft, network, clock } = this.#with;
    const waiting = this.#own.takeWaiting(MAX_FORWARDED_BYTES - this.#own.handedOverBytes, notItsTurn);
    const forwardable = waiting.filter((pending) => {
      if (!pending.mayForward) this.#own.reject(pending, this.#with.leader.notLeader());
      return pending.mayForward;
    });
    for (const chunk of chunksOf(forwardable)) {
      this.#own.markHandedOver(chunk, raft.term, clock.nowMs());
      network.send(leader, { kind: 'ForwardedProposals', term: raft.term, proposals: chunk });
    }
  }

  #propose(data: Buffer[] | Uint8Array[]): Refusal | null {
    const timeMs = this.#time.nowMs();
    for (const entry of data) stampTime(entry, timeMs);
    const proposed = this.#with.raft.propose(data);
    if (!proposed.accepted) return proposed.reason;
    let bytes = 0;
    for (const entry of data) bytes += entry.length;
    this.#inFlight.add(proposed.firstIndex + data.length - 1, bytes);
    return null;
  }
}

const isAlwaysWanted = (): boolean => true;

function* chunksOf<T extends { readonly data: Uint8Array }>(proposals: readonly T[]): Iterable<T[]> {
  let chunk: T[] = [];
  let bytes = 0;
  for (const proposal of proposals) {
    if (chunk.length > 0 && bytes + proposal.data.length > MAX_HANDOVER_BYTES) {
      yield chunk;
      chunk = [];
      bytes = 0;
    }
    chunk.push(proposal);
    bytes += proposal.data.length;
  }
  if (chunk.length > 0) yield chunk;
}
