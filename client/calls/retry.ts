/** Classifies failures, and computes the backoff between attempts. */

import { AuthChangingError, ForeignResponseError, QuorateError, type QuorateErrorCode } from '../errors.ts';
import { describeConnectionFailure } from './connection-errors.ts';
import { isError } from './is-error.ts';

/**
 * What a failure implies about the request:
 * - `Refused`: the request had no effect, so any request can be retried.
 * - `Unknown`: the request may have been applied, so only a repeatable request can be retried.
 * - `Final`: retrying would not help, unless another endpoint belongs to the primary (see primary.ts).
 */
export type Certainty = 'Refused' | 'Unknown' | 'Final';

export type Failure = {
  readonly certainty: Certainty;
  /** Whether other members would currently fail the same way, so that only waiting helps. */
  readonly isClusterWide: boolean;
  readonly retryAfterMs: number;
  readonly error: QuorateError;
};

export type FailureListener = (error: QuorateError) => void;

const FIRST_BACKOFF_MS = 50;
const LONGEST_BACKOFF_MS = 2_000;

export function failureOfResponse(error: QuorateError, retryAfter: string | null): Failure {
  const seconds = Number(retryAfter ?? 0);
  const retryAfterMs = Number.isFinite(seconds) ? Math.max(0, seconds * 1000) : 0;
  switch (error.code) {
    case 'no_leader':
    case 'overloaded':
    case 'too_many_idempotency_keys':
    case 'rate_limited':
      return { certainty: 'Refused', isClusterWide: true, retryAfterMs, error };
    case 'not_leader':
    case 'not_ready':
    case 'parked':
    case 'stopping':
      return { certainty: 'Refused', isClusterWide: false, retryAfterMs, error };
    case 'timeout':
    case 'outcome_unknown':
      return { certainty: 'Unknown', isClusterWide: false, retryAfterMs, error };
    case 'invalid_answer': {
      // These come from a proxy or load balancer, which does not say whether the member received the request.
      const isTransientError =
        error instanceof ForeignResponseError || error.status === 429 || (error.status >= 502 && error.status <= 504);
      return { certainty: isTransientError ? 'Unknown' : 'Final', isClusterWide: false, retryAfterMs, error };
    }
    default:
      return { certainty: 'Final', isClusterWide: false, retryAfterMs, error };
  }
}

/** Classifies an exception from `fetch`, or from reading a response body. */
export function failureOfException(exception: unknown, url: string): Failure {
  const { wasConnected, why } = describeConnectionFailure(exception, url);
  return {
    certainty: wasConnected ? 'Unknown' : 'Refused',
    isClusterWide: false,
    retryAfterMs: 0,
    error: new QuorateError('unreachable', `${url}: ${why}`, { cause: exception }),
  };
}

/** Whether the error is transient, such as an unavailable member, a missing leader or overload. */
export function isTransientError(error: QuorateError): boolean {
  if (error instanceof AuthChangingError) return true;
  return error.code === 'unreachable' || failureOfResponse(error, null).certainty !== 'Final';
}

/**
 * Whether work that runs in the background should wait for this error to pass.
 *
 * A proxy responds with 404 or 5xx while it has no route to a member, as during a restart. So does a wrong endpoint,
 * which waiting would hide. Only established work has ruled that out: a watch that has connected once, a lease that was
 * granted, or a lock call that has joined its queue. The same holds for a standby, which may be about to be promoted.
 */
export function isOutage(error: unknown, isEstablished: boolean): boolean {
  if (!(error instanceof QuorateError)) return false;
  return isProxyError(error) || error.code === 'follower' ? isEstablished : isTransientError(error);
}

/** API gateways use a member's error body, with codes such as `GatewayTimeout`. A newer member may add codes of this form. */
const MEMBER_CODE = /^[a-z][a-z0-9_]*$/;

/** Whether a proxy or another server responded in a member's place, with any status. */
export function isFromProxy({ code, cause }: QuorateError): boolean {
  if (code === 'outcome_unknown' && cause instanceof QuorateError) return isFromProxy(cause);
  return code === 'invalid_answer' || !MEMBER_CODE.test(code);
}

/** Whether this is a 404, 408 or 5xx that did not come from a member, and that a single call does not retry. */
export function isProxyError(error: unknown): boolean {
  if (!(error instanceof QuorateError) || isTransientError(error) || !isFromProxy(error)) return false;
  return error.status === 404 || error.status === 408 || error.status >= 500;
}

/**
 * Errors that prove that no attempt of a write was applied. A member returns them only after it has checked the
 * idempotency key, which would have revealed an earlier success.
 *
 * Any other error says nothing about an earlier attempt whose response was lost. For example, a retry may get
 * `no_space` because the earlier attempt filled the disk, or be rejected by a member with stricter settings.
 */
const VERDICTS: ReadonlySet<QuorateErrorCode> = new Set([
  'precondition_failed',
  'key_not_found',
  'lease_not_found',
  'lease_exists',
  'compacted',
  'future_revision',
  'duplicate_key',
  'not_a_counter',
  'counter_overflow',
  'idempotency_key_reused',
  'revision_mismatch',
  'grant_conflict',
]);

/**
 * Errors after which a write may have been applied. `internal` is included because the fault may occur after the write,
 * while the response is built.
 */
const IN_DOUBT: ReadonlySet<QuorateErrorCode> = new Set([
  'timeout',
  'outcome_unknown',
  'unreachable',
  'invalid_answer',
  'internal',
]);

/** Whether the error holds for all attempts of the write, not only the last one. */
export function isVerdict({ code }: QuorateError): boolean {
  return VERDICTS.has(code);
}

/** Whether a write that failed with this error may have been applied. */
export function isInDoubt({ code }: QuorateError): boolean {
  return IN_DOUBT.has(code);
}

/** Returns the error to report when a retry failed with `cause`, but an earlier attempt may have been applied. */
export function unknownAfter(cause: unknown): QuorateError {
  if (cause instanceof QuorateError && isInDoubt(cause)) return cause;
  const status = cause instanceof QuorateError ? cause.status : 0;
  const why = isError(cause) ? cause.message : String(cause);
  const message = `the write may have been applied: a response was lost, and the retry failed: ${why}`;
  return new QuorateError('outcome_unknown', message, { status, cause });
}

export function tooLateToRetry(): QuorateError {
  return new QuorateError(
    'outcome_unknown',
    'the write may have been applied: its response was lost too long ago for a safe retry, because this process was ' +
      'suspended or its clock was set forward; read the current state before you repeat the write',
  );
}

/** Whether the call may succeed with a new token. */
export function isTokenRefused(error: unknown): boolean {
  return error instanceof QuorateError && (error.code === 'unauthenticated' || error.code === 'auth_outdated');
}

/**
 * Returns the delay before the next attempt. After a failure that affects one member, the next member is tried
 * immediately, until all have been tried. Each round doubles the backoff. Half of the backoff is jitter, so that
 * clients that were disconnected together do not all reconnect at once.
 * @param attempts the number of attempts so far
 * @param random a random number in [0, 1)
 */
export function delayBeforeRetryMs(failure: Failure, attempts: number, endpoints: number, random: number): number {
  const isRoundComplete = attempts % endpoints === 0;
  if (!isRoundComplete && !failure.isClusterWide) return 0;
  // The member's Retry-After is a minimum, so the jitter is added to it.
  return failure.retryAfterMs + backoffMs(Math.floor(attempts / endpoints), random);
}

export function backoffMs(rounds: number, random: number): number {
  return Math.min(LONGEST_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** Math.min(rounds, 10)) * (0.5 + random / 2);
}
