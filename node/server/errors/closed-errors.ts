/** The errors that a member returns once it no longer serves requests. */
import { RequestError } from '../../../platform/runtime/request-error.ts';

export type ClosedReason = 'Removed' | 'Stopping';

const WHAT: Readonly<Record<ClosedReason, { readonly certain: string; readonly uncertain: string }>> = {
  Removed: {
    certain: 'this member was removed from its cluster',
    uncertain: 'this member was removed before the outcome of the write was known',
  },
  Stopping: {
    certain: 'this member is stopping',
    uncertain: 'this member is stopping, and the outcome of the write is unknown',
  },
};

/** The error for a request that certainly had no effect. */
export function closed(reason: ClosedReason): RequestError {
  return new RequestError(reason === 'Removed' ? 'parked' : 'stopping', `${WHAT[reason].certain}: use another member`);
}

/** The error for a write that was already handed to a leader, so that its outcome is unknown. */
export function closedBeforeOutcome(reason: ClosedReason): RequestError {
  return new RequestError(
    'outcome_unknown',
    `${WHAT[reason].uncertain}: read the key to check, or retry with an Idempotency-Key`,
  );
}
