/** Increments counters. */

import type { ApiIncrementResponse } from '../api/keys.ts';
import { checkOptions } from '../arguments.ts';
import type { Bytes } from '../bytes.ts';
import type { Caller } from '../calls/caller.ts';
import { write } from '../calls/requests.ts';
import { QuorateError } from '../errors.ts';
import { type IncrementOptions, incrementOptions } from '../options.ts';
import { type IncrementResponse, incrementRequest, incrementResponse } from './transaction.ts';

/** How members before 0.14.0 refuse an increment in a transaction. They have no error code for it. */
const UNKNOWN_OPERATION = "unknown field 'increment'; allowed fields are put, delete, get, txn";

export async function increment(
  caller: Caller,
  key: Bytes,
  by: number,
  options: IncrementOptions,
): Promise<IncrementResponse> {
  checkOptions(options, incrementOptions);
  const request = {
    method: 'POST',
    path: '/v1/increment',
    body: incrementRequest(key, by, options),
    bodyLimit: 'max_json_bytes',
    isBatchable: true,
    takes: incrementOptions,
  } as const;
  try {
    return incrementResponse(await write<ApiIncrementResponse>(caller, request, options));
  } catch (error) {
    throw error instanceof QuorateError && error.code === 'not_found' ? memberTooOld(error) : error;
  }
}

/** Explains a transaction's error if its member does not know increments. */
export function explainUnknownIncrement(error: unknown): never {
  throw error instanceof QuorateError && error.message.endsWith(UNKNOWN_OPERATION) ? memberTooOld(error) : error;
}

function memberTooOld(cause: QuorateError): QuorateError {
  const message = 'the member is too old for increments: upgrade all members to 0.14.0 or later';
  return new QuorateError('invalid_request', message, { status: cause.status, cause });
}
