/**
 * Encoded bytes that reference their large values. A list that copied them would allocate its whole size again, which
 * triggers full garbage collections. The values are copied only as the socket accepts them (http2/gathered-write.ts).
 */

/** A smaller value is cheaper to copy than to reference. */
const MIN_SPLICED_BYTES = 1024;

/** A view pins its whole buffer, but a response is charged only for its length. Sparse views are therefore copied. */
const MAX_PINNED_RATIO = 2;

export type Bytes = Buffer | SplicedBytes;

/** A value that is inserted at an offset of the other bytes. It must never change. */
export type Insertion = { readonly offset: number; readonly value: Buffer };

/** Immutable. `subarray` and `copy` work like those of a `Buffer`. */
export class SplicedBytes {
  readonly length: number;
  readonly #base: Buffer;
  readonly #insertions: readonly Insertion[];
  /** The bytes start with the part of `base` before this insertion, less `#skippedBytes`. */
  readonly #first: number;
  readonly #skippedBytes: number;

  /** @param insertions in the order of their offsets in `base` */
  static of(base: Buffer, insertions: readonly Insertion[]): Bytes {
    if (insertions.length === 0) return base;
    let length = base.length;
    let pinnedBytes = 0;
    let lastBuffer: ArrayBufferLike | null = null;
    for (const { value } of insertions) {
      const { buffer } = value;
      length += value.length;
      if (buffer !== lastBuffer) pinnedBytes += buffer.byteLength;
      lastBuffer = buffer;
    }
    const spliced = new SplicedBytes(base, insertions, 0, 0, length);
    return pinnedBytes <= MAX_PINNED_RATIO * length ? spliced : joinBytes([spliced]);
  }

  private constructor(
    base: Buffer,
    insertions: readonly Insertion[],
    first: number,
    skippedBytes: number,
    length: number,
  ) {
    this.#base = base;
    this.#insertions = insertions;
    this.#first = first;
    this.#skippedBytes = skippedBytes;
    this.length = length;
  }

  /** Leaves out the insertions before `from`, so that sending frame by frame visits each about twice. */
  subarray(from: number, to: number = this.length): SplicedBytes {
    let first = this.#first;
    let skippedBytes = this.#skippedBytes + from;
    for (; first < this.#insertions.length; first += 1) {
      const { offset, value } = this.#insertions[first]!;
      const bytes = offset - this.#offsetBefore(first) + value.length;
      if (skippedBytes < bytes) break;
      skippedBytes -= bytes;
    }
    return new SplicedBytes(this.#base, this.#insertions, first, skippedBytes, Math.min(to, this.length) - from);
  }

  /** Copies all bytes to `target`, which must have space for them. Returns their number. */
  copy(target: Buffer, targetStart: number): number {
    const targetEnd = targetStart + this.length;
    // The position in `target` of the next part, which is before `targetStart` while parts are skipped.
    let at = targetStart - this.#skippedBytes;
    const copyPart = (source: Buffer, from: number, to: number): void => {
      const start = Math.max(at, targetStart);
      const end = Math.min(at + to - from, targetEnd);
      // `set` avoids a call into the native code of Node.js.
      if (end - start === source.length) target.set(source, start);
      else if (start < end) source.copy(target, start, from + start - at, from + end - at);
      at += to - from;
    };
    for (let n = this.#first; at < targetEnd; n += 1) {
      const insertion = this.#insertions[n];
      copyPart(this.#base, this.#offsetBefore(n), insertion?.offset ?? this.#base.length);
      if (insertion !== undefined) copyPart(insertion.value, 0, insertion.value.length);
    }
    return this.length;
  }

  #offsetBefore(n: number): number {
    return n === 0 ? 0 : this.#insertions[n - 1]!.offset;
  }
}

export function isWorthSplicing(value: Uint8Array): value is Buffer {
  return value.length >= MIN_SPLICED_BYTES && Buffer.isBuffer(value);
}

/** Copies the bytes only if they are spliced. */
export function toBuffer(bytes: Bytes): Buffer {
  return bytes instanceof SplicedBytes ? joinBytes([bytes]) : bytes;
}

/** Like `Buffer.concat`. Returns the start of `target` if that is given, and may otherwise return the only piece. */
export function joinBytes(pieces: readonly Bytes[], target?: Buffer): Buffer {
  if (target === undefined && pieces.length === 1 && Buffer.isBuffer(pieces[0])) return pieces[0];
  const joined = target ?? Buffer.allocUnsafe(pieces.reduce((bytes, { length }) => bytes + length, 0));
  let at = 0;
  for (const piece of pieces) at += piece.copy(joined, at);
  return at === joined.length ? joined : joined.subarray(0, at);
}
