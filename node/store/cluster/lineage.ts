/**
 * Decides whether one state continues another. A cluster whose volumes are rolled back or cloned keeps its ID, and
 * reuses terms, indexes and revisions. It cannot reuse a process, because a rollback requires a restart. A process
 * therefore belongs to one history, and a state that has a later write of a process also has all of its earlier writes.
 *
 * Every proposal carries the random ID of its process (`origin`), so each member derives its lineage from the log.
 */
import { hash } from 'node:crypto';
import type { CommittedEntry } from '../commands/types.ts';

/** Identifies a position, and with it the whole history up to that position. */
export type Mark<Writer = number> = { readonly index: number; readonly writer: Writer };

/** A version vector of the history that led to a state. */
export type Lineage<Writer = number> = {
  /** The position of the state. */
  readonly index: number;
  /** `marks` includes the writers of all positions after this one. */
  readonly completeAfter: number;
  /** The last position of each writer, in ascending order. */
  readonly marks: readonly Mark<Writer>[];
};

/** After `Unknown`, only a comparison of the data can decide. */
export type Continuity = 'Continues' | 'Forked' | 'Unknown';

/** The fields of a log entry that determine its mark. */
export type MarkedEntry = Pick<CommittedEntry, 'index' | 'term' | 'isConfiguration'> & {
  readonly proposal: { readonly origin: number } | null;
};

/** Each election and each restart adds up to one mark. The encoded lineage must fit into an HTTP header. */
const MAX_MARKS = 128;

/** Whether a state continues the history that led to `index`. `writer` is null if it was not recorded. */
export function continuity<Writer>(lineage: Lineage<Writer>, index: number, writer: Writer | null): Continuity {
  if (lineage.index < index) return 'Forked';
  if (writer === null) return 'Unknown';
  if (lineage.marks.some((mark) => mark.writer === writer && mark.index >= index)) return 'Continues';
  return index > lineage.completeAfter ? 'Forked' : 'Unknown';
}

/** The lineage of a state that was written by a release that records none. */
export function unknownLineage(index: number): Lineage {
  return { index, completeAfter: index, marks: [] };
}

/** The writer of the state's last entry; null if it is unknown. */
export function lastWriter({ index, marks }: Lineage): number | null {
  const last = marks.at(-1);
  return last?.index === index ? last.writer : null;
}

/** Raft's own entries have no origin, and can be equal in two histories. Their writer depends on the previous entry's. */
export function writerOf(
  { index, term, isConfiguration, proposal }: MarkedEntry,
  previous: number | null,
): number | null {
  if (proposal !== null) return proposal.origin;
  if (previous === null) return null;
  return hash('sha256', `${previous} ${index} ${term} ${isConfiguration}`, 'buffer').readUIntBE(0, 6);
}

/** Maintains the lineage of a state while entries are applied. */
export class LineageRecorder {
  readonly #lastIndexes: Map<number, number>;
  #index: number;
  #completeAfter: number;
  #writer: number | null;

  constructor(lineage: Lineage) {
    this.#lastIndexes = new Map(lineage.marks.map(({ writer, index }) => [writer, index]));
    this.#index = lineage.index;
    this.#completeAfter = lineage.completeAfter;
    this.#writer = lastWriter(lineage);
  }

  get lineage(): Lineage {
    const marks = [...this.#lastIndexes].map(([writer, index]) => ({ index, writer }));
    return { index: this.#index, completeAfter: this.#completeAfter, marks: marks.sort((a, b) => a.index - b.index) };
  }

  applied({ entries }: { readonly entries: readonly MarkedEntry[] }): void {
    for (const entry of entries) this.add(entry);
  }

  add(entry: MarkedEntry): void {
    this.#index = entry.index;
    this.#writer = writerOf(entry, this.#writer);
    if (this.#writer === null) this.#completeAfter = entry.index;
    else this.#lastIndexes.set(this.#writer, entry.index);
    if (this.#lastIndexes.size <= MAX_MARKS) return;
    const oldest = this.lineage.marks[0]!;
    this.#lastIndexes.delete(oldest.writer);
    this.#completeAfter = Math.max(this.#completeAfter, oldest.index);
  }
}
