/** Pure functions on index ranges of the log, which may overlap. */

/** An inclusive range of log indexes. */
export type Span = { readonly first: number; readonly last: number };

/** The fewest spans that cover the contiguous entries after an index. */
export function chainAfter(spans: readonly Span[], index: number): readonly Span[] {
  const sorted = [...spans].sort((a, b) => a.first - b.first);
  const chain: Span[] = [];
  let last = index;
  let furthest: Span | null = null;
  for (const span of sorted) {
    if (span.first > last + 1) {
      // This span starts after `last + 1`. First extend the chain with the earlier span that reaches furthest.
      if (furthest === null || span.first > furthest.last + 1) break;
      chain.push(furthest);
      last = furthest.last;
    }
    if (span.last > (furthest?.last ?? last)) furthest = span;
  }
  if (furthest !== null && furthest.last > last) chain.push(furthest);
  return chain;
}

/** The start of the contiguous run of entries that ends at an index; `index + 1` if there is none. */
export function firstBefore(spans: readonly Span[], index: number): number {
  let first = index + 1;
  for (const span of [...spans].sort((a, b) => b.last - a.last)) {
    if (span.last < first - 1) break;
    first = Math.min(first, span.first);
  }
  return first;
}

/** The highest index; 0 if there are no spans. */
export function lastOf(spans: readonly Span[]): number {
  return spans.reduce((last, span) => Math.max(last, span.last), 0);
}

/** The last index of the contiguous run of entries after `index`, or `index` itself if there is no such run. */
export function lastAfter(spans: readonly Span[], index: number): number {
  return chainAfter(spans, index).at(-1)?.last ?? index;
}
