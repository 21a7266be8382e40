/** Exponential backoff. */

export type BackoffBounds = { readonly minMs: number; readonly maxMs: number };

/**
 * The delay before a retry, which doubles with each failure.
 *
 * @param failures the number of consecutive failures, at least 1
 * @param random if given, jitter reduces the delay by up to half, so that clients do not all retry at once
 */
export function backoffMs({ minMs, maxMs }: BackoffBounds, failures: number, random = (): number => 1): number {
  return Math.min(maxMs, minMs * 2 ** Math.min(failures - 1, 30)) * (0.5 + 0.5 * random());
}
