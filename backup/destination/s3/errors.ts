/** Translates SDK errors, which name neither the object nor the setting to change. */
import { STATUS_CODES } from 'node:http';
import { describeFailedRequest, findProxyProblem } from '../../../platform/runtime/proxy/variables.ts';
import { BackupError, PermanentError } from '../../error.ts';
import { ObjectExists, ObjectMissing, ObjectOffline, StoreUnavailable } from '../types.ts';
import { ignoredProxyOf, proxyOf } from './proxy.ts';

const HINTS: ReadonlyMap<string, string> = new Map([
  ['CredentialsProviderError', 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'],
]);

/** The store does not accept the credentials themselves. A process gets new ones only when it starts. */
const REFUSED_CREDENTIALS: ReadonlySet<string> = new Set([
  'InvalidAccessKeyId',
  'SignatureDoesNotMatch',
  'ExpiredToken',
  'InvalidToken',
]);

export function toBackupError(error: unknown, address: string): BackupError {
  if (!(error instanceof Error)) return new BackupError(`${address}: ${String(error)}`);
  const options = { cause: error };
  if (error.message === 'Region is missing') {
    return new PermanentError(`${address}: no region is configured: set AWS_REGION`, options);
  }
  const code = codeOf(error);
  if (code === 'PreconditionFailed') return new ObjectExists(address, options);
  if (code === 'NoSuchKey' || code === 'NotFound') return new ObjectMissing(address, options);
  if (code === 'InvalidObjectState') return new ObjectOffline(address, options);
  const status = statusOf(error);
  // For a response that is not XML, such as a proxy's error page, the SDK adds a line of advice for programmers.
  const what = isBodiless(error)
    ? 'the request failed'
    : error.message.replace(/\s*Deserialization error:.*/s, '') || code;
  const proxy = proxyOf(error);
  const detail = findProxyProblem(proxy) ?? HINTS.get(code) ?? code;
  const failure = describeFailedRequest(`${address}: ${what} (${detail})`, proxy, status);
  const ignored = ignoredProxyOf(error);
  const message = ignored === null ? failure : `${failure}; ${ignored}`;
  if (status === 401 || REFUSED_CREDENTIALS.has(code)) return new PermanentError(message, options);
  return isRetryable(status, code) ? new StoreUnavailable(message, options) : new BackupError(message, options);
}

/** The error code of the store or the operating system. */
export function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return '';
  // S3 names its generic errors after their status, such as `ServiceUnavailable`.
  if (isBodiless(error)) return STATUS_CODES[statusOf(error) ?? 0]?.replaceAll(' ', '') ?? error.name;
  return 'code' in error ? String(error.code) : error.name;
}

/** A response to HEAD has no body, and so neither a code nor a message. */
function isBodiless(error: Error): boolean {
  return error.name === 'Unknown';
}

function statusOf(error: Error & { readonly $metadata?: { readonly httpStatusCode?: number } }): number | undefined {
  return error.$metadata?.httpStatusCode;
}

/** Whether a retry may succeed. */
function isRetryable(status: number | undefined, code: string): boolean {
  // No status means a network error. Status 409 means a concurrent request for the same object. `RequestTimeout` is
  // temporary although its status is 400.
  if (status === undefined || status === 409 || status === 429 || code === 'RequestTimeout') return true;
  return status >= 500 && code !== 'NotImplemented';
}
