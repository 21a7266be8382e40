/** When and how a member moves its clients (client-mover.ts). node/server/health/policy.ts has the policies. */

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
  /**
   * What happens to the calls that wait for a lock or an election:
   * - `Continue`: the move spares them, because the member can still grant them or delete their queue entries.
   * - `Fail`: they fail at once. Their entries stay, because the member cannot delete them.
   */
  readonly waitingCalls: 'Continue' | 'Fail';
};

export type Move = { readonly cause: string; readonly policy: MovePolicy };
