/** Finds a range in sorted leaves, and holds it as a snapshot. */
import { partitionPoint } from '../../keys/partition-point.ts';
import type { TextSpan } from '../../keys/text-span.ts';
import type { Leaf, LeafPart } from './leaf.ts';

/** The versions of a range as of one applied state. They stay in memory until `release`. */
export class HeldRange {
  /** The versions are those of every revision from this one to the revision at which they were taken. */
  readonly changedAt: number = 0;
  readonly hasAllValues: boolean = true;
  readonly #parts: readonly LeafPart[];

  constructor(parts: readonly LeafPart[]) {
    this.#parts = parts;
    for (const { leaf } of parts) {
      leaf.hold();
      this.changedAt = Math.max(this.changedAt, leaf.changedAt);
      this.hasAllValues &&= leaf.hasAllValues;
    }
  }

  /** The held versions that are in a span. */
  within({ from, to }: TextSpan): LeafPart[] {
    return this.#parts
      .filter(({ leaf }) => (leaf.to === null || from < leaf.to) && (to === null || leaf.from < to))
      .map(({ leaf, start, end }) => ({
        leaf,
        start: from <= leaf.from ? start : Math.max(start, leaf.positionOf(from)),
        end: endsWithin(leaf, to) ? end : Math.min(end, leaf.positionOf(to!)),
      }))
      .filter(({ start, end }) => start < end);
  }

  /** Must be called exactly once. */
  release(): void {
    for (const { leaf } of this.#parts) leaf.release();
  }
}

/** The parts with the versions of a span, or with its first ones. Null if a gap comes before their end. */
export function partsOf(
  leaves: readonly Leaf[],
  { from, to }: TextSpan,
  firstKeys: number = Number.POSITIVE_INFINITY,
): LeafPart[] | null {
  const parts: LeafPart[] = [];
  let leftKeys = firstKeys;
  let next: string | null = from;
  for (let n = firstEndingAfter(leaves, from); next !== null && (to === null || next < to) && leftKeys > 0; n += 1) {
    const leaf = leaves[n];
    if (leaf === undefined || next < leaf.from) return null;
    const start = parts.length === 0 ? leaf.positionOf(from) : 0;
    const end = Math.min(start + leftKeys, endsWithin(leaf, to) ? leaf.count : leaf.positionOf(to!));
    parts.push({ leaf, start, end });
    leftKeys -= end - start;
    next = leaf.to;
  }
  return parts;
}

/** The index of the first leaf that covers the key or later keys. */
export function firstEndingAfter(leaves: readonly Leaf[], keyText: string): number {
  return partitionPoint(leaves, ({ to }) => to !== null && to <= keyText);
}

function endsWithin(leaf: Leaf, to: string | null): boolean {
  return to === null || (leaf.to !== null && leaf.to <= to);
}
