import { type BlockCounts, blockAt } from '../block-counts.ts';

/**
 * Counts how many keys a delete removes from each block of consecutive keys (key-blocks.ts), without holding the keys
 * in memory.
 */
export class RemovalCounts {
  readonly parts: { readonly from: string; readonly to: string | null; count: number }[] = [];
  readonly #counts: BlockCounts;

  constructor(counts: BlockCounts) {
    this.#counts = counts;
  }

  /** @param keyTexts existing keys as latin1 strings, sorted */
  add(keyTexts: Iterable<string>): void {
    const { blocks } = this.#counts;
    let part = this.parts.at(-1);
    for (const keyText of keyTexts) {
      if (part === undefined || keyText < part.from || (part.to !== null && keyText >= part.to)) {
        const at = blockAt(blocks, keyText);
        part = { from: blocks[at]!.from, to: blocks[at + 1]?.from ?? null, count: 0 };
        this.parts.push(part);
      }
      part.count += 1;
    }
  }
}
