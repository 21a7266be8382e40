/** Decides which failures may be tried again, and when. Pure: the decisions of `caller.ts`. */

import { describeConnectionFailure } from './connection-errors.ts';
import { QuorateError, type QuorateErrorCode } from './errors.ts';

/**
 * How much a failure says about the request. `Refused`: it was not carried out, so anything may be sent again.
 * `Unknown`: it may have been, so only a request that is safe to repeat is. `Final`: trying again would not help.
 */
export type Certainty = 'Refused' | 'Unknown' | 'Final';

export type Failure = {
  readonly certainty: Certainty;
  /** Whether another member would say the same at present, so that only time helps. */
  readonly isClusterWide: boolean;
  readonly retryAfterMs: number;
  readonly error: QuorateError;
};

const FIRST_BACKOFF_MS = 50;
const LONGEST_BACKOFF_MS = 2_000;

export function failureOfAnswer(error: QuorateError, retryAfter: string | null): Failure {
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
      // These come from a proxy or load balancer in between, which does not say whether the member saw the request.
      const isPassing = error.status === 429 || (error.status >= 502 && error.status <= 504);
      return { certainty: isPassing ? 'Unknown' : 'Final', isClusterWide: false, retryAfterMs, error };
    }
    default:
      return { certainty: 'Final', isClusterWide: false, retryAfterMs, error };
  }
}

/** The failure behind what `fetch` threw, or behind an answer's body that broke off. */
export function failureOfException(exception: unknown, url: string): Failure {
  const { wasConnected, why } = describeConnectionFailure(exception, url);
  return {
    certainty: wasConnected ? 'Unknown' : 'Refused',
    isClusterWide: false,
    retryAfterMs: 0,
    error: new QuorateError('unreachable', `${url}: ${why}`, { cause: exception }),
  };
}

/** Whether the cause may soon be over: a member away, no leader, too much load. */
export function isPassing(error: QuorateError): boolean {
  return error.code === 'unreachable' || failureOfAnswer(error, null).certainty !== 'Final';
}

/**
 * A member gives these only after it has looked whether the write was carried out already, so they hold for an earlier attempt
 * whose answer was lost. No other refusal does: that attempt may be what filled the disk, or have met a member with other settings.
 */
const VERDICTS: ReadonlySet<QuorateErrorCode> = new Set([
  'precondition_failed',
  'key_not_found',
  'lease_not_found',
  'lease_exists',
  'compacted',
  'future_revision',
  'duplicate_key',
  'idempotency_key_reused',
  'revision_mismatch',
  'grant_conflict',
]);

/** `internal` is among them because a fault may strike after the write, while its answer is made. */
const IN_DOUBT: ReadonlySet<QuorateErrorCode> = new Set([
  'timeout',
  'outcome_unknown',
  'unreachable',
  'invalid_answer',
  'internal',
]);

/** Whether the error holds for all attempts of the write, and not for the last one alone. */
export function isVerdict({ code }: QuorateError): boolean {
  return VERDICTS.has(code);
}

/** Whether a write that ended with this error may have happened. */
export function isInDoubt({ code }: QuorateError): boolean {
  return IN_DOUBT.has(code);
}

/** The error of a write that failed with `cause` after an attempt that may have succeeded. */
export function unknownAfter(cause: unknown): QuorateError {
  if (cause instanceof QuorateError && isInDoubt(cause)) return cause;
  const status = cause instanceof QuorateError ? cause.status : 0;
  const why = cause instanceof Error ? cause.message : String(cause);
  const message = `the write may have been applied: a response was lost, and the retry failed: ${why}`;
  return new QuorateError('outcome_unknown', message, { status, cause });
}

/** Whether the members may let the call in with another token. */
export function isTokenRefused(error: unknown): boolean {
  return error instanceof QuorateError && (error.code === 'unauthenticated' || error.code === 'auth_outdated');
}

/**
 * How long to wait before the next attempt. A failure that concerns one member sends the request to the next at once,
 * until all were asked; each round doubles the wait. Half of it is random, so that clients cut off together do not
 * return together.
 *
 * @param attempts how many were made so far
 * @param random a number in [0, 1)
 */
export function delayBeforeRetryMs(failure: Failure, attempts: number, endpoints: number, random: number): number {
  const isRoundComplete = attempts % endpoints === 0;
  if (!isRoundComplete && !failure.isClusterWide) return 0;
  const rounds = Math.floor(attempts / endpoints);
  const backoffMs = Math.min(LONGEST_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** Math.min(rounds, 10));
  // The wait that the member asks for is the shortest: the jitter comes on top of it.
  return failure.retryAfterMs + backoffMs * (0.5 + random / 2);
}
