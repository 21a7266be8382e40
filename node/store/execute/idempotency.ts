/**
 * How long answers are remembered, and how many. Leader time is cut into periods; the answers of this one and of the
 * one before are kept, so each is kept for at least one period and less than two. A whole period is dropped by one
 * range delete, whatever their number. Nothing is dropped early: over the limit new keys are refused.
 */
import type { ResultCount } from '../rows/meta.ts';
import type { Failed } from '../types.ts';

export const RESULT_PERIOD_MS: number = 10 * 60 * 1000;

export type ResultLimits = { readonly keys: number; readonly sizeBytes: number };

/** Limits over both periods together: enough for twenty minutes of 8,000 keyed writes a second. */
export const RESULT_LIMITS: ResultLimits = { keys: 10_000_000, sizeBytes: 2 * 2 ** 30 };

export type ResultWindow = { readonly generation: number; readonly answers: readonly [ResultCount, ResultCount] };

const NONE: ResultCount = { keys: 0, sizeBytes: 0 };

/** The window once leader time has come to `timeMs`, which is not before the window's own. */
export function advanceWindow(window: ResultWindow, timeMs: number): ResultWindow {
  const generation = Math.floor(timeMs / RESULT_PERIOD_MS);
  const periods = generation - window.generation;
  if (periods <= 0) return window;
  return { generation, answers: [NONE, periods === 1 ? window.answers[0] : NONE] };
}

/** Generations that may hold answers, the present one first. */
export function liveGenerations(window: ResultWindow): number[] {
  const generations: number[] = [];
  if (window.answers[0].keys > 0) generations.push(window.generation);
  if (window.answers[1].keys > 0) generations.push(window.generation - 1);
  return generations;
}

export function isFull(window: ResultWindow, limits: ResultLimits): boolean {
  const [current, previous] = window.answers;
  return current.keys + previous.keys >= limits.keys || current.sizeBytes + previous.sizeBytes >= limits.sizeBytes;
}

export function withAnswer(window: ResultWindow, sizeBytes: number): ResultWindow {
  const [current, previous] = window.answers;
  const answers = [{ keys: current.keys + 1, sizeBytes: current.sizeBytes + sizeBytes }, previous] as const;
  return { generation: window.generation, answers };
}

/**
 * Whether a failure is stored with its idempotency key. One that depends only on the request is not: a retry fails the
 * same way.
 *
 * The message of a stored failure is replicated state, and its length counts toward `sizeBytes`. Rewording it requires a
 * new data format, or members of two versions would disagree on when the window is full.
 */
export function isDecidedByState(refusal: Failed): boolean {
  return refusal.code !== 'invalid_request' && refusal.code !== 'duplicate_key';
}
