/**
 * Measures the longest recent delay of the event loop. prom-client's own gauges do not show it: they include the
 * sampling interval, their percentiles count a stall of any length as one sample, and every scrape resets them.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';

/** The sampling interval. Each sample wakes an idle process. */
export const EVENT_LOOP_SAMPLE_MS = 25;
/** A stall is reported for one to two periods, so that every scraper sees it. */
const PERIOD_MS = 30_000;

/** Starts sampling. Returns a function that reads the longest delay in seconds. */
export function monitorLongestDelay(
  intervalsNs: { readonly max: number; enable(): void; reset(): void } = monitorEventLoopDelay({
    resolution: EVENT_LOOP_SAMPLE_MS,
  }),
): () => number {
  intervalsNs.enable();
  let previousMaxNs = 0;
  const endPeriod = (): void => {
    previousMaxNs = intervalsNs.max;
    intervalsNs.reset();
  };
  // After a stall, this timer may fire before the sampler's, and an immediate reset would discard the stall.
  setInterval(() => setImmediate(endPeriod), PERIOD_MS).unref();
  return () => Math.max(0, Math.max(previousMaxNs, intervalsNs.max) / 1e6 - EVENT_LOOP_SAMPLE_MS) / 1000;
}
