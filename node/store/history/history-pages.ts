/** Reads history in pages of bounded size, for background work that visits every event. */
import type { EngineReader, Row } from '../engine/engine.ts';
import { historyKey, positionOfHistory } from '../engine/layout/row-keys.ts';
import type { Position } from '../engine/layout/row-values.ts';

const PAGE_BYTES = 4 << 20;

export class HistoryPages {
  /**
   * The expected number of events per page. The engine fetches dozens of rows at once and drops those that exceed the
   * page's byte limit, so requesting too many rows would read each large value many times.
   */
  #pageRows = Number.POSITIVE_INFINITY;

  /**
   * Reads events from a position through `lastRevision`. `next` is where to continue, or null if no events were found.
   */
  async read(
    reader: EngineReader,
    from: Position,
    lastRevision: number,
    maxRows: number,
    hasSmallValues: boolean,
  ): Promise<{ readonly rows: readonly Row[]; readonly next: Position | null }> {
    const range = { from: historyKey(from.revision, from.sub), to: historyKey(lastRevision + 1, 0) };
    const limit = Math.min(maxRows, this.#pageRows);
    const rows = await reader.scan(range, { limit, maxBytes: PAGE_BYTES, hasSmallValues });
    this.#pageRows = rowsInPage(rows);
    const last = rows.at(-1);
    if (last === undefined) return { rows, next: null };
    const { revision, sub } = positionOfHistory(last.key);
    return { rows, next: { revision, sub: sub + 1 } };
  }
}

/** The number of similarly sized rows that fill a page. */
function rowsInPage(rows: readonly Row[]): number {
  let bytes = 0;
  for (const { key, value } of rows) bytes += key.length + value.length;
  return bytes === 0 ? Number.POSITIVE_INFINITY : Math.ceil((rows.length * PAGE_BYTES) / bytes);
}
