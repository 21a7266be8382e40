/**
 * A point-in-time view of the key counts. The keyspace is divided into blocks of consecutive keys, each with a count. A
 * large range consists mostly of whole blocks, so only the keys in the two blocks at its ends must be counted
 * individually.
 */
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import { isEmpty, isOpenEnded } from '../keys/key-range.ts';
import { partitionPoint } from '../keys/partition-point.ts';
import type { Keys } from '../keys/types.ts';

/**
 * Limits the length of block boundaries, because a key can be as large as a request. Keys with a longer common prefix
 * stay in one block.
 */
export const MAX_TEXT_BYTES = 1024;

/** The keys from `from` up to the start of the next block. */
export type KeyBlock = {
  /** The block's lower bound as a latin1 string, which need not be an existing key. It is empty for the first block. */
  readonly from: string;
  readonly count: number;
  /** An inclusive upper bound on the block's keys, or null if unknown. */
  readonly last: string | null;
};

export class BlockCounts {
  readonly blocks: readonly KeyBlock[];

  /** @param blocks the blocks in key order, at least one */
  constructor(blocks: readonly KeyBlock[]) {
    this.blocks = blocks;
  }

  /**
   * @param keys the range to count, which must not be a single key
   * @returns the number of keys in the range's whole blocks, and the parts of the range that remain to be counted
   */
  within(keys: Keys): { readonly count: number; readonly parts: readonly Keys[] } {
    if (isEmpty(keys)) return { count: 0, parts: [] };
    const { blocks } = this;
    const { start, end } = wholeBlocks(blocks, keys);
    if (start > end) return { count: 0, parts: [keys] };
    const parts: Keys[] = [];
    const first = startOf(blocks[start]);
    if (first === null || !first.equals(keys.key)) parts.push({ key: keys.key, rangeEnd: first ?? keys.rangeEnd });
    const last = startOf(blocks[end]);
    if (last !== null && !last.equals(keys.rangeEnd!)) parts.push({ key: last, rangeEnd: keys.rangeEnd });
    let count = 0;
    for (let n = start; n < end; n += 1) count += blocks[n]!.count;
    return { count, parts };
  }

  /** Keeps only the whole blocks inside a range. The result is valid for subranges of that range. */
  wholeBlocksIn(keys: Keys): BlockCounts {
    const { start, end } = wholeBlocks(this.blocks, keys);
    // The extra block marks the end of the last whole block.
    return new BlockCounts([{ from: '', count: 0, last: null }, ...this.blocks.slice(start, end + 1)]);
  }

  /** An upper bound on the number of keys in a range. Partially covered blocks are counted in full. */
  most(keys: Keys): number {
    const { blocks } = this;
    const { start, end } = wholeBlocks(blocks, keys);
    let count = 0;
    for (let n = Math.max(0, Math.min(start, end) - 1); n <= end && n < blocks.length; n += 1)
      count += blocks[n]!.count;
    return count;
  }
}

/**
 * The blocks that lie entirely inside a range, at indexes [start, end). If `start` exceeds `end`, the range lies inside
 * a single block.
 */
export function wholeBlocks(
  blocks: readonly Pick<KeyBlock, 'from'>[],
  keys: Keys,
): { readonly start: number; readonly end: number } {
  const start = firstBlockFrom(blocks, keys.key.toString('latin1'));
  return { start, end: isOpenEnded(keys) ? blocks.length : blockAt(blocks, keys.rangeEnd!.toString('latin1')) };
}

/** The index of the block that contains the key. */
export function blockAt(blocks: readonly Pick<KeyBlock, 'from'>[], keyText: string): number {
  return Math.max(0, partitionPoint(blocks, ({ from }) => from <= keyText) - 1);
}

/** The index of the first block that starts at or after `text`, or the number of blocks if there is none. */
export function firstBlockFrom(blocks: readonly Pick<KeyBlock, 'from'>[], text: string): number {
  const at = blockAt(blocks, text);
  return blocks[at]!.from < text ? at + 1 : at;
}

function startOf(block: KeyBlock | undefined): Buffer | null {
  return block === undefined ? null : Buffer.from(block.from, 'latin1');
}

/** Encodes each block with its count plus one, or with 0 if the block was removed. */
export function encodeBlocks(blocks: ReadonlyMap<string, number | null>): Buffer {
  const writer = new ByteWriter(32 + 32 * blocks.size);
  writer.varint(blocks.size);
  for (const [from, count] of blocks) {
    writer.bytes(Buffer.from(from, 'latin1'));
    writer.varint(count === null ? 0 : count + 1);
  }
  return writer.finish();
}

export function readBlocks(row: Buffer, counts: Map<string, number>): void {
  const reader = new ByteReader(row);
  for (let left = reader.varint(); left > 0; left -= 1) {
    const from = reader.bytes().toString('latin1');
    const count = reader.varint();
    if (count === 0) counts.delete(from);
    else counts.set(from, count - 1);
  }
}
