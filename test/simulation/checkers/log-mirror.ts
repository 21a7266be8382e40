/**
 * The expected content of one member's on-disk log: every resolved `append` must be durable. The mirror outlives the
 * process, so it can be compared with the log that the next process finds.
 */
import { createHash } from 'node:crypto';
import type { DurableConfiguration, LogBatch, LogPosition, RestoredLog } from '../../../node/data-directory/types.ts';
import type { Entry, HardState } from '../../../node/raft/types.ts';
import { redactEntry } from '../../../node/store/engine/backup-redaction.ts';
import type { Membership } from '../../../node/store/types.ts';

/** An entry's position and digest. `entry` is kept for entries that the oracle has yet to read. */
export type MirroredEntry = {
  readonly index: number;
  readonly term: number;
  readonly digest: string;
  /** The digest of the entry as an archiver must receive it, without the signing key. */
  readonly archivedDigest: string;
  readonly entry: Entry;
};

/** A possible state of the log. A crash must leave either the last durable state or the next one. */
export type LogState = {
  readonly hardState: HardState;
  readonly configuration: DurableConfiguration | null;
  readonly base: LogPosition;
  readonly entries: readonly MirroredEntry[];
};

/** The log position and membership of a received snapshot. */
export type ReceivedState = { readonly base: LogPosition; readonly membership: Membership };

/** The survivor's log after quorum loss, from which the new cluster starts. */
export type InheritedLog = { readonly baseIndex: number; readonly entries: readonly MirroredEntry[] };

export const EMPTY_LOG: LogState = {
  hardState: { term: 0, vote: 0, commit: 0 },
  configuration: null,
  base: { index: 0, term: 0 },
  entries: [],
};

export class LogMirror {
  /** The durable state. */
  state: LogState = EMPTY_LOG;
  /** The state after the in-flight write completes; null if no write is in flight. */
  next: LogState | null = null;
  /** Whether a snapshot is replacing the log and the rows, which is not atomic. */
  isInstalling = false;

  get lastIndex(): number {
    return this.state.base.index + this.state.entries.length;
  }

  termAt(index: number): number | undefined {
    return termAt(this.state, index);
  }

  entryAt(index: number): MirroredEntry | undefined {
    return this.state.entries[index - this.state.base.index - 1];
  }

  appending(batch: LogBatch): readonly MirroredEntry[] {
    const added = batch.entries.map(mirrored);
    this.next = {
      hardState: batch.hardState ?? this.state.hardState,
      configuration: batch.configuration ?? this.state.configuration,
      base: this.state.base,
      entries: added.length === 0 ? this.state.entries : [...this.#before(added[0]!.index), ...added],
    };
    return added;
  }

  truncating(base: LogPosition): void {
    // Old entries may remain in their segment, so truncation only reduces what the log must contain.
    const entries = this.state.entries.filter((entry) => entry.index > base.index);
    this.next = { ...this.state, base, entries };
  }

  installing({ base, membership }: ReceivedState, hardState: HardState): void {
    this.isInstalling = true;
    this.next = { hardState, configuration: { membership, commit: base.index }, base, entries: [] };
  }

  /**
   * Records that a new cluster is about to inherit the log and the rows.
   *
   * @param tail the member's unapplied entries; earlier entries come from the log
   */
  takingOver(tail: readonly Entry[]): InheritedLog {
    this.isInstalling = true;
    const added = tail.map(mirrored);
    const kept = added.length === 0 ? this.state.entries : this.#before(added[0]!.index);
    return { baseIndex: this.state.base.index, entries: [...kept, ...added] };
  }

  done(): void {
    this.state = this.next ?? this.state;
    this.next = null;
    this.isInstalling = false;
  }

  /**
   * Compares the mirror with the log that a new process found, then adopts that log. Returns the violation, or null.
   */
  reopened(found: RestoredLog): string | null {
    const actual: LogState = { ...found, entries: found.entries.map(mirrored) };
    // A bootstrap record creates the initial log without a log write.
    const violation = this.state === EMPTY_LOG ? null : missing(this.state, actual);
    const isNext = this.next !== null && missing(this.next, actual) === null;
    this.state = actual;
    this.next = null;
    this.isInstalling = false;
    return isNext ? null : violation;
  }

  #before(index: number): readonly MirroredEntry[] {
    return this.state.entries.slice(0, Math.max(0, index - this.state.base.index - 1));
  }
}

/** Describes what `actual` lacks of `promised`; null if nothing. */
function missing(promised: LogState, actual: LogState): string | null {
  const { term, vote, commit } = promised.hardState;
  const found = actual.hardState;
  if (found.term < term) return `term ${term} was durable, but found ${found.term}`;
  if (found.term === term && vote !== 0 && found.vote !== vote)
    return `the vote for ${vote} in term ${term} was durable, but found ${found.vote}`;
  if (found.commit < commit) return `commit ${commit} was durable, but found ${found.commit}`;
  const configIndex = promised.configuration?.membership.configIndex ?? 0;
  if ((actual.configuration?.membership.configIndex ?? 0) < configIndex)
    return `the configuration of index ${configIndex} was durable and is gone`;
  if (actual.base.index > promised.base.index + promised.entries.length)
    return `the log was truncated at ${actual.base.index}, beyond its last entry`;
  for (const entry of promised.entries) {
    if (entry.index <= actual.base.index) continue;
    const same = actual.entries[entry.index - actual.base.index - 1];
    if (same === undefined) return `entry ${entry.index} of term ${entry.term} was durable and is gone`;
    if (same.digest !== entry.digest)
      return `entry ${entry.index} was durable in term ${entry.term}, but found term ${same.term}`;
  }
  const last = promised.base.index + promised.entries.length;
  const actualLast = actual.base.index + actual.entries.length;
  return actualLast > last ? `the log ends at ${actualLast}, only ${last} was ever written` : null;
}

export function termAt(state: LogState, index: number): number | undefined {
  if (index === state.base.index) return state.base.term;
  return state.entries[index - state.base.index - 1]?.term;
}

export function mirrored(entry: Entry): MirroredEntry {
  // Copy the data. The driver writes timestamps in place before it appends, never afterward.
  const data = Buffer.from(entry.data);
  const digestOf = (content: Uint8Array): string =>
    createHash('sha1').update(`${entry.term}:${entry.kind}:`).update(content).digest('base64');
  const digest = digestOf(data);
  const archivedDigest = data.includes('"tokenKey"') ? digestOf(redactEntry(data)) : digest;
  return { index: entry.index, term: entry.term, digest, archivedDigest, entry: { ...entry, data } };
}
