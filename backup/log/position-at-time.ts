/**
 * Pure functions that map a wall-clock time to a log position.
 *
 * Log entries do not carry the wall-clock time. They carry the "leader time", from a clock that pauses while there is
 * no leader. A "note" is a `NoteTime` entry, which pairs a leader time with the leader's wall-clock time. An entry's
 * wall-clock time is derived from the next note in the same term, or else from the previous note.
 */
import type { CommittedEntry } from '../../node/store/types.ts';
import { CLOCK_SKEW_MS } from '../catalog/choose.ts';

/** A leader time and the corresponding wall-clock time. */
export type Note = { readonly timeMs: number; readonly wallMs: number };

/**
 * A position in the log: just before the first entry that has an index above `index` and a leader time of at least
 * `timeMs`.
 */
export type Position = { readonly index: number; readonly timeMs: number };

export type PositionsAtTime = {
  /** There are several positions if the clock was set back, so that the requested time may have occurred twice. */
  readonly positions: readonly Position[];
  /** Whether the log has an entry at or after the requested time. */
  readonly isReached: boolean;
};

/** Consecutive entries whose wall-clock times are derived from the same note. */
type Run = { readonly after: number; readonly through: number; readonly firstMs: number; readonly lastMs: number };

/**
 * The smallest backward step that counts as setting the clock back. Smaller steps are ordinary clock skew between
 * leaders.
 */
const SMALLEST_STEP_MS = 1000;
const DAY_MS = 86_400_000;

/**
 * Finds the log positions that correspond to `wallMs`.
 * @param entries the entries that follow a backup taken before `wallMs`
 * @param before the last note in that backup
 * @param through the log index up to which the search continues after a match, in case `wallMs` occurred again
 */
export async function findPositions(
  entries: AsyncIterable<readonly CommittedEntry[]>,
  wallMs: number,
  before: Note | null,
  through: number,
): Promise<PositionsAtTime> {
  const positions: Position[] = [];
  let isReached = false;
  let last = 0;
  let shownMs = Number.NEGATIVE_INFINITY;
  let previous = before;
  try {
    for await (const [run, note] of dated(entries, before)) {
      shownMs = Math.max(shownMs, shownAt(previous ?? note, run.firstMs));
      if (isSetBack(shownMs, shownAt(note, run.firstMs), wallMs)) {
        if (positions.length === 0) positions.push({ index: run.after, timeMs: 0 });
        isReached = false;
      }
      if (!isReached && shownAt(note, run.lastMs) >= wallMs) {
        positions.push({ index: run.after, timeMs: note.timeMs + wallMs - note.wallMs });
        isReached = true;
      }
      shownMs = Math.max(shownMs, shownAt(note, run.lastMs));
      previous = note;
      last = run.through;
      if (isReached && last >= through) break;
    }
  } catch (error) {
    // Corruption after the requested time must not prevent the restore.
    if (!isReached) throw error;
  }
  return { positions: isReached ? positions : [...positions, { index: last, timeMs: 0 }], isReached };
}

/** Whether a backup's notes show that it can contain writes from after `wallMs`, because the clock was set back. */
export async function mayHavePassed(notes: AsyncIterable<Note>, wallMs: number): Promise<boolean> {
  let shownMs = Number.NEGATIVE_INFINITY;
  let previous: Note | null = null;
  for await (const note of notes) {
    // Ignore a clock that was far ahead. Without compaction, its notes would disqualify all later backups.
    if (previous !== null && previous.wallMs < wallMs + DAY_MS)
      shownMs = Math.max(shownMs, shownAt(previous, note.timeMs));
    previous = note;
  }
  return previous !== null && isSetBack(shownMs, previous.wallMs, wallMs);
}

/**
 * Whether a clock that went from `fromMs` to `toMs` may show `wallMs` twice. A large step counts even if `fromMs` is
 * earlier, because the time may have passed while the cluster was idle or down.
 */
function isSetBack(fromMs: number, toMs: number, wallMs: number): boolean {
  return toMs < wallMs && fromMs - toMs > (fromMs < wallMs ? CLOCK_SKEW_MS : SMALLEST_STEP_MS);
}

/** The wall-clock time at a leader time, by the clock that wrote the note. */
export function shownAt(note: Note, timeMs: number): number {
  return note.wallMs + timeMs - note.timeMs;
}

/** Whether the entry comes after the position. */
export function isAfter({ index, proposal }: CommittedEntry, position: Position): boolean {
  return index > position.index && proposal !== null && proposal.timeMs >= position.timeMs;
}

/**
 * Groups entries into runs, each with its note. Yields nothing if there is no note at all, as in data format 3 and
 * earlier.
 */
async function* dated(
  entries: AsyncIterable<readonly CommittedEntry[]>,
  before: Note | null,
): AsyncGenerator<readonly [Run, Note], void> {
  let note = before;
  let run: Run | null = null;
  let runTerm = 0;
  for await (const some of entries) {
    for (const { index, term, proposal } of some) {
      if (proposal === null) continue;
      const { timeMs, command } = proposal;
      if (run !== null && note !== null && term !== runTerm) {
        yield [run, note];
        run = null;
      }
      const { after, firstMs }: Pick<Run, 'after' | 'firstMs'> = run ?? { after: index - 1, firstMs: timeMs };
      run = { after, firstMs, through: index, lastMs: timeMs };
      runTerm = term;
      if (command.kind !== 'NoteTime') continue;
      // Account for the time between reading the clock and appending the entry.
      note = { timeMs, wallMs: command.wallMs + Math.max(0, timeMs - command.timeMs) };
      yield [run, note];
      run = null;
    }
  }
  if (run !== null && note !== null) yield [run, note];
}
