/** Errors for users: the SDK's own say neither which object they are about, nor what is to be set. */
import { BackupError, LastingError } from '../../error.ts';
import { ObjectExists, ObjectMissing, StoreUnavailable } from '../types.ts';

const HINTS: ReadonlyMap<string, string> = new Map([
  ['CredentialsProviderError', 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'],
]);

export function toBackupError(error: unknown, address: string): BackupError {
  if (!(error instanceof Error)) return new BackupError(`${address}: ${String(error)}`);
  const options = { cause: error };
  if (error.message === 'Region is missing') {
    return new LastingError(`${address}: no region is configured: set AWS_REGION`, options);
  }
  const code = codeOf(error);
  if (code === 'PreconditionFailed') return new ObjectExists(address, options);
  if (code === 'NoSuchKey' || code === 'NotFound') return new ObjectMissing(address, options);
  const message = `${address}: ${error.message || code} (${HINTS.get(code) ?? code})`;
  return mayPass(error, code) ? new StoreUnavailable(message, options) : new BackupError(message, options);
}

/** What the store, or the system, calls an error. */
export function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return '';
  return 'code' in error ? String(error.code) : error.name;
}

/** Whether the same request may succeed some seconds later. */
function mayPass(error: Error, code: string): boolean {
  const { httpStatusCode: status } = (error as { $metadata?: { httpStatusCode?: number } }).$metadata ?? {};
  // Without an answer it is the network. A 409 is another request for the same object, and a 400 may be a slow one.
  if (status === undefined || status === 409 || status === 429 || code === 'RequestTimeout') return true;
  return status >= 500 && code !== 'NotImplemented';
}
