/**
 * Caches the encoded items of recent lists, so that the responses to a repeated list share one buffer. A read first
 * selects its versions, and gets a page only if that has exactly their positions in history. The cache therefore needs no
 * invalidation.
 */

import { type Bytes, toBuffer } from '../../admission/spliced-bytes.ts';
import type { Version } from '../layout/row-values.ts';
import type { HeldPage, Range } from '../types.ts';
import { hashText } from './text-hash.ts';

/** The function that has encoded a list. The cache only compares it. */
type Encoder = (...args: never) => Bytes;

type List = {
  readonly encode: Encoder;
  readonly keysOnly: boolean;
  readonly revisions: readonly number[];
  readonly subs: readonly number[];
  page: HeldPage;
  hits: number;
};

const POSITION_BYTES = 16;
/** One buffer is cheaper to send than spliced bytes, but allocating it costs as much as several responses. */
const HITS_BEFORE_JOIN = 4;

export class EncodedLists {
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #lists = new Map<number, List>();
  #sizeBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get(range: Range, versions: readonly Version[], encode: Encoder): HeldPage | null {
    const list = this.#lists.get(slotOf(range));
    if (list?.encode !== encode || list.keysOnly !== range.keysOnly || list.page.itemCount !== versions.length)
      return null;
    const isSame = versions.every(
      ({ modRevision, sub }, n) => modRevision === list.revisions[n] && sub === list.subs[n],
    );
    if (!isSame) return null;
    if (++list.hits === HITS_BEFORE_JOIN) {
      this.#sizeBytes -= sizeOf(list.page);
      list.page = { ...list.page, bytes: toBuffer(list.page.bytes) };
      this.#charge(list.page);
    }
    return list.page;
  }

  set(range: Range, versions: readonly Version[], encode: Encoder, page: HeldPage): void {
    if (sizeOf(page) > this.#maxBytes) return;
    const slot = slotOf(range);
    this.#delete(slot);
    const revisions = versions.map(({ modRevision }) => modRevision);
    const lastKey = Buffer.alloc(page.lastKey.length, page.lastKey);
    const list = {
      encode,
      keysOnly: range.keysOnly,
      revisions,
      subs: versions.map(({ sub }) => sub),
      page: { ...page, lastKey },
      hits: 0,
    };
    this.#lists.set(slot, list);
    this.#charge(page);
  }

  #charge(page: HeldPage): void {
    this.#sizeBytes += sizeOf(page);
    while (this.#sizeBytes > this.#maxBytes) this.#delete(this.#lists.keys().next().value!);
  }

  #delete(slot: number): void {
    const list = this.#lists.get(slot);
    if (list !== undefined) this.#sizeBytes -= sizeOf(list.page);
    this.#lists.delete(slot);
  }
}

/** Lists with the same slot replace each other. */
function slotOf({ key, limit }: Range): number {
  return hashText(key.toString('latin1'), limit ?? 0);
}

/** A small buffer keeps its whole slab of Node's pool in memory, which is also why `set` copies the last key. */
function sizeOf({ bytes, lastKey, itemCount }: HeldPage): number {
  return (
    (Buffer.isBuffer(bytes) ? bytes.buffer.byteLength : bytes.retainedBytes) +
    lastKey.length +
    POSITION_BYTES * itemCount
  );
}
