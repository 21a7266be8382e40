/**
 * Collects the members' hashes of all keys at a revision, their compaction checksums and their revisions. The leader
 * compares them with each other, and backup verification compares a backup with the quorum's hash.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { REST_PER_WORK, type Scheduler } from '../../admission/scheduler.ts';
import type { MemberId, Position } from '../../raft/types.ts';
import type { CompactionChecksum } from '../../store/history/index.ts';
import type { Calls } from '../peers/calls.ts';
import type { CallBody, CallName, CallResult, HashRequest } from '../peers/member-calls.ts';
import type { Peers } from '../peers/peers.ts';
import type { ReadPath } from '../reads/read-path.ts';
import type { AppliedState } from '../state/applied-state.ts';
import { agreedHash } from './quorum-hash.ts';

export type StateHashesDependencies = {
  readonly self: MemberId;
  readonly state: AppliedState;
  readonly reads: ReadPath;
  readonly calls: Calls;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly electionTimeoutMs: number;
};

/** The timeout is long because reading a large store takes minutes. */
const HASH_TIMEOUT_MS = 1_800_000;
/** A member that lags by more than this is compared once it has caught up. */
const REVISION_TIMEOUT_MS = 3000;

export class NotConnected extends RequestError {
  constructor(member: MemberId) {
    super('not_ready', `member ${member} is not connected`);
  }
}

export class StateHashes {
  readonly #deps: StateHashesDependencies;

  constructor(dependencies: StateHashesDependencies) {
    this.#deps = dependencies;
  }

  of(member: MemberId, request: HashRequest): Promise<string> {
    return this.#ask(member, 'hash', request, HASH_TIMEOUT_MS * (request.isThrottled ? 1 + REST_PER_WORK : 1));
  }

  checksumOf(member: MemberId, revision: number): Promise<CompactionChecksum | null> {
    return this.#ask(member, 'compactionChecksum', { revision }, HASH_TIMEOUT_MS);
  }

  revisionOf(member: MemberId, position: Position): Promise<number | null> {
    return this.#ask(member, 'revisionAfter', position, REVISION_TIMEOUT_MS);
  }

  /** A member that misses this report only scrubs early if it becomes the leader, so failures are ignored. */
  reportScrub(member: MemberId): void {
    this.#ask(member, 'scrubFinished', null, this.#deps.electionTimeoutMs).catch(() => {});
  }

  async #ask<N extends CallName>(
    member: MemberId,
    name: N,
    body: CallBody<N>,
    timeoutMs: number,
  ): Promise<CallResult<N>> {
    const { self, calls, peers, clock } = this.#deps;
    if (member === self) return calls.respond(self, name, body);
    // The network would drop the call, and the caller would wait for the whole timeout.
    if (peers.connectedMs(member) === null) throw new NotConnected(member);
    return calls.ask(member, name, body, clock.nowMs() + timeoutMs);
  }

  /**
   * Resolves as soon as a quorum of voters has reported the same hash.
   *
   * @throws RequestError `corrupt` if no quorum agrees, or the error of a member that could not report its hash
   */
  async ofQuorum(revision: number): Promise<string> {
    const voters = this.#deps.state.membership?.voters ?? [];
    const hashes = new Map<MemberId, string>();
    const asked = voters.map(async (member) => {
      hashes.set(member, await this.of(member, { revision }));
      const agreed = agreedHash(hashes, voters);
      if (agreed === null)
        throw new RequestError('corrupt', `no quorum of members has identical keys at revision ${revision}`);
      return agreed;
    });
    try {
      return await Promise.any(asked);
    } catch (error) {
      const reasons = (error as AggregateError).errors as readonly unknown[];
      throw reasons.find((reason) => !(reason instanceof RequestError && reason.code === 'corrupt')) ?? reasons[0];
    }
  }

  /** This member's own hash. */
  async own({ revision, isThrottled }: HashRequest): Promise<string> {
    const { state, scheduler } = this.#deps;
    await this.#catchUp();
    return (await state.hash(revision, isThrottled ? scheduler.throttle() : undefined)).hash;
  }

  async ownChecksum(revision: number): Promise<CompactionChecksum | null> {
    const { state } = this.#deps;
    await this.#catchUp();
    if (state.servingStore().compactedRevision < revision)
      throw new RequestError('future_revision', `the compaction at revision ${revision} failed on this member`);
    await state.erased();
    return state.servingStore().compaction.checksumAt(revision);
  }

  /** The caller has applied the requested revision, but this member may not have yet. */
  async #catchUp(): Promise<void> {
    await this.#deps.reads.barrier({ timeoutMs: this.#deps.electionTimeoutMs });
  }
}
