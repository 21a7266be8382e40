/** Delays and waits that an AbortSignal can cancel. */

/** Sleeps. Rejects with the signal's reason if it is aborted. */
export function waitMs(delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason);
    const timer = setTimeout(
      () => {
        signal?.removeEventListener('abort', abort);
        resolve();
      },
      Math.min(LONGEST_TIMER_MS, delayMs),
    );
    const abort = () => {
      clearTimeout(timer);
      reject(signal!.reason);
    };
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/** The maximum timer delay. A timer with a longer delay, such as Infinity, would fire immediately. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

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
    const timer = setTimeout(() => fail(tooLate()), Math.min(LONGEST_TIMER_MS, limitMs));
    const abort = () => fail(signal!.reason);
    signal?.addEventListener('abort', abort, { once: true });
    promise.then(resolve, reject).finally(stopWaiting);
  });
}
