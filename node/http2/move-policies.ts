/** When and how a member moves its clients (client-mover.ts), for each cause. */

export type MoveCause =
  | 'Draining'
  | 'Removed'
  | 'LeaderUnreachable'
  | 'NoProgress'
  | 'StorageStalled'
  | 'Corrupt'
  | 'NoLeader'
  | 'Parked';

export type MovePolicy = {
  /** The time between turning unready and the first GOAWAY. */
  readonly delayMs: number;
  /**
   * Whether the member cannot know that other members serve. Without a quorum, a Service has no endpoints, so a moved
   * client would lose even its serializable reads.
   */
  readonly needsQuorumReport: boolean;
  /** Some clients never resume a watch. Their watches stay open on a member that may recover. */
  readonly endsAllWatches: boolean;
  /** Whether the member can still grant the locks that calls wait for. */
  readonly keepsWaitingCalls?: boolean;
};

/** How long a load balancer usually takes to drop an unready member. */
const UNREADY_MS = 2000;

export const MOVE_POLICIES: Readonly<Record<MoveCause, MovePolicy>> = {
  Draining: { delayMs: UNREADY_MS, needsQuorumReport: false, endsAllWatches: true, keepsWaitingCalls: true },
  // Every call fails here, so a client has nothing to lose.
  Removed: { delayMs: 0, needsQuorumReport: false, endsAllWatches: true },
  // These four know a leader, which would have stepped down without a quorum.
  LeaderUnreachable: { delayMs: UNREADY_MS, needsQuorumReport: false, endsAllWatches: false },
  NoProgress: { delayMs: UNREADY_MS, needsQuorumReport: false, endsAllWatches: false },
  StorageStalled: { delayMs: UNREADY_MS, needsQuorumReport: false, endsAllWatches: false },
  Corrupt: { delayMs: UNREADY_MS, needsQuorumReport: false, endsAllWatches: false },
  NoLeader: { delayMs: UNREADY_MS, needsQuorumReport: true, endsAllWatches: false },
  Parked: { delayMs: UNREADY_MS, needsQuorumReport: true, endsAllWatches: false },
};
