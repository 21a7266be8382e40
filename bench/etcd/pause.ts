/**
 * Measures clusters after a load and a pause, because real clusters are mostly quiet. A runtime may use the pause to
 * release memory and optimized code, which a continuous load never shows.
 */
import { setTimeout as sleep } from 'node:timers/promises';

/** V8's memory reducer starts about 30 seconds after a load, or later on a busy machine. */
export const PAUSE_MS = 60_000;

/** Starts and warms up a cluster, and returns the function that measures a round on it. */
export type Prepare = () => Promise<(round: number) => Promise<void>>;

type PauseClock = { readonly nowMs: () => number; readonly sleep: (ms: number) => Promise<void> };

/** Runs one cluster at a time, each at least `pauseMs` after its last load. The others' turns count toward its pause. */
export async function alternateWithPauses(
  clusters: readonly Prepare[],
  rounds: number,
  pauseMs: number,
  clock: PauseClock = { nowMs: () => performance.now(), sleep },
): Promise<void> {
  const turns = [];
  for (const prepare of clusters) turns.push({ measure: await prepare(), quietSinceMs: clock.nowMs() });
  for (let round = 0; round < rounds; round++) {
    for (const turn of turns) {
      await clock.sleep(Math.max(0, turn.quietSinceMs + pauseMs - clock.nowMs()));
      await turn.measure(round);
      turn.quietSinceMs = clock.nowMs();
    }
  }
}
