/**
 * Caches the encoded items of repeated lists, so that their responses share one buffer. A read first selects its
 * versions, and gets a page only if that has exactly their positions in history. The cache therefore needs no
 * invalidation.
 *
 * A list's page is kept only from its first repetition on. Otherwise every list would reach V8's old generation.
 */

import { type Bytes, toBuffer } from '../../admission/spliced-bytes.ts';
import type { HeldPage, Range } from '../commands/types.ts';
import type { Version } from '../engine/layout/row-values.ts';
import { hashText } from './text-hash.ts';

/** The function that has encoded a list. The cache only compares it. */
type Encoder = (...args: never) => Bytes;

type List = {
  readonly encode: Encoder;
  readonly keysOnly: boolean;
  readonly revisions: readonly number[];
  readonly subs: readonly number[];
  /** Counts the page even if it is not kept, so that only a repetition that could have been a hit keeps one. */
  readonly sizeBytes: number;
  readonly page: HeldPage | null;
};

const POSITION_BYTES = 16;

export class EncodedLists {
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #lists = new Map<number, List>();
  #sizeBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get(range: Range, versions: readonly Version[], encode: Encoder): HeldPage | null {
    return this.#find(range, versions, encode)?.page ?? null;
  }

  /** Records a list after a miss. */
  set(range: Range, versions: readonly Version[], encode: Encoder, page: HeldPage): void {
    const isRepeated = this.#find(range, versions, encode) !== null;
    // Small buffers keep their whole slab of Node's pool in memory. One buffer is also cheaper to send than spliced bytes.
    const kept = isRepeated
      ? { ...page, bytes: toBuffer(page.bytes), lastKey: Buffer.alloc(page.lastKey.length, page.lastKey) }
      : null;
    const pageBytes = kept?.bytes.buffer.byteLength ?? page.bytes.length;
    const sizeBytes = pageBytes + page.lastKey.length + POSITION_BYTES * versions.length;
    if (sizeBytes > this.#maxBytes) return;
    const slot = slotOf(range);
    this.#delete(slot);
    this.#lists.set(slot, {
      encode,
      keysOnly: range.keysOnly,
      revisions: versions.map(({ modRevision }) => modRevision),
      subs: versions.map(({ sub }) => sub),
      sizeBytes,
      page: kept,
    });
    this.#sizeBytes += sizeBytes;
    while (this.#sizeBytes > this.#maxBytes) this.#delete(this.#lists.keys().next().value!);
  }

  #find(range: Range, versions: readonly Version[], encode: Encoder): List | null {
    const list = this.#lists.get(slotOf(range));
    if (list?.encode !== encode || list.keysOnly !== range.keysOnly || list.subs.length !== versions.length)
      return null;
    const isSame = versions.every(
      ({ modRevision, sub }, n) => modRevision === list.revisions[n] && sub === list.subs[n],
    );
    return isSame ? list : null;
  }

  #delete(slot: number): void {
    this.#sizeBytes -= this.#lists.get(slot)?.sizeBytes ?? 0;
    this.#lists.delete(slot);
  }
}

/** Lists with the same slot replace each other. */
function slotOf({ key, limit }: Range): number {
  return hashText(key.toString('latin1'), limit ?? 0);
}
