/**
 * A follower's reads that wait for a read index from the leader. All reads of one Raft loop iteration share one
 * request.
 */

/** A response is valid however late it arrives. Requests expire only to free the memory of those that were lost. */
const KEPT_ELECTION_TIMEOUTS = 10;

type Request = { readonly readId: number; readonly requestIds: readonly number[]; ticks: number };

export class ForwardedReads {
  #waiting: number[] = [];
  /** Sent requests, oldest first. */
  #sent: Map<number, Request> = new Map();

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  add(requestId: number): void {
    this.#waiting.push(requestId);
  }

  /** Groups all waiting reads into one request with this ID. */
  send(readId: number): void {
    this.#sent.set(readId, { readId, requestIds: this.#waiting, ticks: 0 });
    this.#waiting = [];
  }

  /** Removes and returns the reads of this request; undefined if the request is no longer pending. */
  respond(readId: number): readonly number[] | undefined {
    const request = this.#sent.get(readId);
    this.#sent.delete(readId);
    return request?.requestIds;
  }

  /** Removes and returns the reads that have timed out. */
  expire(electionTicks: number): readonly number[] {
    const expired: number[] = [];
    for (const request of this.#sent.values()) {
      request.ticks++;
      if (request.ticks < KEPT_ELECTION_TIMEOUTS * electionTicks) continue;
      this.#sent.delete(request.readId);
      expired.push(...request.requestIds);
    }
    return expired;
  }

  /** Removes and returns all reads. Called when the leader is lost. */
  drop(): readonly number[] {
    const dropped = [...this.#sent.values()].flatMap((request) => request.requestIds);
    dropped.push(...this.#waiting);
    this.#sent.clear();
    this.#waiting = [];
    return dropped;
  }
}
