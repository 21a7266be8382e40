/**
 * Sums load by subject in fixed memory, with the Space-Saving algorithm (Metwally et al., 2005). A full table drops its
 * lighter half. New subjects start at the highest dropped rank, so a heavy subject is kept even if it appears late.
 */

export type Work = { rowsScanned: number; requestBytes: number; responseBytes: number };
export type Load = Work & { requests: number };

type Entry<Subject> = Load & { readonly subject: Subject; readonly initialRank: number; rank: number };

const CAPACITY = 512;

/** A rough cost for ranking, in which one request, one row and one KiB count the same. */
export function costOf({ rowsScanned, requestBytes, responseBytes }: Work): number {
  return rowsScanned + (requestBytes + responseBytes) / 1024;
}

export class LoadTable<Subject> {
  readonly #entries = new Map<Subject, Entry<Subject>>();
  #droppedRank = 0;

  /** @param extraCost raises the subject's rank without counting as work */
  add(subject: Subject, requests: number, work: Work, extraCost = 0): void {
    const entry = this.#entries.get(subject) ?? this.#insert(subject);
    entry.requests += requests;
    entry.rowsScanned += work.rowsScanned;
    entry.requestBytes += work.requestBytes;
    entry.responseBytes += work.responseBytes;
    entry.rank += requests + costOf(work) + extraCost;
  }

  /** The totals of a subject that was dropped in between are too low. They are never too high. */
  heaviest(limit: number): (Load & { readonly subject: Subject })[] {
    return [...this.#entries.values()]
      .sort((a, b) => b.rank - b.initialRank - (a.rank - a.initialRank))
      .slice(0, limit);
  }

  #insert(subject: Subject): Entry<Subject> {
    if (this.#entries.size >= CAPACITY) this.#dropLighterHalf();
    const rank = this.#droppedRank;
    const entry = { subject, initialRank: rank, rank, requests: 0, rowsScanned: 0, requestBytes: 0, responseBytes: 0 };
    this.#entries.set(subject, entry);
    return entry;
  }

  #dropLighterHalf(): void {
    // A typed array sorts several times faster than the entries would.
    const ranks = new Float64Array(CAPACITY);
    let count = 0;
    for (const { rank } of this.#entries.values()) ranks[count++] = rank;
    this.#droppedRank = ranks.sort()[CAPACITY / 2]!;
    for (const { subject, rank } of this.#entries.values()) {
      if (rank <= this.#droppedRank) this.#entries.delete(subject);
    }
  }
}
