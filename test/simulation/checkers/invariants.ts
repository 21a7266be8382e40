/**
 * Checks Raft's invariants (thesis figure 3.2) and Quorate's additional ones after every step. It observes only the
 * messages, disk writes and status of members.
 */
import { inspect, isDeepStrictEqual } from 'node:util';
import type { Configuration, HardState, RaftStatus } from '../../../node/raft/types.ts';
import type { CommittedEntry, Result } from '../../../node/store/types.ts';
import type { PeerFrame } from '../../../node/transport/types.ts';
import type { World } from '../world.ts';
import { type LogMirror, type MirroredEntry, termAt } from './log-mirror.ts';

type Committed = Pick<MirroredEntry, 'term' | 'digest' | 'archivedDigest'>;

export class Invariants {
  readonly #world: World;
  /**
   * The on-disk log of each member ID. The log of a lost disk is kept: its acknowledgments were valid when sent, and
   * the fault budget ensures that enough other copies remain.
   */
  readonly #logs = new Map<number, LogMirror>();
  readonly #incarnations = new Map<number, string>();
  readonly #leaders = new Map<number, number>();
  readonly #votes = new Map<string, number>();
  /**
   * All entries by (index, term). The pair determines the entry and its predecessor, and by induction the whole log
   * prefix.
   */
  readonly #entries = new Map<string, { readonly digest: string; readonly previousTerm: number | undefined }>();
  readonly #committed = new Map<number, Committed>();
  #lastCommitted: number;
  readonly #lastStatus = new Map<number, { readonly life: number; readonly status: RaftStatus }>();
  readonly #stateAt = new Map<number, string>();
  readonly #resultAt = new Map<number, Result | null>();
  readonly #applied = new Map<number, number>();
  /** Called once for each committed entry, in order. */
  onCommitted: (entry: MirroredEntry) => void = () => {};

  /** @param firstIndex the log index of the cluster's initial state */
  constructor(world: World, firstIndex: number) {
    this.#world = world;
    this.#lastCommitted = firstIndex;
  }

  get lastCommitted(): number {
    return this.#lastCommitted;
  }

  /**
   * Records the log of the first incarnation with this ID. Members must not trust any other incarnation that claims the
   * ID.
   */
  hasLog(member: number, incarnation: string, log: LogMirror): void {
    const known = this.#incarnations.get(member);
    if (known !== undefined && known !== incarnation) return;
    this.#incarnations.set(member, incarnation);
    this.#logs.set(member, log);
  }

  /** Checks log matching (thesis section 3.5). */
  appending(log: LogMirror, entries: readonly MirroredEntry[]): void {
    let previousTerm =
      entries.length === 0
        ? undefined
        : (log.next ?? log.state) && termAt(log.next ?? log.state, entries[0]!.index - 1);
    for (const entry of entries) {
      const name = `${entry.index}:${entry.term}`;
      const known = this.#entries.get(name);
      if (known === undefined) this.#entries.set(name, { digest: entry.digest, previousTerm });
      else if (known.digest !== entry.digest)
        this.#fail(`log matching: two different entries ${entry.index} of term ${entry.term}`);
      else if (known.previousTerm !== previousTerm) {
        this.#fail(
          `log matching: entry ${entry.index} of term ${entry.term} follows term ${known.previousTerm} in one log, and term ${previousTerm} in another`,
        );
      }
      previousTerm = entry.term;
    }
  }

  /** Checks that a member sends nothing that a crash could invalidate (thesis section 3.8). */
  sending(from: number, to: number, frame: PeerFrame): void {
    if (frame.kind !== 'Raft') return;
    const log = this.#logs.get(from);
    if (log === undefined) return;
    const { hardState } = log.state;
    for (const message of frame.messages) {
      if (message.kind === 'VoteResponse' && message.granted && !message.isPreVote)
        this.#voted(from, to, message.term, hardState);
      else if (message.kind === 'VoteRequest' && !message.isPreVote) this.#voted(from, from, message.term, hardState);
      else if (message.kind === 'AppendResponse' && !message.rejected) {
        if (hardState.term < message.term)
          this.#fail(`member ${from} responds in term ${message.term}, but its durable term is ${hardState.term}`);
        // One write may contain both entries of an earlier term and a later leader's entries that replace them. The
        // acknowledgment of the earlier entries is sent after that write, and is as valid as a delayed message.
        if (hardState.term === message.term && message.index > log.lastIndex)
          this.#fail(
            `member ${from} acknowledges entry ${message.index}, but its durable log ends at ${log.lastIndex}`,
          );
      } else if (message.kind === 'AppendRequest' || message.kind === 'Heartbeat' || message.kind === 'TimeoutNow') {
        this.#leads(from, message.term);
      }
    }
  }

  /** Checks a member's status after each step of its process. `life` is the process number. */
  observed(member: number, life: number, status: RaftStatus): void {
    const last = this.#lastStatus.get(member);
    const previous = last?.life === life ? last.status : null;
    this.#lastStatus.set(member, { life, status });
    if (previous !== null) {
      if (status.term < previous.term)
        this.#fail(`member ${member} went back from term ${previous.term} to ${status.term}`);
      if (status.commit < previous.commit)
        this.#fail(`member ${member} went back from commit ${previous.commit} to ${status.commit}`);
      if (status.applied < previous.applied)
        this.#fail(`member ${member} went back from applied ${previous.applied} to ${status.applied}`);
    }
    if (status.role !== 'Leader') return;
    this.#leads(member, status.term);
    const hasLed = previous?.role === 'Leader' && previous.term === status.term;
    if (!hasLed) this.#checkCompleteness(member, status);
    else if (status.lastIndex < previous.lastIndex)
      this.#fail(`leader ${member} shortened its log from ${previous.lastIndex} to ${status.lastIndex}`);
    if (status.commit > (previous?.commit ?? 0) && hasLed) this.#checkQuorum(member, status, previous.configuration);
  }

  /**
   * Checks that an applied entry is durable on this member and matches the entry that all others apply at this index.
   */
  applied(member: number, index: number): void {
    const log = this.#logs.get(member);
    if (log === undefined) return;
    const before = this.#applied.get(member) ?? 0;
    if (before === index) return;
    this.#applied.set(member, index);
    const { base } = log.state;
    for (let at = Math.max(before, base.index) + 1; at <= index; at++) {
      const entry = log.entryAt(at);
      if (entry === undefined) this.#fail(`member ${member} applied ${at}, its durable log ends at ${log.lastIndex}`);
      else this.#commit(member, entry);
    }
  }

  /** Checks that an entry served to an archiver matches the entry that all members apply at this index. */
  read(name: string, { index, term, digest }: MirroredEntry): void {
    const committed = this.#committed.get(index);
    if (committed?.archivedDigest === digest) return;
    this.#fail(
      `${name} serves entry ${index} of term ${term} to an archiver, but the committed entry has term ${committed?.term}`,
    );
  }

  /** Checks after each batch that members at the same index have the same rows. */
  wrote(member: number, index: number, stateHash: string): void {
    if (!this.#logs.has(member)) return;
    const known = this.#stateAt.get(index);
    if (known === undefined) this.#stateAt.set(index, stateHash);
    else if (known !== stateHash)
      this.#fail(`member ${member} has a different state than the others at index ${index}`);
  }

  /**
   * Checks that an entry has the same result on every member. A successful result is null where the member reads it
   * later. Clients check those results against the model, and `wrote` compares the stored ones.
   */
  results(name: string, entries: readonly CommittedEntry[], results: readonly (Result | null)[]): void {
    for (const [at, { index, proposal }] of entries.entries()) {
      const result = results[at] ?? null;
      const known = this.#resultAt.get(index);
      if (known == null) this.#resultAt.set(index, result);
      if (known === undefined && result?.kind === 'Failed') this.#world.count(`entries rejected as ${result.code}`);
      if (known === undefined && proposal?.prescan !== undefined) this.#world.count('entries with a prescan');
      if (known === undefined || isSameResult(known, result)) continue;
      const [here, there] = [result, known].map((one) => inspect(one, { depth: 5, breakLength: Infinity }));
      this.#fail(`entry ${index} has a different result on ${name}: ${here} instead of ${there}`);
    }
  }

  /** Checks that a member votes at most once per term (thesis section 3.4). A candidate has voted for itself. */
  #voted(voter: number, candidate: number, term: number, durable: HardState): void {
    const name = `${voter}:${term}`;
    const before = this.#votes.get(name);
    if (before !== undefined && before !== candidate)
      this.#fail(`member ${voter} voted for ${before} and for ${candidate} in term ${term}`);
    this.#votes.set(name, candidate);
    if (durable.term < term || (durable.term === term && durable.vote !== candidate)) {
      this.#fail(
        `member ${voter} votes for ${candidate} in term ${term}, but its durable vote is for ${durable.vote} in term ${durable.term}`,
      );
    }
  }

  #leads(member: number, term: number): void {
    const known = this.#leaders.get(term);
    if (known === undefined) this.#leaders.set(term, member);
    else if (known !== member) this.#fail(`election safety: members ${known} and ${member} both lead term ${term}`);
  }

  /** Checks state machine safety (thesis section 3.6). */
  #commit(member: number, entry: MirroredEntry): void {
    const known = this.#committed.get(entry.index);
    if (known === undefined) {
      this.#committed.set(entry.index, {
        term: entry.term,
        digest: entry.digest,
        archivedDigest: entry.archivedDigest,
      });
      if (entry.index !== this.#lastCommitted + 1) {
        this.#fail(
          `member ${member} applied ${entry.index} first, but the previous committed entry is ${this.#lastCommitted}`,
        );
      }
      this.#lastCommitted = entry.index;
      this.onCommitted(entry);
    } else if (known.digest !== entry.digest) {
      this.#fail(
        `state machine safety: member ${member} applied a different entry ${entry.index} (term ${entry.term}) than the others (term ${known.term})`,
      );
    }
  }

  /**
   * Checks leader completeness (thesis section 3.6.3): the newest committed entry implies those before it, by log
   * matching.
   */
  #checkCompleteness(member: number, status: RaftStatus): void {
    const log = this.#logs.get(member);
    if (log === undefined || this.#lastCommitted <= log.state.base.index) return;
    const committed = this.#committed.get(this.#lastCommitted)!;
    const found = log.next ?? log.state;
    if (termAt(found, this.#lastCommitted) !== committed.term && status.term > committed.term) {
      this.#fail(
        `leader completeness: member ${member} leads term ${status.term} without entry ${this.#lastCommitted} of term ${committed.term}`,
      );
    }
  }

  /**
   * Checks that a leader commits directly only entries of its own term, and counts only voters that have them on disk
   * (thesis section 3.6.2). If one step both commits and changes the configuration, either order is accepted.
   */
  #checkQuorum(member: number, status: RaftStatus, before: Configuration): void {
    const { commit, configuration, term } = status;
    const holders = [...this.#logs].filter(([, log]) => log.termAt(commit) === term || log.state.base.index > commit);
    const ids = new Set(holders.map(([id]) => id));
    if (!isQuorum(ids, configuration) && !isQuorum(ids, before)) {
      this.#fail(
        `leader ${member} committed ${commit} in term ${term}, durable on ${[...ids]} of ${JSON.stringify(configuration)}`,
      );
    }
    const own = this.#logs.get(member)?.termAt(commit);
    if (own !== undefined && own !== term)
      this.#fail(`leader ${member} of term ${term} committed entry ${commit} of term ${own} directly`);
  }

  #fail(message: string): void {
    this.#world.fail(message);
  }
}

function isSameResult(one: Result | null, other: Result | null): boolean {
  return one === null || other === null ? (one ?? other)?.kind !== 'Failed' : isDeepStrictEqual(one, other);
}

/** Whether these members are a majority in each half of the (possibly joint) configuration. */
export function isQuorum(members: ReadonlySet<number>, { voters, leaving }: Configuration): boolean {
  return [voters, leaving ?? []].every(
    (half) => half.length === 0 || half.filter((voter) => members.has(voter)).length > half.length / 2,
  );
}
