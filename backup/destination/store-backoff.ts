import { Backoff } from '../backoff.ts';
import { type RetryPolicy, StoreUnavailable } from './types.ts';

/** Retries the requests of one object while the store is unavailable. */
export function storeBackoff({ retryForMs, onRetry }: RetryPolicy): Backoff {
  return new Backoff({
    isRetryable: (error) => error instanceof StoreUnavailable,
    retryForMs,
    onFailure: (error) => onRetry(error as StoreUnavailable),
  });
}
