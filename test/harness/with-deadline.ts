/** Captured on import, so that the deadline also holds in a test that mocks the timers. */
const { setTimeout, clearTimeout } = globalThis;

/**
 * Waits for an event without polling. The timeout error quotes `what`.
 *
 * @param timeoutMs only a failing test should reach this limit, even on a busy machine
 */
export async function withDeadline<T>(what: string, event: Promise<T>, timeoutMs = 60_000): Promise<T> {
  const { promise: timeout, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => reject(new Error(`timed out after ${timeoutMs / 1000} s waiting for: ${what}`)),
    timeoutMs,
  );
  try {
    return await Promise.race([event, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
