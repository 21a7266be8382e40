/**
 * Caches recently read key ranges (segments) with the newest version of every key in them, so that a repeated range
 * read does not touch the engine. The cache always matches the applied state, because the store updates it when each
 * change becomes visible to readers.
 *
 * Keys are latin1 strings, which sort in byte order. Overlapping or adjacent segments are merged. When the cache is
 * full, the least recently read segment is evicted.
 */
import { MAX_KEPT_VALUE_BYTES, type Version } from '../layout/row-values.ts';
import { partitionPoint } from '../partition-point.ts';
import { isInSpan, type TextSpan } from './text-span.ts';

type Segment = TextSpan & {
  readonly keys: string[];
  versions: Version[];
  /** The approximate memory use, including `unusedBytes`. */
  sizeBytes: number;
  /** The bytes that removed versions still occupy in a shared buffer. See `packVersions`. */
  unusedBytes: number;
};

/** The changes made since an engine read started. They are applied on top of its result. */
export type Filling = { readonly changes: (readonly [string, Version | null])[]; sizeBytes: number };

/** The matching versions are those at [start, end). Valid only until the next change. */
export type Found = { readonly versions: readonly Version[]; readonly start: number; readonly end: number };

/** The approximate memory overhead of each version and of each segment. */
const OVERHEAD_BYTES = 400;

export class RangeCache {
  readonly maxBytes: number;
  /** Sorted by key, without overlaps. */
  readonly #segments: Segment[] = [];
  /** The same segments, least recently read first. */
  readonly #byAge = new Set<Segment>();
  readonly #fillings = new Set<Filling>();
  #sizeBytes = 0;

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  /**
   * Returns the first `limit` keys of a range, or all of them if it has fewer. Returns null unless they are all cached.
   *
   * @param to the exclusive end of the range, or null if it is unbounded
   * @param limit the maximum number of keys, which may be Infinity
   */
  find(from: string, to: string | null, limit: number): Found | null {
    if (to !== null && to <= from) return null;
    const segment = this.#segments[this.#segmentAt(from)];
    if (segment === undefined) return null;
    const { keys, versions } = segment;
    const start = firstAtOrAfter(keys, from);
    const isWhole = segment.to === null || (to !== null && to <= segment.to);
    const end = isWhole && to !== null ? firstAtOrAfter(keys, to) : keys.length;
    if (!isWhole && end - start < limit) return null;
    this.#byAge.delete(segment);
    this.#byAge.add(segment);
    return { versions, start, end: Math.min(end, start + limit) };
  }

  /** Returns the newest version of a key, null if it does not exist, or undefined if no cached segment covers it. */
  get(keyText: string): Version | null | undefined {
    const segment = this.#segments[this.#segmentAt(keyText)];
    if (segment === undefined) return undefined;
    const at = firstAtOrAfter(segment.keys, keyText);
    return segment.keys[at] === keyText ? segment.versions[at]! : null;
  }

  /** Call when a cacheable read starts, and call `endFilling` when it ends. */
  beginFilling(): Filling {
    const filling: Filling = { changes: [], sizeBytes: 0 };
    this.#fillings.add(filling);
    return filling;
  }

  endFilling(filling: Filling): void {
    this.#fillings.delete(filling);
  }

  /**
   * Caches the keys from `from` to `to`. The caller must have read them from the engine after `beginFilling`, and must
   * have passed every change that was applied before that read to `set`.
   *
   * @param versions the versions in the range, sorted by key
   */
  fill(filling: Filling, from: string, to: string | null, versions: readonly Version[]): void {
    if ((to !== null && to <= from) || !this.#fillings.has(filling)) return;
    const sizeBytes = sizeOfAll({ from, to }, versions);
    if (sizeBytes > this.maxBytes) return;
    const keys = versions.map(({ key }) => key.toString('latin1'));
    let segment: Segment = { from, to, keys, versions: packVersions(versions), sizeBytes, unusedBytes: 0 };
    for (const [keyText, version] of filling.changes) {
      if (isInSpan(segment, keyText)) change(segment, keyText, version);
    }
    // The segments that overlap or adjoin the new one are consecutive, ending with the last one that starts at or
    // before `to`.
    for (let n = this.#firstAfter(to) - 1; n >= 0; n -= 1) {
      const other = this.#segments[n]!;
      if (!meets(other, segment)) break;
      this.#remove(n);
      const joined = join(other, segment);
      if (joined.sizeBytes <= this.maxBytes) segment = joined;
    }
    this.#add(segment);
    while (this.#sizeBytes > this.maxBytes) this.#removeOldest();
  }

  /** Records a key's newest version, or null for a delete. */
  set(keyText: string, version: Version | null): void {
    const at = this.#segmentAt(keyText);
    if (at === -1 && this.#fillings.size === 0) return;
    const kept = version === null ? null : owned(version);
    if (this.#fillings.size > 0) this.#noteChange(keyText, kept);
    const segment = this.#segments[at];
    if (segment === undefined) return;
    const before = segment.sizeBytes;
    change(segment, keyText, kept);
    this.#sizeBytes += segment.sizeBytes - before;
    while (this.#sizeBytes > this.maxBytes) this.#removeOldest();
  }

  /** Records a change for the reads in progress. A read that accumulates too many changes is not cached. */
  #noteChange(keyText: string, version: Version | null): void {
    const noted = [keyText, version] as const;
    const sizeBytes = version === null ? OVERHEAD_BYTES + keyText.length : sizeOf(version);
    for (const filling of this.#fillings) {
      filling.changes.push(noted);
      filling.sizeBytes += sizeBytes;
      if (filling.sizeBytes <= this.maxBytes) continue;
      this.#fillings.delete(filling);
      filling.changes.length = 0;
    }
  }

  /** The index of the segment that contains the key, or -1. */
  #segmentAt(keyText: string): number {
    const at = this.#firstAfter(keyText) - 1;
    const segment = this.#segments[at];
    return segment !== undefined && isInSpan(segment, keyText) ? at : -1;
  }

  /** The index of the first segment that starts after the key. Null sorts after all keys. */
  #firstAfter(keyText: string | null): number {
    if (keyText === null) return this.#segments.length;
    return partitionPoint(this.#segments, ({ from }) => from <= keyText);
  }

  #add(segment: Segment): void {
    this.#segments.splice(this.#firstAfter(segment.from), 0, segment);
    this.#byAge.add(segment);
    this.#sizeBytes += segment.sizeBytes;
  }

  #remove(at: number): void {
    const segment = this.#segments[at]!;
    this.#segments.splice(at, 1);
    this.#byAge.delete(segment);
    this.#sizeBytes -= segment.sizeBytes;
  }

  #removeOldest(): void {
    const [oldest] = this.#byAge;
    this.#remove(this.#firstAfter(oldest!.from) - 1);
  }
}

/** Whether two segments overlap or are adjacent. */
function meets(a: Segment, b: Segment): boolean {
  return (a.to === null || b.from <= a.to) && (b.to === null || a.from <= b.to);
}

/** Merges two segments. They agree wherever they overlap. */
function join(a: Segment, b: Segment): Segment {
  const [first, second] = a.from <= b.from ? [a, b] : [b, a];
  const isSecondInside = first.to === null || (second.to !== null && second.to <= first.to);
  const from = firstAtOrAfter(first.keys, second.from);
  const keys = isSecondInside ? first.keys : [...first.keys.slice(0, from), ...second.keys];
  const versions = isSecondInside ? first.versions : [...first.versions.slice(0, from), ...second.versions];
  const span = { from: first.from, to: isSecondInside ? first.to : second.to };
  let { unusedBytes } = first;
  if (!isSecondInside) {
    unusedBytes += second.unusedBytes;
    for (const replaced of first.versions.slice(from)) unusedBytes += sharedBytesOf(replaced);
  }
  return { ...span, keys, versions, sizeBytes: sizeOfAll(span, versions) + unusedBytes, unusedBytes };
}

function change(segment: Segment, keyText: string, version: Version | null): void {
  const { keys, versions } = segment;
  const at = firstAtOrAfter(keys, keyText);
  const replaced = keys[at] === keyText ? versions[at]! : null;
  if (replaced !== null) {
    const unusedBytes = sharedBytesOf(replaced);
    segment.unusedBytes += unusedBytes;
    segment.sizeBytes += unusedBytes - sizeOf(replaced);
  }
  if (version !== null) segment.sizeBytes += sizeOf(version);
  if (version === null) {
    if (replaced === null) return;
    keys.splice(at, 1);
    versions.splice(at, 1);
  } else if (replaced === null) {
    keys.splice(at, 0, keyText);
    versions.splice(at, 0, version);
  } else versions[at] = version;
  // Repack when half of the segment is unused. Otherwise one surviving key could pin a large shared buffer.
  if (2 * segment.unusedBytes <= segment.sizeBytes) return;
  segment.versions = packVersions(versions);
  segment.sizeBytes -= segment.unusedBytes;
  segment.unusedBytes = 0;
}

/** Copies a version that came from a log entry. The original is a view that would pin the entry's whole buffer. */
function owned(version: Version): Version {
  const { key, value } = version;
  const kept = value !== null && value.length <= MAX_KEPT_VALUE_BYTES ? value : null;
  const bytes = Buffer.allocUnsafeSlow(key.length + (kept?.length ?? 0));
  key.copy(bytes);
  kept?.copy(bytes, key.length);
  return { ...version, key: bytes.subarray(0, key.length), value: kept === null ? null : bytes.subarray(key.length) };
}

/**
 * Copies versions into one buffer. The engine returns two buffers per key, whose overhead exceeds the size of small
 * values.
 */
function packVersions(versions: readonly Version[]): Version[] {
  const bytes = Buffer.allocUnsafeSlow(
    versions.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0),
  );
  let used = 0;
  const copied = (part: Buffer): Buffer => {
    const start = used;
    used += part.copy(bytes, start);
    return bytes.subarray(start, used);
  };
  return versions.map((version) => {
    const key = copied(version.key);
    return { ...version, key, value: version.value === null ? null : copied(version.value) };
  });
}

function firstAtOrAfter(keys: readonly string[], keyText: string): number {
  return partitionPoint(keys, (key) => key < keyText);
}

/** The approximate memory use of a segment. Empty segments count too, because their number is unbounded. */
function sizeOfAll({ from, to }: TextSpan, versions: readonly Version[]): number {
  let sizeBytes = OVERHEAD_BYTES + from.length + (to?.length ?? 0);
  for (const version of versions) sizeBytes += sizeOf(version);
  return sizeBytes;
}

/** The approximate memory use of a version. */
export function sizeOf({ key, value }: Version): number {
  return OVERHEAD_BYTES + 2 * key.length + (value?.length ?? 0);
}

/** The bytes that a version occupies in a shared buffer, which are wasted once it is removed. */
function sharedBytesOf({ key, value }: Version): number {
  const bytes = key.length + (value?.length ?? 0);
  return key.buffer.byteLength > bytes ? bytes : 0;
}
