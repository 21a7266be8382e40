/**
 * An HTTP request times out once its body is 60 seconds behind a pace of 1 KiB per second. A body that the member
 * discards earns no time.
 */

type HttpRequest = { readonly headers: Readonly<Record<string, unknown>> };

const MAX_DELAY_MS = 60_000;
const SLOWEST_BYTES_PER_MS = 1.024;
/**
 * Members forget an idempotency key 70 seconds after the client's last retry may end. An abandoned attempt can keep
 * arriving from the buffers of a kernel or proxy, and would then apply its write a second time.
 */
export const MAX_UNATTENDED_MS = 60_000;
/** How often the server calls `chargeBody`. */
export const BODY_CHECK_INTERVAL_MS = 5000;

/** Has only the requests that a periodic check has found incomplete. */
const bodies = new WeakMap<HttpRequest, { delayMs: number; unattendedMs: number }>();

export function creditBody(request: HttpRequest, bytes: number): void {
  const body = bodies.get(request);
  if (body !== undefined) body.delayMs = Math.max(0, body.delayMs - bytes / SLOWEST_BYTES_PER_MS);
}

/** Records that the client still waits for this request. */
export function attendBody(request: HttpRequest): void {
  const body = bodies.get(request);
  if (body !== undefined) body.unattendedMs = 0;
}

/** Charges an incomplete request for the time since the last check. */
export function chargeBody(request: HttpRequest, elapsedMs: number): 'InTime' | 'Overdue' {
  const body = bodies.getOrInsert(request, { delayMs: 0, unattendedMs: 0 });
  body.delayMs += elapsedMs;
  body.unattendedMs += elapsedMs;
  const mayOutliveKey = body.unattendedMs > MAX_UNATTENDED_MS && request.headers['idempotency-key'] !== undefined;
  return body.delayMs > MAX_DELAY_MS || mayOutliveKey ? 'Overdue' : 'InTime';
}
