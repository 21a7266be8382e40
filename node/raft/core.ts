/**
 * The state of one member's Raft core (the algorithm without I/O, see raft.ts). Role-specific state is stored with the
 * role and discarded with it, so nothing leaks from one leadership or candidacy into the next.
 */
import { assertValidConfiguration, isVoter } from './configuration.ts';
import { ForwardedReads } from './forwarded-reads.ts';
import { invariant } from './invariant.ts';
import { Log } from './log.ts';
import { Outbox } from './outbox.ts';
import type { Progress } from './progress.ts';
import type { ReadRounds } from './read-index.ts';
import {
  type Configuration,
  type ElectionReason,
  type HardState,
  type MemberId,
  NO_MEMBER,
  type RaftOptions,
  type RestoredState,
} from './types.ts';

export type FollowerState = {
  readonly role: 'Follower';
  leader: MemberId;
  readonly reads: ForwardedReads;
  /**
   * The index whose acknowledgement is deferred until the next acknowledgement or tick; 0 if none. There are two
   * reasons to defer:
   * - The acknowledgement gives the leader no new information.
   * - This follower has an apply backlog, and the leader would respond with more entries.
   */
  deferredAcknowledgement: number;
};

export type CandidateState = {
  readonly role: 'PreCandidate' | 'Candidate';
  readonly reason: ElectionReason;
  readonly votes: Map<MemberId, boolean>;
};

export type LeaderState = {
  readonly role: 'Leader';
  /** Replication progress of every other member in the configuration. */
  readonly peers: Map<MemberId, Progress>;
  readonly reads: ReadRounds;
  /**
   * Index of the empty entry that this leader appended at the start of its term. Committing it commits all earlier
   * entries (paper section 5.4.2).
   */
  readonly firstIndex: number;
  /**
   * Index of the last Configuration entry in the log. Its change is pending while this index is above
   * `configuredThrough`.
   */
  lastConfigurationIndex: number;
  /**
   * The commit index that this member had learned from others before its election. It withholds nothing up to this
   * index.
   */
  readonly reportedCommit: number;
  uncommittedBytes: number;
  heartbeatElapsed: number;
  /** Whether the last `Raft.takeOutput` deferred messages that would only have advanced a follower's commit index. */
  isCommitHeld: boolean;
  transfer: { readonly to: MemberId; ticksLeft: number } | null;
};

/** A configuration that this member committed as leader but does not apply until enough members know of the commit. */
export type Withheld = {
  readonly index: number;
  /** The members known to have learned of the commit, including this one. */
  readonly informed: Set<MemberId>;
};

export type RoleState = FollowerState | CandidateState | LeaderState;

/** The first read ID is random below this bound, which leaves enough IDs above it for the lifetime of a process. */
const READ_ID_RANGE = 2 ** 47;

export class Core {
  readonly id: MemberId;
  readonly options: RaftOptions;
  readonly log: Log;
  readonly outbox: Outbox = new Outbox();
  term: number;
  vote: MemberId;
  state: RoleState;
  configuration: Configuration;
  withheld: Withheld | null = null;
  /** Index of the latest entry or snapshot that `configuration` reflects. */
  configuredThrough: number;
  /** The hard state last submitted to storage, and the one last reported durable. */
  writtenHardState: HardState;
  durableHardState: HardState;
  /**
   * Ticks since the last contact with the leader or the start of the campaign. On a leader, since the last CheckQuorum.
   */
  electionElapsed = 0;
  electionTimeout: number;
  /** Ticks since storage last completed a batch, counted only while a batch is in flight. */
  diskStalledTicks = 0;
  /** Whether the storage engine is stalled, so that committed entries cannot be applied. Set by `Raft.tick`. */
  isStateStalled = false;
  /** Number of the latest read confirmation round. Never reset, so a response cannot match two rounds. */
  readCounter = 0;
  /**
   * ID of the next forwarded read. It starts at a random value, so that a response to a request from before a restart
   * is not mistaken for a current one.
   */
  nextReadId: number;
  readonly mustReapplyThrough: number;

  constructor(options: RaftOptions, restored: RestoredState) {
    assertValidOptions(options);
    assertValidConfiguration(restored.configuration);
    const { hardState, base, entries, applied } = restored;
    // Applied implies committed, and the state machine may be ahead of the persisted commit index.
    const committed = Math.max(hardState.commit, applied, base.index);
    this.id = options.id;
    this.options = options;
    this.log = new Log(base, entries, committed, applied, options.maxCommittedBytesPerOutput);
    invariant(
      hardState.term >= this.log.lastTerm,
      `hard state of term ${hardState.term}, but an entry of term ${this.log.lastTerm}`,
    );
    invariant(
      restored.mustReapplyThrough <= committed,
      `must re-apply through ${restored.mustReapplyThrough}, but only ${committed} is known to be committed`,
    );
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.writtenHardState = hardState;
    this.durableHardState = hardState;
    this.configuration = restored.configuration;
    this.configuredThrough = Math.max(restored.configurationIndex, applied);
    this.mustReapplyThrough = restored.mustReapplyThrough;
    this.nextReadId = Math.floor(options.random() * READ_ID_RANGE);
    this.electionTimeout = 0;
    this.state = { role: 'Follower', leader: NO_MEMBER, reads: new ForwardedReads(), deferredAcknowledgement: 0 };
    this.restartElectionTimer();
  }

  get leader(): MemberId {
    if (this.state.role === 'Leader') return this.id;
    return this.state.role === 'Follower' ? this.state.leader : NO_MEMBER;
  }

  get isVoter(): boolean {
    return isVoter(this.configuration, this.id);
  }

  /**
   * Whether the member has reapplied enough of its log after a restart to know the configuration that it used before.
   */
  get hasReapplied(): boolean {
    return this.log.applied >= this.mustReapplyThrough;
  }

  /** On a leader: whether the last CheckQuorum is so recent that heartbeat responses may not have arrived yet. */
  get isEarlyInPeriod(): boolean {
    return this.electionElapsed < 2 * this.options.heartbeatTicks;
  }

  /**
   * Whether a write to this member's log is stalled. A leader in this state would accept writes that it cannot persist
   * (hashicorp/raft#503).
   */
  get isDiskStalled(): boolean {
    return this.diskStalledTicks >= this.options.diskStallTicks;
  }

  /**
   * Whether this member may campaign: it is a voter in its own configuration and knows of no newer committed one.
   * Otherwise it could win with the votes of members that no longer count (etcd-io/etcd#7625).
   */
  get isPromotable(): boolean {
    return (
      this.isVoter &&
      this.hasReapplied &&
      !this.isDiskStalled &&
      !this.isStateStalled &&
      !this.log.isInstallingSnapshot &&
      this.log.lastCommittedConfiguration <= Math.max(this.configuredThrough, this.withheld?.index ?? 0)
    );
  }

  /** Picks a new random timeout each time, so that split votes do not repeat (thesis section 3.4). */
  restartElectionTimer(): void {
    const { electionTicks, random } = this.options;
    this.electionElapsed = 0;
    this.electionTimeout = electionTicks + Math.floor(random() * electionTicks);
  }

  announceRole(): void {
    this.outbox.events.push({ kind: 'RoleChanged', role: this.state.role, term: this.term, leader: this.leader });
  }
}

function assertValidOptions(options: RaftOptions): void {
  const positive = [
    'id',
    'electionTicks',
    'heartbeatTicks',
    'maxEntriesBytesPerMessage',
    'maxInflightMessages',
    'maxInflightBytes',
    'maxUncommittedBytes',
    'diskStallTicks',
    'maxUnappliedBytes',
    'maxCommittedBytesPerOutput',
  ] as const;
  for (const name of positive) invariant(options[name] > 0, `option ${name} is ${options[name]}, must be above 0`);
  invariant(
    options.electionTicks > options.heartbeatTicks,
    `electionTicks ${options.electionTicks} must be above heartbeatTicks ${options.heartbeatTicks}`,
  );
}
