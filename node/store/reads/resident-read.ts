/** Reads a range of any size from the range cache. The engine supplies only what the cache lacks. */
import type { HeldRange } from '../caches/held-range.ts';
import { textSpan } from '../caches/text-span.ts';
import type { EngineReader } from '../engine.ts';
import type { Applied } from '../layout/meta.ts';
import { ResidentSource } from '../sources/resident-source.ts';
import type { ReadView } from '../store-view.ts';
import type { Range, RangeResult } from '../types.ts';
import { assertReadable, isStreamable, needsWholeRange, type ReadCaches, readFrom, readInView } from './range-read.ts';

export type Readers = { readonly memory: EngineReader; readonly readView: ReadView };

/**
 * Returns null unless the range is cached.
 *
 * @param applied the state that the caches show
 */
export function readResident(
  range: Range,
  applied: Applied,
  caches: ReadCaches,
  readers: Readers,
): Promise<RangeResult> | null {
  if (range.rangeEnd === null) return null;
  assertReadable(range.revision, applied);
  const found = hold(range, applied.revision, caches);
  return found && read(range, applied.revision, found, caches, readers).finally(() => found.held.release());
}

type Found = { readonly held: HeldRange; readonly laterKeys: number };

/** A first page needs only its own keys, if the count of its range is known. */
function hold(range: Range, revision: number, { ranges, counts }: ReadCaches): Found | null {
  const span = textSpan(range);
  const whole = ranges.hold(span);
  if (whole !== null) return { held: whole, laterKeys: 0 };
  const { limit } = range;
  if (limit === null || needsWholeRange(range) || (range.revision || revision) !== revision) return null;
  const count = counts.get(range, revision);
  const held = count === null ? null : ranges.hold(span, limit + 1);
  return held && { held, laterKeys: Math.max(0, count! - limit - 1) };
}

async function read(
  range: Range,
  heldRevision: number,
  { held, laterKeys }: Found,
  caches: ReadCaches,
  { memory, readView }: Readers,
): Promise<RangeResult> {
  const revision = range.revision || heldRevision;
  const isUnchanged = held.changedAt <= revision;
  // A long sort may drop values and load them again (sort-candidates.ts).
  if (isUnchanged && isStreamable(range) && (held.hasAllValues || range.keysOnly || range.countOnly))
    return readFrom(new ResidentSource(memory, held, laterKeys), range, heldRevision, caches);
  // The view is at least as new as the held range, so its history has all that the read needs, unless it is compacted.
  return readView((view) => {
    if (revision < view.meta.applied.compactedRevision) return readInView(view, range, caches);
    const newest = new ResidentSource(view.reader, held, laterKeys);
    return readFrom(isUnchanged ? newest : view.at(revision, [], newest), range, heldRevision, caches);
  });
}
