/** Decodes the request of a batch. No call starts unless the whole request is valid. */

import { type ApiBatchCall, MAX_BATCH_CALLS, MAX_CALL_BYTES } from '../../../client/api/batch.ts';
import { RETRY_AGE_HEADER } from '../../../client/api/headers.ts';
import { parseJson } from '../server/body.ts';
import type { Call, CallRequest } from '../server/call.ts';
import { invalid } from '../server/errors.ts';

type Entry = { readonly request: CallRequest; readonly body: Buffer };

const FIELDS = ['method', 'path', 'headers', 'body_bytes'];
const METHODS = ['GET', 'PUT', 'DELETE', 'POST'];
/** Credentials belong to the batch, where a proxy can check or add them. */
const HEADERS = ['accept', 'idempotency-key', 'if-match', 'if-none-match', RETRY_AGE_HEADER];
const PATH = /^\/[!-~]*$/;
const HEADER_VALUE = /^[ -~]*$/;
const NEWLINE = 0x0a;

export async function readBatch(batch: Call, frame: Buffer): Promise<Entry[]> {
  let offset = frame.indexOf(NEWLINE) + 1 || frame.length;
  const calls = await parseJson(batch, frame.subarray(0, offset), checkCalls);
  const declaredBytes = calls.reduce((sum, { body_bytes = 0 }) => sum + body_bytes, 0);
  if (declaredBytes !== frame.length - offset)
    throw invalid(`the calls declare ${declaredBytes} bytes of bodies, but ${frame.length - offset} bytes follow`);
  const { socket } = batch.request;
  const { authorization } = batch.request.headers;
  return calls.map(({ method, path, headers, body_bytes = 0 }) => {
    const body = frame.subarray(offset, offset + body_bytes);
    offset += body_bytes;
    return { request: { method, url: path, headers: { authorization, ...headers }, socket }, body };
  });
}

function checkCalls(json: unknown): ApiBatchCall[] {
  if (!Array.isArray(json) || json.length === 0 || json.length > MAX_BATCH_CALLS)
    throw invalid(`the first line of a batch must be a JSON array of 1 to ${MAX_BATCH_CALLS} calls`);
  for (const [index, call] of json.entries()) {
    const problem = findProblem(call);
    if (problem !== null) throw invalid(`call ${index} of the batch: ${problem}`);
  }
  return json;
}

function findProblem(call: unknown): string | null {
  if (!hasOnly(call, FIELDS)) return `it must be an object with the fields ${FIELDS.join(', ')}`;
  const { method, path, headers = {}, body_bytes: bytes = 0 } = call;
  if (!METHODS.includes(method as string)) return `'method' must be one of ${METHODS.join(', ')}`;
  if (typeof path !== 'string' || path.length > MAX_CALL_BYTES || !PATH.test(path))
    return `'path' must be a percent-encoded path of at most ${MAX_CALL_BYTES} bytes`;
  if (typeof bytes !== 'number' || !Number.isInteger(bytes) || bytes < 0 || bytes > MAX_CALL_BYTES)
    return `'body_bytes' must be a whole number from 0 to ${MAX_CALL_BYTES}`;
  if (!hasOnly(headers, HEADERS) || !Object.values(headers).every(isHeaderValue))
    return `'headers' must be an object with ASCII text for any of ${HEADERS.join(', ')}`;
  return null;
}

function hasOnly(json: unknown, names: readonly string[]): json is Record<string, unknown> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return false;
  return Object.keys(json).every((name) => names.includes(name));
}

function isHeaderValue(value: unknown): boolean {
  return typeof value === 'string' && HEADER_VALUE.test(value);
}
