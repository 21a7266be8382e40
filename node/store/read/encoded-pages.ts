/**
 * Encodes the items of a result page by page. As JavaScript objects, a million items would fill the heap, and encoding
 * them at once would block the event loop.
 */

import type { Chunk } from '../../admission/chunk.ts';
import type { Pacer } from '../../admission/pacer.ts';
import type { Bytes } from '../../admission/spliced-bytes.ts';
import { itemBytes } from '../commands/result-bytes.ts';
import type { EncodedPage, HeldPage, ItemList, RangeResult, Sized } from '../commands/types.ts';
import type { KeyValue } from '../keys/types.ts';

const PAGE_ITEMS = 500;
const PAGE_BYTES = 256 << 10;

export type EncodeItems = (items: readonly KeyValue[], list: ItemList) => Bytes;

/** The client's side of a read. The member's own reads have none of the fields. */
export type ReadContext = {
  readonly request?: Pacer | undefined;
  readonly encode?: EncodeItems | undefined;
  /** The pages of a larger range result are deferred (deferred-pages.ts). Default: unlimited. */
  readonly maxHeldBytes?: number | undefined;
};

/** Splits items into pages that take about a millisecond to encode. */
export function* pagesOf<T>(items: readonly T[], bytesOf: (item: T) => number): Generator<T[]> {
  for (let from = 0, to = 0; from < items.length; from = to) {
    const end = Math.min(items.length, from + PAGE_ITEMS);
    for (let bytes = 0; to < end && bytes < PAGE_BYTES; to += 1) bytes += bytesOf(items[to]!);
    yield items.slice(from, to);
  }
}

export function encodePage(items: readonly KeyValue[], list: ItemList, encode: EncodeItems): HeldPage {
  return {
    bytes: encode(items, list),
    itemCount: items.length,
    payloadBytes: items.reduce((bytes, item) => bytes + itemBytes(item), 0),
    // The key may be a view that would keep its whole row in memory.
    lastKey: Buffer.from(items.at(-1)!.key),
  };
}

export function totalBytes(pages: readonly Sized[]): number {
  return pages.reduce((bytes, { length }) => bytes + length, 0);
}

export function chunksOf(pages: readonly EncodedPage[]): Chunk[] {
  return pages.map(({ bytes }) => bytes);
}

/** Describes the items of a result, whether or not they are encoded. */
export function extentOf({ items, encoded }: RangeResult): { itemCount: number; lastKey: Buffer | undefined } {
  if (encoded === undefined) return { itemCount: items.length, lastKey: items.at(-1)?.key };
  return { itemCount: encoded.reduce((count, page) => count + page.itemCount, 0), lastKey: encoded.at(-1)?.lastKey };
}
