/** Tells a call that a cluster has refused, and why, from one of which nobody knows what came. */
import { QuorateError } from '../client/errors.ts';
import { isInDoubt, isPassing } from '../client/retry.ts';

/**
 * Whether a cluster has refused a call. Only then may a source that was to stop go on: any other call may have been carried out, also
 * one to which a proxy answered.
 */
export function isRefusal(error: unknown): boolean {
  return error instanceof QuorateError && !isInDoubt(error) && !isPassing(error);
}

/** Whether the cluster has said that it does not follow the source, also where the answer to an attempt before was lost. */
export function isNotFollowing(error: unknown): error is QuorateError {
  return error instanceof QuorateError && (error.code === 'follower' || isNotFollowing(error.cause));
}
