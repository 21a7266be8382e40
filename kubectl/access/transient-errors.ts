import { isKubeError, type KubeError } from '../../operator/kube/errors.ts';

/** Whether a request to the API server may succeed if it is retried shortly. */
export function isTransient(error: unknown): error is KubeError {
  return isKubeError(error, 'Unreachable', 'Timeout', 'ServerError', 'TooManyRequests');
}

/** Ignores a transient error and rethrows any other. */
export function ignoreTransient(error: unknown): undefined {
  if (!isTransient(error)) throw error;
}
