import { isError } from './calls/is-error.ts';
import { QuorateError } from './errors.ts';

/**
 * Passes a failure of background work to the application's `onError`. If that throws, the work continues, and the
 * exception becomes an unhandled rejection, as in any asynchronous listener.
 */
export function reportError(onError: ((error: QuorateError) => unknown) | undefined, failure: unknown): void {
  const error =
    failure instanceof QuorateError
      ? failure
      : new QuorateError('internal', isError(failure) ? failure.message : String(failure), { cause: failure });
  void (async () => onError?.(error))();
}
