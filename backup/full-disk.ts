import { isDiskFull } from '../node/data-directory/errors.ts';
import { BackupError } from './error.ts';

/**
 * Replaces a disk-full error with one that has this message, because the system error names neither the disk nor a
 * remedy. Returns other errors unchanged.
 */
export function ifDiskIsFull(error: unknown, message: string): unknown {
  return isDiskFull(error) ? new BackupError(message, { cause: error }) : error;
}
