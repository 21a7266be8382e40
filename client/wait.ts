/** Delays and waits that an AbortSignal can cancel. */

/** Sleeps. Rejects with the signal's reason if it is aborted. */
export function waitMs(delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const timer = startTimer(delayMs, () => {
      signal?.removeEventListener('abort', abort);
      resolve();
    });
    const abort = () => {
      clearTimeout(timer);
      reject(signal!.reason);
    };
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/** The maximum timer delay. A timer with a longer delay, such as Infinity, would fire immediately. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** `setTimeout` for a computed delay. Node.js prints a warning for a negative one, as when a deadline has passed. */
export function startTimer(delayMs: number, callback: () => void): ReturnType<typeof setTimeout> {
  return setTimeout(callback, Math.min(LONGEST_TIMER_MS, Math.max(0, delayMs)));
}

/** Waits for a shared promise. Rejects if `signal` is aborted, or with the result of `tooLate` after `limitMs`. */
export function waitFor<T>(
  promise: Promise<T>,
  limitMs: number,
  tooLate: () => Error,
  signal?: AbortSignal,
): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const stopWaiting = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    };
    const fail = (error: unknown) => {
      stopWaiting();
      reject(error);
    };
    const timer = startTimer(limitMs, () => fail(tooLate()));
    const abort = () => fail(signal!.reason);
    signal?.addEventListener('abort', abort, { once: true });
    promise.then(resolve, reject).finally(stopWaiting);
  });
}
