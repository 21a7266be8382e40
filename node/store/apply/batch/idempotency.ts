/**
 * Retention and limits of the results that are stored under idempotency keys. Leader time (the timestamp in log
 * entries) is divided into periods, also called generations, and the results of the current and the previous period are
 * kept. Each result therefore lives for at least one period and less than two. One range delete drops a whole period.
 * Results are never evicted early: at the limit, new idempotency keys are rejected.
 */

import type { Failed } from '../../commands/types.ts';
import type { ResultCount } from '../../engine/layout/meta.ts';

export const RESULT_PERIOD_MS: number = 10 * 60 * 1000;

export type ResultLimits = { readonly keys: number; readonly sizeBytes: number };

/** The limits for both periods combined, enough for 20 minutes of 8,000 keyed writes per second. */
export const RESULT_LIMITS: ResultLimits = { keys: 10_000_000, sizeBytes: 2 * 2 ** 30 };

export type ResultWindow = { readonly generation: number; readonly storedResults: readonly [ResultCount, ResultCount] };

const NONE: ResultCount = { keys: 0, sizeBytes: 0 };

/** Advances the window (the two retained periods) to `timeMs`, which must not be before the current period. */
export function advanceWindow(window: ResultWindow, timeMs: number): ResultWindow {
  const generation = Math.floor(timeMs / RESULT_PERIOD_MS);
  const periods = generation - window.generation;
  if (periods <= 0) return window;
  return { generation, storedResults: [NONE, periods === 1 ? window.storedResults[0] : NONE] };
}

/** The generations that may hold results, the current one first. */
export function liveGenerations(window: ResultWindow): number[] {
  const generations: number[] = [];
  if (window.storedResults[0].keys > 0) generations.push(window.generation);
  if (window.storedResults[1].keys > 0) generations.push(window.generation - 1);
  return generations;
}

export function isFull(window: ResultWindow, limits: ResultLimits): boolean {
  const [current, previous] = window.storedResults;
  return current.keys + previous.keys >= limits.keys || current.sizeBytes + previous.sizeBytes >= limits.sizeBytes;
}

export function withStoredResult(window: ResultWindow, sizeBytes: number): ResultWindow {
  const [current, previous] = window.storedResults;
  const storedResults = [{ keys: current.keys + 1, sizeBytes: current.sizeBytes + sizeBytes }, previous] as const;
  return { generation: window.generation, storedResults };
}

/**
 * Whether a failure is stored with its idempotency key. Failures that depend only on the request are not stored,
 * because a retry fails the same way.
 *
 * The message of a stored failure is replicated state, and its length counts toward `sizeBytes`. Rewording it requires
 * a new data format, or members of two versions would disagree on when the limit is reached.
 */
export function isDecidedByState(refusal: Failed): boolean {
  return refusal.code !== 'invalid_request' && refusal.code !== 'duplicate_key';
}
