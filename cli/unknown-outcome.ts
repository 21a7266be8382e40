/**
 * A change whose response is lost may still take effect. A user who reads the error as a failure might repeat the change
 * elsewhere, or restore an older backup.
 */
import { type InternalCallOptions, ON_FAILURE } from '../client/calls/caller.ts';
import { describeConnectionFailure } from '../client/calls/connection-errors.ts';
import { failureOfResponse, isInDoubt } from '../client/calls/retry.ts';
import { QuorateError } from '../client/errors.ts';

/** The change failed, but may have been applied. */
export class UnknownOutcomeError extends QuorateError {}

/**
 * Makes a change. If its outcome is unknown, the error keeps its code, and ends with the advice.
 *
 * @param advice says what may have happened, and how to find out
 * @param change passes the options on to the client, because a retry's error says nothing about earlier attempts
 */
export async function warnIfUnknown<T>(
  advice: string,
  change: (options: InternalCallOptions) => Promise<T>,
): Promise<T> {
  let hasLostResponse = false;
  const observe = (error: QuorateError): void => {
    hasLostResponse ||= mayHaveBeenApplied(error);
  };
  try {
    return await change({ [ON_FAILURE]: observe });
  } catch (error) {
    if (!(error instanceof QuorateError) || !isInDoubt(error)) throw error;
    if (!hasLostResponse && !mayHaveBeenApplied(error)) throw error;
    throw new UnknownOutcomeError(error.code, `${error.message}; ${advice}`, { status: error.status, cause: error });
  }
}

function mayHaveBeenApplied(error: QuorateError): boolean {
  if (error.code !== 'unreachable')
    return error.code === 'internal' || failureOfResponse(error, null).certainty === 'Unknown';
  return describeConnectionFailure(error, '').wasConnected;
}
