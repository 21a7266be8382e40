/** Converts store errors to request errors. */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { DataDamaged } from '../../data-directory/errors.ts';
import { StoreError } from '../../store/commands/index.ts';
import type { Failed, LeaseId } from '../../store/types.ts';

export async function asRequestErrors<T>(action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw toRequestError(error);
  }
}

/** The error for a command that was rejected at apply time and therefore changed nothing. */
export function refusalOf({ code, message }: Failed): RequestError {
  return new RequestError(code, message);
}

export function toRequestError(error: unknown): unknown {
  if (error instanceof DataDamaged)
    return new RequestError('parked', `this member is parked (Damaged): ${error.message}`);
  if (!(error instanceof StoreError)) return error;
  const detail = error.compactedRevision === null ? {} : { compacted_revision: error.compactedRevision };
  return new RequestError(error.code, error.message, detail);
}

export function leaseNotFound(id: LeaseId): RequestError {
  return new RequestError('lease_not_found', `lease ${id} does not exist or has expired`);
}
