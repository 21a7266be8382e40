/**
 * Scans many short ranges in few round trips and in bounded memory. The size of a range is unknown until it is read, so
 * the scans run in waves. Each range starts with a share of a wave, and one that fills its share continues with more.
 */

/** The first items of a range, in key order. */
export type Listing<Item> = { readonly items: readonly Item[]; readonly isComplete: boolean };

export type Scan<Item> = {
  /** The scan is abandoned at this many items. */
  readonly maxItems: number;
  /** The most memory that reading one item takes. */
  readonly itemBytes: number;
  /** Reads about `limit` items. An incomplete page must not be empty. */
  page(after: Item | undefined, limit: number): Promise<Listing<Item>>;
};

export type ScanBudget<Item> = {
  /** No wave starts once the scans have returned this many items. */
  readonly maxItems: number;
  readonly bytesOf: (item: Item) => number;
  /** See `EngineReader.retain`. */
  readonly retain?: ((bytes: number) => void) | undefined;
};

const MAX_HELD_BYTES = 16 << 20;
const WAVE = { scans: 128, bytes: 8 << 20 };
/** The engine returns the largest first page in one fetch. */
const FIRST_PAGE_ITEMS = { min: 8, max: 255 };
const MAX_PAGE_ITEMS = 1000;
const PAGE_GROWTH_FACTOR = 3;
/** Assumed while a member does not know its longest key. A wave then reads as many rows as one page of a list. */
const UNKNOWN_ROW_BYTES = 8 << 10;
/** The objects of a row, and an inline value. */
const ROW_OVERHEAD_BYTES = 768;

type Cursor<Item> = { readonly scan: Scan<Item>; readonly items: Item[]; isComplete: boolean };

/** @param mostKeyBytes infinite if it is unknown */
export function rowBytesFor(mostKeyBytes: number): number {
  return Number.isFinite(mostKeyBytes) ? ROW_OVERHEAD_BYTES + mostKeyBytes : UNKNOWN_ROW_BYTES;
}

/** Whether the budget was spent before the scan's turn. */
export function isUnread({ items, isComplete }: Listing<unknown>): boolean {
  return items.length === 0 && !isComplete;
}

/** Returns a listing for each scan. Earlier scans have priority. */
export async function scanConcurrently<Item>(
  scans: readonly Scan<Item>[],
  { maxItems, bytesOf, retain }: ScanBudget<Item>,
): Promise<Listing<Item>[]> {
  const cursors = scans.map((scan): Cursor<Item> => ({ scan, items: [], isComplete: false }));
  const held = { items: 0, bytes: 0 };
  const advance = async ([cursor, limit]: [Cursor<Item>, number]): Promise<void> => {
    const { items, isComplete } = await cursor.scan.page(cursor.items.at(-1), limit);
    const bytes = items.reduce((sum, item) => sum + bytesOf(item), 0);
    cursor.items.push(...items);
    cursor.isComplete = isComplete;
    held.items += items.length;
    held.bytes += bytes;
    retain?.(bytes);
  };
  for (let open = cursors; open.length > 0 && held.items < maxItems && held.bytes < MAX_HELD_BYTES;) {
    // A wave takes half of the budget, so that the next one can complete the first ranges.
    await Promise.all(nextWave(open, maxItems / 2).map(advance));
    open = open.filter(({ scan, items, isComplete }) => !isComplete && items.length < scan.maxItems);
  }
  return cursors.map(({ items, isComplete }) => ({ items, isComplete }));
}

function nextWave<Item>(open: readonly Cursor<Item>[], maxItems: number): [cursor: Cursor<Item>, limit: number][] {
  const candidates = open.slice(0, WAVE.scans);
  const wave: [Cursor<Item>, number][] = [];
  const left = { items: maxItems, bytes: WAVE.bytes };
  for (const cursor of candidates) {
    const { scan, items } = cursor;
    const share = Math.floor(Math.min(maxItems, WAVE.bytes / scan.itemBytes) / candidates.length);
    const wanted = Math.max(
      FIRST_PAGE_ITEMS.min,
      Math.min(share, FIRST_PAGE_ITEMS.max),
      PAGE_GROWTH_FACTOR * items.length,
    );
    const limit = Math.min(wanted, MAX_PAGE_ITEMS, scan.maxItems - items.length);
    left.items -= limit;
    left.bytes -= limit * scan.itemBytes;
    if (wave.length > 0 && (left.items < 0 || left.bytes < 0)) break;
    wave.push([cursor, limit]);
  }
  return wave;
}
