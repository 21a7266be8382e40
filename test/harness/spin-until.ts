import { setImmediate } from 'node:timers/promises';

/** Only a failing test should reach this limit, even on a busy machine. */
const TIMEOUT_SECONDS = 60;

/**
 * Waits for a state of this process. Unlike `until`, it sets no timer, so it works with mocked timers, and sees a state
 * that lasts only one iteration of the event loop. The timeout error quotes the source code of `isDone`.
 *
 * @param step runs between two checks. By default, it waits for the next iteration.
 */
export async function spinUntil(
  isDone: () => boolean | Promise<boolean>,
  step: () => unknown = setImmediate,
): Promise<void> {
  // Tests mock `Date.now` and `performance.now`.
  const deadlineSeconds = process.uptime() + TIMEOUT_SECONDS;
  while (!(await isDone())) {
    if (process.uptime() >= deadlineSeconds)
      throw new Error(`timed out after ${TIMEOUT_SECONDS} s waiting for: ${String(isDone)}`);
    await step();
  }
}
