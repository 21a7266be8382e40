/**
 * Pure functions that map a time of day to a log position. Entries carry leader time, which pauses while there is no
 * leader, and each `NoteTime` entry pairs it with the leader's wall clock. Entries are dated by their leader's next
 * note, or by its last note if none follows.
 */
import type { CommittedEntry } from '../../node/store/types.ts';

/** The wall clock at one moment of leader time. */
export type Note = { readonly timeMs: number; readonly wallMs: number };

/** The position after all entries through `index`, and after any further entries with a leader time before `timeMs`. */
export type Position = { readonly index: number; readonly timeMs: number };

export type PositionsAtTime = {
  /** Several if the clock was set back and passed the time more than once. */
  readonly positions: readonly Position[];
  /** Whether the log has an entry at or after this time. */
  readonly isReached: boolean;
};

/** Consecutive entries that are dated by the same note. */
type Run = { readonly after: number; readonly through: number; readonly firstMs: number; readonly lastMs: number };

/** Smaller steps backward are ordinary clock skew between leaders. */
const SMALLEST_STEP_MS = 1000;

/**
 * @param entries the log after a state that precedes the time
 * @param before the last note in that state
 * @param through once the time is found, the search for a second occurrence ends after this index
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
  try {
    for await (const [run, note] of dated(entries, before)) {
      const shownAt = (timeMs: number): number => note.wallMs + timeMs - note.timeMs;
      if (shownAt(run.firstMs) < wallMs && shownMs - shownAt(run.firstMs) > SMALLEST_STEP_MS) isReached = false;
      if (!isReached && shownAt(run.lastMs) >= wallMs) {
        positions.push({ index: run.after, timeMs: note.timeMs + wallMs - note.wallMs });
        isReached = true;
      }
      shownMs = Math.max(shownMs, shownAt(run.lastMs));
      last = run.through;
      if (isReached && last >= through) break;
    }
  } catch (error) {
    // Corruption after the requested time must not prevent the restore.
    if (!isReached) throw error;
  }
  return { positions: isReached ? positions : [...positions, { index: last, timeMs: 0 }], isReached };
}

/** Whether the entry comes after the position. */
export function isAfter({ index, proposal }: CommittedEntry, position: Position): boolean {
  return index > position.index && proposal !== null && proposal.timeMs >= position.timeMs;
}

/** Omits the last entries if the log has no note at all, as in format 3 and earlier. */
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
