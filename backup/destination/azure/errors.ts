/** Translates SDK errors, which do not name the blob and contain extra lines for Azure support. */
import { BackupError } from '../../error.ts';
import { ObjectExists, ObjectMissing, StoreUnavailable } from '../types.ts';

export function toBackupError(error: unknown, address: string): BackupError {
  if (error instanceof BackupError) return error;
  if (!(error instanceof Error)) return new BackupError(`${address}: ${String(error)}`);
  const options = { cause: error };
  const { code = error.name, statusCode: status } = error as { code?: string; statusCode?: number };
  if (code === 'BlobAlreadyExists') return new ObjectExists(address, options);
  if (code === 'BlobNotFound') return new ObjectMissing(address, options);
  const [what] = error.message.split('\n');
  const message = `${address}: ${what} (${/^Credential|Authentication/.test(error.name) ? HINT : code})`;
  // No status means a network error.
  const isRetryable = status === undefined || status === 408 || status === 429 || status >= 500;
  return isRetryable ? new StoreUnavailable(message, options) : new BackupError(message, options);
}

const HINT = 'set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN, or configure a managed or workload identity';
