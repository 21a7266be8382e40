/**
 * The leader's comparison of what members hold. After each compaction it asks all of them for the hash of all keys at
 * the compacted revision, at which every member can still read, however far each has come. Members that differ are
 * marked, by an entry.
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
  /** The hash of all keys as that member has them at the revision. Rejects when it cannot tell, or not in time. */
  readonly hashOf: (member: MemberId, revision: number) => Promise<string>;
  readonly propose: (command: Command) => Promise<unknown>;
};

/**
 * A hash reads the whole store, so after each comparison comes a rest of this many times what it took, however often
 * the history is compacted.
 */
const REST_PER_WORK = 10;
/**
 * When a member could not answer, the same revision is compared again after this time, unless there is a later one by
 * then.
 */
const RETRY_AFTER_MS = 60_000;

export class CorruptionCheck {
  readonly #with: CorruptionCheckDependencies;
  /**
   * The compacted revision that all members were last compared at. What was compacted before this leadership is not
   * compared.
   */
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
    // A rejection means that the mark was not taken, or that its fate is unknown: the next comparison makes it again.
    this.#compare(revision).then(done, () => done(false));
  }

  /** Compares all members at a revision. False when some member's hash is missing. */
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
