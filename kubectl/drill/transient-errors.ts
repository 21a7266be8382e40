import { isKubeError, type KubeError } from '../../operator/kube/errors.ts';

/** Whether an API server that is asked again a moment later may answer. */
export function isTransient(error: unknown): error is KubeError {
  return isKubeError(error, 'Unreachable', 'Timeout', 'ServerError', 'TooManyRequests');
}

/** Passes over what may soon be over. */
export function ignoreTransient(error: unknown): undefined {
  if (!isTransient(error)) throw error;
}
