/**
 * The leader's view of a follower: how far its log matches, what to send next, and whether to pause.
 *
 * - Probe: the match point is unknown, so the leader sends one message at a time.
 * - Replicate: the logs match, so messages are pipelined and `next` runs ahead of the responses (thesis section
 *   10.2.2).
 * - Snapshot: the leader has truncated entries that the follower needs. Replication pauses until the follower has the
 *   snapshot.
 */
import { Inflights } from './inflights.ts';
import type { MemberId, PeerProgress, RaftOptions } from './types.ts';

/**
 * A heartbeat that notifies a follower of a committed configuration. A response to this heartbeat or a later one
 * confirms receipt.
 */
export type CommitNotice = { readonly counter: number; readonly commit: number };

export class Progress {
  readonly id: MemberId;
  isLearner: boolean;
  /** Index of the last entry that is durable on the follower and matches the leader's log. */
  match = 0;
  /** Index of the first entry that the next message will carry; always above `match`. */
  next: number;
  state: PeerProgress['state'] = 'Probe';
  /** Whether the follower has been active since the last CheckQuorum. */
  isRecentlyActive: boolean;
  /** Whether the follower was active in the previous CheckQuorum period. */
  #wasActive = false;
  /**
   * In Probe: whether a message is outstanding, which pauses sending. Its response ends the pause. If that response is
   * lost, the response to the next periodic heartbeat ends it.
   */
  isPaused = false;
  /**
   * Whether a periodic heartbeat is outstanding. Only a response to such a heartbeat may clear `isPaused` or set
   * `isNudgeDue`. Responses to the heartbeats that confirm reads do neither.
   */
  isHeartbeatOut = false;
  /** Whether to send an empty AppendRequest, even without new entries, to detect lost messages. */
  isNudgeDue = false;
  /** The highest commit index sent to the follower. */
  sentCommit = 0;
  /**
   * The index that client requests on the follower wait for. Once it commits, the follower is notified without delay.
   */
  awaitedCommit = 0;
  /** The commit index that the follower is known to have persisted. Tracked only for Configuration entries. */
  knownCommit = 0;
  notice: CommitNotice | null = null;
  /** The highest read counter that the follower has acknowledged in this term. */
  readCounter = 0;
  readonly inflights: Inflights;

  constructor(peer: Pick<PeerProgress, 'id' | 'isLearner' | 'isRecentlyActive' | 'next'>, options: RaftOptions) {
    this.id = peer.id;
    this.isLearner = peer.isLearner;
    this.isRecentlyActive = peer.isRecentlyActive;
    this.next = peer.next;
    this.inflights = new Inflights(options.maxInflightMessages, options.maxInflightBytes);
  }

  /** Starts a new CheckQuorum period, after the check has counted this follower. */
  beginPeriod(): void {
    this.#wasActive = this.isRecentlyActive;
    this.isRecentlyActive = false;
  }

  /**
   * Whether the follower counts as reachable for purposes other than CheckQuorum. Right after a check, no follower has
   * had time to respond, so activity in the previous period counts too.
   * @param isEarlyInPeriod whether less than a heartbeat round trip has passed since the last CheckQuorum
   */
  isPresent(isEarlyInPeriod: boolean): boolean {
    return this.isRecentlyActive || (isEarlyInPeriod && this.#wasActive);
  }

  /** Records that the follower has persisted all entries through `index`. Returns false if this was already known. */
  acknowledge(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.isPaused = false;
    return true;
  }

  /**
   * Records that the follower rejected the append that followed `refusedIndex`, and that its log may match at
   * `hintIndex`. Stale rejections are ignored, because responses can be reordered or duplicated.
   */
  refuse(refusedIndex: number, hintIndex: number): void {
    if (this.state === 'Snapshot') return;
    if (this.state === 'Replicate') {
      if (refusedIndex > this.match) this.becomeProbe();
      return;
    }
    if (this.next - 1 !== refusedIndex) return;
    this.next = Math.max(Math.min(refusedIndex, hintIndex + 1), this.match + 1);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.isPaused = false;
  }

  /** Makes the leader resend in its next output, because the last message or its response may have been lost. */
  suspectLoss(lastIndex: number): void {
    this.isPaused = false;
    this.isNudgeDue = this.match < lastIndex;
  }

  becomeProbe(): void {
    this.#enter('Probe', this.match + 1);
  }

  becomeReplicate(): void {
    this.#enter('Replicate', this.match + 1);
  }

  becomeSnapshot(): void {
    this.#enter('Snapshot', this.match + 1);
  }

  /**
   * Resumes after a snapshot by probing at the snapshot's index. `match` stays lower until the follower acknowledges.
   */
  becomeProbeAfter(index: number): void {
    this.#enter('Probe', Math.max(this.match, index) + 1);
    this.isPaused = true;
  }

  /** Whether sending the commit index would let the follower apply more of the entries that it has been sent. */
  isCommitDue(committed: number): boolean {
    return committed > this.sentCommit && this.sentCommit < this.next - 1;
  }

  /** Whether a request on the follower is waiting for a commit index that has not been sent yet. */
  get isCommitAwaited(): boolean {
    return this.awaitedCommit > this.sentCommit;
  }

  #enter(state: PeerProgress['state'], next: number): void {
    this.state = state;
    this.next = next;
    this.isPaused = false;
    this.isNudgeDue = false;
    this.sentCommit = Math.min(this.sentCommit, next - 1);
    this.inflights.reset();
  }
}
