/** Polls for a condition, so that tests and benchmarks do not have to sleep for a fixed time. */
import { AssertionError } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';

/** The results of a check that mean "not yet". Zero and the empty string count as success. */
export type NotYet = null | undefined | false;

export type UntilOptions = {
  /** Only a failing test should reach this limit, even on a busy machine. Default: one minute. */
  readonly timeoutMs?: number | undefined;
  /** The longest pause between two checks. Lower it to measure when the condition becomes true. Default: 200. */
  readonly maxIntervalMs?: number | undefined;
  /** Treats an error from the check as "not yet". A failed assertion always ends the wait. */
  readonly retryOnError?: boolean | undefined;
  /** Describes the current state, for the timeout error. */
  readonly describeState?: (() => Promise<string>) | undefined;
};

type Check<T> = () => T | NotYet | Promise<T | NotYet>;

/**
 * Calls `check` until it succeeds, and returns its result. The timeout error quotes `what`, or else the source code of
 * the check.
 */
export function until<T>(check: Check<T>): Promise<T>;
export function until<T>(what: string, check: Check<T>, options?: UntilOptions): Promise<T>;
export function until<T>(what: string | Check<T>, check?: Check<T>, options: UntilOptions = {}): Promise<T> {
  return poll(String(what), typeof what === 'string' ? check! : what, options);
}

async function poll<T>(
  what: string,
  check: Check<T>,
  { timeoutMs = 60_000, maxIntervalMs = 200, retryOnError = false, describeState }: UntilOptions,
): Promise<T> {
  const startMs = readRealMs();
  for (;;) {
    const checkStartMs = readRealMs();
    let lastError = '';
    try {
      const result = await check();
      if (result !== null && result !== undefined && result !== false) return result;
    } catch (error) {
      if (!retryOnError || error instanceof AssertionError) throw error;
      lastError = `Last error: ${String(error)}`;
    }
    const nowMs = readRealMs();
    if (nowMs - startMs >= timeoutMs) {
      const state = await describeState?.().catch(String);
      const lines = [`timed out after ${timeoutMs / 1000} s waiting for: ${what}`, lastError, state];
      throw new Error(lines.filter(Boolean).join('\n'));
    }
    // Expensive checks and long waits back off, so that polling leaves the CPU to the processes under test.
    await sleep(Math.min(maxIntervalMs, Math.max(1, 10 * (nowMs - checkStartMs), (nowMs - startMs) / 50)));
  }
}

/** Tests mock `Date.now` and `performance.now`. */
function readRealMs(): number {
  return process.uptime() * 1000;
}
