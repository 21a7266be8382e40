import type { RetryPolicy } from '../../backup/destination/types.ts';
import { writeStandardError } from '../../platform/process/journal.ts';

/** Retries for ten minutes if the object store becomes unavailable during a transfer, and prints the reason. */
export const retryForTenMinutes: RetryPolicy = {
  retryForMs: 600_000,
  onRetry: ({ message }) => writeStandardError('warn', `${message}; retrying\n`),
};

/** For a pod whose user sees the cause of a failure only after it has exited. */
export const retryBriefly: RetryPolicy = { ...retryForTenMinutes, retryForMs: 20_000 };

/** For callers that retry and report failures themselves. */
export const noRetries: RetryPolicy = { retryForMs: 0, onRetry: () => {} };
