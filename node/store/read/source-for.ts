/**
 * Chooses where a list reads its rows. Every list that is too large for cached-read.ts comes here, also one in a
 * read-only transaction and a page that is read again.
 *
 * The range in the range cache     Source
 * -------------------------------  ---------------------------------------------------------------------
 * Unchanged, with all it needs     The held leaves. No view is opened, because that writes the buffer.
 * Unchanged, without some values   The held leaves, and a view for the values
 * Changed since the revision       The held leaves, and a view for the earlier versions of changed keys
 * Missing                          A view
 *
 * A list also reads a view while other lists pin too much of the cache.
 */

import type { Range } from '../commands/types.ts';
import type { Listing } from '../engine/concurrent-scans.ts';
import type { EngineReader } from '../engine/engine.ts';
import type { Applied } from '../engine/layout/meta.ts';
import type { Version } from '../engine/layout/row-values.ts';
import { withListing } from '../engine/sources/listed-source.ts';
import type { RowSource } from '../engine/sources/row-source.ts';
import type { HeldView, StoreView } from '../engine/store-view.ts';
import { textSpan } from '../keys/text-span.ts';
import type { CountCache } from '../memory/counts/count-cache.ts';
import type { HeldRange } from '../memory/ranges/held-range.ts';
import type { RangeCache } from '../memory/ranges/range-cache.ts';
import { assertReadable } from './readable.ts';
import { type HeldLeaves, ResidentSource } from './resident-source.ts';
import { isStreamable, needsWholeRange } from './selection.ts';

/** The state that a list must show. */
export type ListState = AppliedState | ViewState;

/** The state that the caches show now. It is valid only until the next `await`. */
type AppliedState = {
  readonly kind: 'Applied';
  readonly applied: Applied;
  /** Takes turns, but reads no rows. */
  readonly memory: EngineReader;
  holdView(): Promise<HeldView>;
};

type ViewState = {
  readonly kind: 'View';
  readonly view: StoreView;
  /** The list's versions, if they were read ahead. */
  readonly listing?: Listing<Version> | undefined;
};

export type ListCaches = { readonly ranges: RangeCache; readonly counts: CountCache };

/** `revision` is the store's revision, which the result reports. */
type Chosen = { readonly source: RowSource; readonly revision: number };

/**
 * @param holds receives the leaves and the view that the source needs. Dispose of it after the read.
 * @throws StoreError with `compacted` or `future_revision`
 */
export async function sourceFor(
  range: Range,
  state: ListState,
  caches: ListCaches,
  holds: DisposableStack,
): Promise<Chosen> {
  const applied = state.kind === 'Applied' ? state.applied : state.view.meta.applied;
  assertReadable(range.revision, applied);
  const revision = range.revision || applied.revision;
  const chosen = (source: RowSource): Chosen => ({ source, revision: applied.revision });
  const leaves = holdLeaves(range, revision, caches);
  if (leaves !== null) holds.defer(() => leaves.held.release());
  const isUnchanged = leaves !== null && leaves.held.changedAt <= revision;

  if (state.kind === 'View') {
    const { view, listing } = state;
    if (isUnchanged) return chosen(new ResidentSource(view.reader, leaves));
    // Changed leaves are of no use, because they may have changes that the view's history lacks.
    return chosen(withListing(revision === view.revision ? view.current() : view.at(revision), listing));
  }

  if (isUnchanged && !needsEngine(range, leaves.held)) return chosen(new ResidentSource(state.memory, leaves));
  const { view, release } = await state.holdView();
  holds.defer(release);
  // The view is at least as new as the leaves, so its history has all that the read needs, unless it is compacted.
  if (leaves === null || revision < view.meta.applied.compactedRevision)
    return sourceFor(range, { kind: 'View', view }, caches, holds);
  const newest = new ResidentSource(view.reader, leaves);
  return chosen(isUnchanged ? newest : view.at(revision, [], newest));
}

/** Holding a range visits all of its leaves. A page needs only its own, if they are unchanged and it need not count. */
function holdLeaves(range: Range, revision: number, { ranges, counts }: ListCaches): HeldLeaves | null {
  if (range.rangeEnd === null) return null;
  const span = textSpan(range);
  const { limit } = range;
  const isPage = limit !== null && !needsWholeRange(range);
  const count = isPage ? (range.skipsCount ? 0 : counts.get(range, revision)) : null;
  const page = count === null ? null : ranges.hold(span, limit! + 1);
  if (page !== null && page.changedAt <= revision) return { held: page, laterKeys: Math.max(0, count! - limit! - 1) };
  page?.release();
  const whole = ranges.hold(span);
  return whole && { held: whole, laterKeys: 0 };
}

/** A long sort may drop values and load them again (sort-candidates.ts). */
function needsEngine(range: Range, { hasAllValues }: HeldRange): boolean {
  return !isStreamable(range) || !(hasAllValues || range.keysOnly || range.countOnly);
}
