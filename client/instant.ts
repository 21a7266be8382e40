/** A reading of both clocks. The monotonic clock stops while the machine sleeps, and the wall clock can be set back. */
export type Instant = { readonly monotonicAtMs: number; readonly wallAtMs: number };

export function readClocks(): Instant {
  return { monotonicAtMs: performance.now(), wallAtMs: Date.now() };
}
