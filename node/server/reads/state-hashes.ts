/**
 * Collects the members' hashes of all keys at a revision. The leader compares them with each other, and backup
 * verification compares a backup with the quorum's hash.
 */
import type { MemberId } from '../../raft/types.ts';
import type { Clock } from '../clock.ts';
import type { Calls } from '../peers/calls.ts';
import { RequestError } from '../request-error.ts';
import type { AppliedState } from '../state/applied-state.ts';
import { agreedHash } from './quorum-hash.ts';
import type { ReadPath } from './read-path.ts';

export type StateHashesDependencies = {
  readonly self: MemberId;
  readonly state: AppliedState;
  readonly reads: ReadPath;
  readonly calls: Calls;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
};

/** The timeout is long because reading a large store takes minutes. */
const HASH_TIMEOUT_MS = 1_800_000;

export class StateHashes {
  readonly #with: StateHashesDependencies;

  constructor(dependencies: StateHashesDependencies) {
    this.#with = dependencies;
  }

  async of(member: MemberId, revision: number): Promise<string> {
    const { self, calls, clock } = this.#with;
    if (member === self) return this.own(revision);
    return calls.ask(member, 'hash', { revision }, clock.nowMs() + HASH_TIMEOUT_MS);
  }

  /**
   * Resolves as soon as a quorum of voters has reported the same hash.
   *
   * @throws RequestError `corrupt` if no quorum agrees, or the error of a member that could not report its hash
   */
  async ofQuorum(revision: number): Promise<string> {
    const voters = this.#with.state.membership?.voters ?? [];
    const hashes = new Map<MemberId, string>();
    const asked = voters.map(async (member) => {
      hashes.set(member, await this.of(member, revision));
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
  async own(revision: number): Promise<string> {
    const { state, reads, electionTimeoutMs } = this.#with;
    // Another member has applied the requested revision, but this one may not have yet.
    await reads.barrier({ timeoutMs: electionTimeoutMs });
    return (await state.hash(revision)).hash;
  }
}
