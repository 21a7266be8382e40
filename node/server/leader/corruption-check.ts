/**
 * The leader's corruption check. After each compaction, the leader asks all members for the hash of all keys at the
 * compacted revision. Compaction keeps that revision, so every member can still read it. The leader then proposes an
 * entry that marks the differing members as corrupt.
 */
import type { MemberId } from '../../raft/types.ts';
import { COMMANDS } from '../../store/commands.ts';
import { isUnclaimed } from '../../store/execute/membership.ts';
import type { Store } from '../../store/store.ts';
import type { Command, Membership } from '../../store/types.ts';
import type { Clock } from '../clock.ts';
import type { Observer } from '../observer.ts';
import { divergedMembers } from './diverged-members.ts';

export type CorruptionCheckDependencies = {
  readonly store: Pick<Store, 'compactedRevision' | 'format' | 'corrupt'>;
  readonly clock: Clock;
  readonly observer: Observer;
  /** The newest membership that is durable and in use. */
  readonly membership: () => Membership;
  /** The hash of a member's keys at the revision. Rejects if the member fails or times out. */
  readonly hashOf: (member: MemberId, revision: number) => Promise<string>;
  readonly propose: (command: Command) => Promise<unknown>;
};

/**
 * Hashing reads the whole store. To limit that load, the next check waits for this multiple of the last check's
 * duration.
 */
const REST_PER_WORK = 10;
/** If a member did not respond, the check is repeated after this time, at the latest compacted revision. */
const RETRY_AFTER_MS = 60_000;

export class CorruptionCheck {
  readonly #with: CorruptionCheckDependencies;
  /** The compacted revision of the last complete check. Compactions from before this leadership are not checked. */
  #comparedAt: number;
  #isComparing = false;
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(dependencies: CorruptionCheckDependencies) {
    this.#with = dependencies;
    this.#comparedAt = dependencies.store.compactedRevision;
  }

  tick(): void {
    const { store, clock, membership } = this.#with;
    const revision = store.compactedRevision;
    if (this.#isComparing || revision <= this.#comparedAt || clock.nowMs() < this.#notBeforeMs) return;
    if (store.format < COMMANDS.MarkCorrupt.since || store.corrupt.length > 0 || membership().leaving !== null) return;
    this.#isComparing = true;
    const startedMs = clock.nowMs();
    const done = (isComplete: boolean): void => {
      this.#isComparing = false;
      if (isComplete) this.#comparedAt = revision;
      const nowMs = clock.nowMs();
      this.#notBeforeMs = nowMs + Math.max(REST_PER_WORK * (nowMs - startedMs), isComplete ? 0 : RETRY_AFTER_MS);
    };
    // A rejection means that marking the members failed or has an unknown outcome. The next check proposes the mark
    // again.
    this.#compare(revision).then(done, () => done(false));
  }

  /** Compares all members at a revision. Returns false if a member's hash is missing. */
  async #compare(revision: number): Promise<boolean> {
    const { observer, membership, hashOf, propose } = this.#with;
    const ids = membership().members.flatMap((member) => (isUnclaimed(member) ? [] : [member.id]));
    if (ids.length < 2) return true;
    const hashes = new Map<MemberId, string>();
    const ask = async (id: MemberId): Promise<void> => {
      try {
        hashes.set(id, await hashOf(id, revision));
      } catch (error) {
        observer.log('info', 'hash_not_told', { member: id, revision, error: String(error) });
      }
    };
    await Promise.all(ids.map(ask));
    const { voters } = membership();
    const members = divergedMembers(hashes, voters);
    if (members.length > 0) {
      observer.log('error', 'members_differ', { revision, members, hashes: Object.fromEntries(hashes) });
      await propose({ kind: 'MarkCorrupt', members, isCorrupt: true });
    }
    return hashes.size === ids.length;
  }
}
