import { isKubeError, type KubeError } from '../../operator/kube/errors.ts';

/** Whether an API server that is asked again a moment later may answer. */
export function isPassing(error: unknown): error is KubeError {
  return isKubeError(error, 'Unreachable', 'Timeout', 'ServerError', 'TooManyRequests');
}

/** Passes over what may soon be over. */
export function ifPassing(error: unknown): undefined {
  if (!isPassing(error)) throw error;
}
