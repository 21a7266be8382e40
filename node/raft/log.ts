/**
 * The in-memory replicated log: all entries that have not been truncated, and cursors for the entries that are
 * submitted to storage, durable, committed, being applied, and applied.
 *
 *   base.index <= applied <= applying <= committed <= lastIndex, and durable <= handedOut <= lastIndex
 *
 * An accepted snapshot immediately resets the log to its index. Nothing is applied until the snapshot is installed.
 */
import { entrySizeBytes, totalSizeBytes } from './entry-size.ts';
import { EntriesLost, invariant } from './invariant.ts';
import { LogEntries } from './log-entries.ts';
import {
  type AppendToken,
  type Entry,
  EntryKind,
  type HardState,
  type Position,
  type SnapshotMetadata,
} from './types.ts';

/** A batch that was submitted to storage and is not yet reported durable. */
type Write = {
  readonly token: AppendToken;
  readonly hardState: HardState | null;
  /**
   * The last index that this write makes durable. If conflicting entries are replaced during the write, this is lowered
   * so that their replacements do not count as durable (the ABA problem in etcd-io/raft).
   */
  through: number;
};

/** A batch of committed entries that was handed to the state machine and is not yet reported applied. */
type Apply = { readonly lastIndex: number; readonly sizeBytes: number };

export class Log {
  #base: Position;
  /** The entries after `#base`. */
  #entries: LogEntries;
  #handedOut: number;
  #durable: number;
  #committed: number;
  #lastCommittedConfiguration: number;
  #applying: number;
  #applied: number;
  #snapshot: SnapshotMetadata | null = null;
  #isSnapshotHandedOut = false;
  #writes: Write[] = [];
  #sequence = 0;
  #applies: Apply[] = [];
  #applyingBytes = 0;
  /** Size of the committed entries that have not yet been handed to the state machine. */
  #waitingBytes = 0;
  readonly #maxApplyingBytes: number;

  constructor(base: Position, entries: readonly Entry[], committed: number, applied: number, maxApplyingBytes: number) {
    this.#base = base;
    this.#entries = new LogEntries(base.index);
    this.#maxApplyingBytes = maxApplyingBytes;
    this.append(entries);
    const last = this.lastIndex;
    invariant(
      committed >= base.index && committed <= last,
      `commit index ${committed} is outside the log (${base.index}, ${last}]`,
    );
    invariant(applied >= base.index, `applied index ${applied} is before the log's base ${base.index}`);
    invariant(applied <= committed, `applied index ${applied} is above commit index ${committed}`);
    this.#handedOut = last;
    this.#durable = last;
    this.#committed = committed;
    this.#lastCommittedConfiguration = this.#lastConfiguration(base.index, committed);
    this.#applying = applied;
    this.#applied = applied;
    this.#waitingBytes = this.sizeBytes(applied, committed);
    this.#entries.pack(applied);
  }

  get base(): Position {
    return this.#base;
  }
  get firstIndex(): number {
    return this.#base.index + 1;
  }
  get lastIndex(): number {
    return this.#entries.lastIndex;
  }
  get lastTerm(): number {
    return this.termAt(this.lastIndex) as number;
  }
  get durableIndex(): number {
    return this.#durable;
  }
  get committed(): number {
    return this.#committed;
  }
  /** Index of the last committed Configuration entry that the log holds or once held; 0 if none. */
  get lastCommittedConfiguration(): number {
    return this.#lastCommittedConfiguration;
  }
  /** Index of the last entry handed to the state machine. */
  get applying(): number {
    return this.#applying;
  }
  get applied(): number {
    return this.#applied;
  }
  /** Size of all entries that are committed and not reported applied. */
  get unappliedBytes(): number {
    return this.#waitingBytes + this.#applyingBytes;
  }
  get isInstallingSnapshot(): boolean {
    return this.#snapshot !== null;
  }
  get hasWritesInFlight(): boolean {
    return this.#writes.length > 0;
  }
  /** Whether any entries or a snapshot have yet to be submitted to storage. */
  get hasUnwritten(): boolean {
    return this.#handedOut < this.lastIndex || (this.#snapshot !== null && !this.#isSnapshotHandedOut);
  }

  /** The term of the entry at `index`; undefined if it was truncated or does not exist yet. */
  termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.#entries.termAt(index);
  }

  matches(index: number, term: number): boolean {
    return this.termAt(index) === term;
  }

  entryAt(index: number): Entry {
    const entry = this.#entries.at(index);
    invariant(
      entry !== undefined,
      () => `there is no entry ${index} in the log (${this.#base.index}, ${this.lastIndex}]`,
    );
    return entry as Entry;
  }

  /**
   * Whether a log with this last entry is at least as up-to-date as this one: compares term, then index (section
   * 3.6.1).
   */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    const ownTerm = this.lastTerm;
    return lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= this.lastIndex);
  }

  /** Appends entries. The first must directly follow the last entry in the log. */
  append(entries: readonly Entry[]): void {
    let index = this.lastIndex;
    let term = this.lastTerm;
    for (const entry of entries) {
      index++;
      invariant(entry.index === index, () => `expected entry ${index}, got entry ${entry.index}`);
      invariant(entry.term >= term, () => `term decreases from ${term} to ${entry.term} at entry ${index}`);
      term = entry.term;
      this.#entries.push(entry);
    }
  }

  /**
   * Merges a leader's entries into the log (figure 3.1, AppendEntries 3 and 4). Matching entries are kept, so a delayed
   * message cannot remove entries that a later message added. Only a conflict truncates the tail.
   */
  overwrite(entries: readonly Entry[]): void {
    let known = 0;
    while (known < entries.length) {
      const entry = entries[known] as Entry;
      if (!this.matches(entry.index, entry.term)) break;
      known++;
    }
    if (known === entries.length) return;
    const conflict = (entries[known] as Entry).index;
    invariant(
      conflict > this.#committed,
      () => `entry ${conflict} conflicts with the log at or below commit index ${this.#committed}`,
    );
    if (conflict <= this.lastIndex) this.#truncateFrom(conflict);
    this.append(known === 0 ? entries : entries.slice(known));
  }

  /**
   * Returns as many entries from `index` to `through` as fit in `maxBytes`, but at least one. Unapplied entries are
   * shared, not copied.
   */
  slice(index: number, maxBytes: number, through: number = this.lastIndex): readonly Entry[] {
    invariant(index > this.#base.index, () => `entry ${index} has been truncated (base ${this.#base.index})`);
    return this.#entries.slice(index, maxBytes, through);
  }

  /** The size of the entries in (after, through]. */
  sizeBytes(after: number, through: number): number {
    let bytes = 0;
    for (let at = after + 1; at <= through; at++) bytes += entrySizeBytes(this.#entries.at(at) as Entry);
    return bytes;
  }

  /**
   * Finds where this log may match another log, given one position in that log: the highest index <= `index` whose term
   * is <= `term`. This skips a whole divergent tail on either side, so at most one probe per term is needed (paper
   * section 5.3). Returns term 0 if the position is outside the log.
   */
  conflictHint(index: number, term: number): Position {
    for (let at = index; at > 0; at--) {
      const ownTerm = this.termAt(at);
      if (ownTerm === undefined) return { index: at, term: 0 };
      if (ownTerm <= term) return { index: at, term: ownTerm };
    }
    return { index: 0, term: 0 };
  }

  /** Index of the last Configuration entry, 0 when the log holds none. */
  lastConfiguration(): number {
    return this.#lastConfiguration(this.#base.index, this.lastIndex);
  }

  commitTo(index: number): void {
    if (index <= this.#committed) return;
    if (index > this.lastIndex) {
      throw new EntriesLost(
        `commit index ${index} is beyond the last entry ${this.lastIndex}: acknowledged entries were lost on this member`,
      );
    }
    const configuration = this.#lastConfiguration(this.#committed, index);
    if (configuration !== 0) this.#lastCommittedConfiguration = configuration;
    this.#waitingBytes += this.sizeBytes(this.#committed, index);
    this.#committed = index;
  }

  /** Resets the log to the snapshot. Entries that conflict with it must not survive (hashicorp/raft#697). */
  restore(snapshot: SnapshotMetadata): void {
    invariant(
      snapshot.index > this.#committed,
      () => `snapshot index ${snapshot.index} is not above commit index ${this.#committed}`,
    );
    // The snapshot replaces everything after the committed prefix, so in-flight writes must not mark anything beyond
    // that prefix durable.
    this.#forgetWritesAbove(this.#committed);
    this.#base = { index: snapshot.index, term: snapshot.term };
    this.#entries = new LogEntries(snapshot.index);
    this.#handedOut = snapshot.index;
    this.#committed = snapshot.index;
    this.#waitingBytes = 0;
    this.#snapshot = snapshot;
    this.#isSnapshotHandedOut = false;
  }

  /** Starts the next batch, with everything that has not yet been submitted to storage. */
  startWrite(hardState: HardState | null): {
    readonly entries: readonly Entry[];
    readonly snapshot: SnapshotMetadata | null;
    readonly token: AppendToken;
  } {
    const entries = this.slice(this.#handedOut + 1, Number.POSITIVE_INFINITY);
    const snapshot = this.#isSnapshotHandedOut ? null : this.#snapshot;
    const token: AppendToken = {
      lastIndex: this.lastIndex,
      lastTerm: this.lastTerm,
      snapshotIndex: snapshot?.index ?? 0,
      sequence: ++this.#sequence,
    };
    this.#writes.push({ token, hardState, through: token.lastIndex });
    this.#handedOut = token.lastIndex;
    if (snapshot !== null) this.#isSnapshotHandedOut = true;
    return { entries, snapshot, token };
  }

  /** Marks this batch and all earlier ones as durable. Returns the latest hard state among them. */
  finishWrite(token: AppendToken): HardState | null {
    invariant(token.sequence <= this.#sequence, () => `batch ${token.sequence} was never issued`);
    let hardState: HardState | null = null;
    while (this.#writes.length > 0) {
      const write = this.#writes[0] as Write;
      if (write.token.sequence > token.sequence) break;
      this.#writes.shift();
      this.#becomeDurable(write);
      hardState = write.hardState ?? hardState;
    }
    return hardState;
  }

  /**
   * Returns the next committed entries to apply. Only durable entries qualify: after a crash, a store that is ahead of
   * its log would be indistinguishable from one that lost its log. At most `maxApplyingBytes` are outstanding until
   * `appliedTo` frees capacity.
   */
  takeCommitted(): readonly Entry[] {
    const through = Math.min(this.#committed, this.#durable);
    if (this.#snapshot !== null || this.#applying >= through) return [];
    const entries = this.slice(this.#applying + 1, this.#maxApplyingBytes - this.#applyingBytes, through);
    const sizeBytes = totalSizeBytes(entries);
    if (this.#applyingBytes > 0 && this.#applyingBytes + sizeBytes > this.#maxApplyingBytes) return [];
    this.#applying += entries.length;
    this.#waitingBytes -= sizeBytes;
    this.#applyingBytes += sizeBytes;
    this.#applies.push({ lastIndex: this.#applying, sizeBytes });
    return entries;
  }

  /**
   * Records that all entries through `index` are applied. Ignores late reports from before a snapshot was installed.
   */
  appliedTo(index: number): void {
    invariant(
      index <= this.#applying,
      () => `applied index ${index} is above ${this.#applying}, the last index issued for applying`,
    );
    while (this.#applies.length > 0 && (this.#applies[0] as Apply).lastIndex <= index) {
      this.#applyingBytes -= (this.#applies.shift() as Apply).sizeBytes;
    }
    this.#applied = Math.max(this.#applied, index);
    this.#entries.pack(index);
  }

  /** Drops the entries through `index`. */
  compact(index: number): void {
    invariant(index <= this.#applied, () => `truncation index ${index} is above applied index ${this.#applied}`);
    if (index <= this.#base.index) return;
    const term = this.termAt(index) as number;
    this.#entries.dropThrough(index);
    this.#base = { index, term };
  }

  #lastConfiguration(after: number, through: number): number {
    for (let index = through; index > after; index--) {
      if (this.#entries.kindAt(index) === EntryKind.Configuration) return index;
    }
    return 0;
  }

  #truncateFrom(index: number): void {
    this.#entries.truncateFrom(index);
    this.#handedOut = Math.min(this.#handedOut, index - 1);
    this.#forgetWritesAbove(index - 1);
  }

  #forgetWritesAbove(index: number): void {
    this.#durable = Math.min(this.#durable, index);
    for (const write of this.#writes) write.through = Math.min(write.through, index);
  }

  #becomeDurable(write: Write): void {
    const { token, through } = write;
    // The entry reported durable must be the one that was submitted with this token.
    if (through === token.lastIndex && through >= this.#base.index) {
      invariant(
        this.matches(through, token.lastTerm),
        () => `durable entry ${through} does not have term ${token.lastTerm}`,
      );
    }
    this.#durable = Math.max(this.#durable, through);
    if (token.snapshotIndex === 0) return;
    if (this.#snapshot?.index === token.snapshotIndex) {
      this.#snapshot = null;
      this.#isSnapshotHandedOut = false;
    }
    this.#applying = Math.max(this.#applying, token.snapshotIndex);
    this.#applied = Math.max(this.#applied, token.snapshotIndex);
    this.#applies = [];
    this.#applyingBytes = 0;
  }
}
