/** Reads a range of any size from the range cache. The engine supplies only what the cache lacks. */

import type { Range, RangeResult } from '../commands/types.ts';
import type { EngineReader } from '../engine/engine.ts';
import type { Applied } from '../engine/layout/meta.ts';
import type { ReadView } from '../engine/store-view.ts';
import { textSpan } from '../keys/text-span.ts';
import type { HeldRange } from '../memory/ranges/held-range.ts';
import { assertReadable, isStreamable, needsWholeRange, type ReadCaches, readFrom, readInView } from './range-read.ts';
import { ResidentSource } from './resident-source.ts';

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
  const found = hold(range, range.revision || applied.revision, caches);
  return found && read(range, applied.revision, found, caches, readers).finally(() => found.held.release());
}

type Found = { readonly held: HeldRange; readonly laterKeys: number };

/** Holding a range visits all of its leaves. A page needs only its own, if they are unchanged and the count is known. */
function hold(range: Range, revision: number, { ranges, counts }: ReadCaches): Found | null {
  const span = textSpan(range);
  const { limit } = range;
  const count = limit === null || needsWholeRange(range) ? null : counts.get(range, revision);
  const page = count === null ? null : ranges.hold(span, limit! + 1);
  if (page !== null && page.changedAt <= revision) return { held: page, laterKeys: Math.max(0, count! - limit! - 1) };
  page?.release();
  const whole = ranges.hold(span);
  return whole && { held: whole, laterKeys: 0 };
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
