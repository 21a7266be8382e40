/**
 * An HTTP request times out once its body is 60 seconds behind a pace of 1 KiB per second. A body that the member
 * discards earns no time.
 */

const MAX_DELAY_MS = 60_000;
const SLOWEST_BYTES_PER_MS = 1.024;

/** Has only the requests that a periodic check has found incomplete. */
const delaysMs = new WeakMap<object, number>();

export function creditBody(request: object, bytes: number): void {
  const delayMs = delaysMs.get(request);
  if (delayMs !== undefined) delaysMs.set(request, Math.max(0, delayMs - bytes / SLOWEST_BYTES_PER_MS));
}

/** Charges an incomplete request for the time since the last check. */
export function chargeBody(request: object, elapsedMs: number): 'InTime' | 'Overdue' {
  const delayMs = (delaysMs.get(request) ?? 0) + elapsedMs;
  delaysMs.set(request, delayMs);
  return delayMs > MAX_DELAY_MS ? 'Overdue' : 'InTime';
}
