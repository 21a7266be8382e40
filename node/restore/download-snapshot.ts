/** Downloads a snapshot over HTTP into a file, resuming after a broken connection. */
import { open } from 'node:fs/promises';
import querystring from 'node:querystring';
import { setTimeout as delay } from 'node:timers/promises';
import type { Log } from '../../platform/runtime/log.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import {
  explainRequestError,
  explainStatus,
  formatFailure,
  type SourceFailure,
} from '../../platform/runtime/source-failure.ts';
import { parseHttpUrl } from '../../platform/runtime/url-secrets.ts';

export type DownloadOptions = {
  /** An HTTP or HTTPS URL. A user and password in it are sent as basic authentication. */
  readonly source: string;
  /** The destination file. Any existing content is replaced. */
  readonly downloadTo: string;
  readonly signal: AbortSignal;
  readonly log: Log;
  readonly fetch?: ((url: URL, init: RequestInit) => Promise<Response>) | undefined;
};

/**
 * The download fails after this many consecutive attempts without progress. Retrying lets it survive a server restart.
 */
const MAX_ATTEMPTS = 5;
const RETRY_MS = 500;
const SILENCE_TIMEOUT_MS = 30_000;
const PROGRESS_EVERY_BYTES = 64 << 20;
const TRANSFER_ADVICE = 'check the server and the network';

/**
 * @throws RequestError `invalid_request` if the snapshot is missing or forbidden, or `not_ready` if a retry may succeed
 * @throws a system error if the file cannot be written
 */
export async function downloadSnapshot(options: DownloadOptions): Promise<void> {
  const { downloadTo, signal } = options;
  const file = await open(downloadTo, 'w', 0o600);
  const progress: Progress = { sizeBytes: 0, version: null };
  try {
    for (let attempt = 1; ; attempt++) {
      const before = progress.sizeBytes;
      const failure = await receive(options, progress, async (chunk) => {
        await file.write(chunk, 0, chunk.length, progress.sizeBytes);
        progress.sizeBytes += chunk.length;
      });
      if (failure === null) break;
      if (progress.sizeBytes > before) attempt = 0;
      if (attempt >= MAX_ATTEMPTS || signal.aborted) {
        throw new RequestError('not_ready', `cannot fetch the snapshot: ${formatFailure(failure)}`);
      }
      options.log('warn', 'snapshot_download_interrupted', {
        received_bytes: progress.sizeBytes,
        reason: failure.cause,
      });
      await delay(RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
    // If the snapshot on the server was replaced by a shorter one between attempts, this file still has excess bytes.
    await file.truncate(progress.sizeBytes);
  } finally {
    await file.close();
  }
}

/**
 * The number of bytes received, and the version (ETag or Last-Modified) that they belong to. Bytes of a different
 * version must not be appended.
 */
type Progress = { sizeBytes: number; version: string | null };

/** Makes one download attempt. Returns null if the download is complete, or else the reason why not. */
async function receive(
  { source, signal, log, fetch = globalThis.fetch }: DownloadOptions,
  progress: Progress,
  write: (chunk: Uint8Array) => Promise<void>,
): Promise<SourceFailure | null> {
  const { url, headers } = requestFor(source);
  const silence = new AbortController();
  const timer = setTimeout(() => silence.abort(), SILENCE_TIMEOUT_MS);
  try {
    const response = await fetch(url, {
      headers: { ...headers, ...rangeFrom(progress) },
      signal: AbortSignal.any([signal, silence.signal]),
    });
    const { status } = response;
    if (!response.ok) {
      await response.body?.cancel();
      if (status === 416) progress.version = null;
      const failure = explainStatus(status);
      if (status >= 500 || status === 429 || status === 408 || status === 416) return failure;
      throw new RequestError('invalid_request', `the snapshot URL returned ${formatFailure(failure)}`);
    }
    if (status !== 206) progress.sizeBytes = 0;
    progress.version = versionOf(response);
    let reported = progress.sizeBytes;
    const expectedBytes = expectedSize(response, progress.sizeBytes);
    for await (const chunk of response.body!) {
      timer.refresh();
      await write(chunk);
      if (progress.sizeBytes - reported < PROGRESS_EVERY_BYTES) continue;
      reported = progress.sizeBytes;
      log('info', 'snapshot_downloading', { received_bytes: reported, expected_bytes: expectedBytes });
    }
    if (expectedBytes === null || progress.sizeBytes === expectedBytes) return null;
    return { cause: `the server sent ${progress.sizeBytes} of ${expectedBytes} bytes`, advice: TRANSFER_ADVICE };
  } catch (error) {
    if (error instanceof RequestError || (error instanceof Error && 'syscall' in error)) throw error; // a local disk error
    if (hasUnknownCa(error)) {
      const advice = 'set NODE_EXTRA_CA_CERTS to a file that contains the CA certificate';
      throw new RequestError('invalid_request', `https: the server has a certificate from an unknown CA: ${advice}`);
    }
    if (silence.signal.aborted) return { cause: 'no data received for 30 s', advice: TRANSFER_ADVICE };
    if (signal.aborted && error === signal.reason) return { cause: 'this member is stopping', advice: 'try again' };
    return explainRequestError(error);
  } finally {
    clearTimeout(timer);
  }
}

/** Moves credentials to a header, because `fetch` rejects a URL that has them, and quotes it in the error. */
function requestFor(source: string): { readonly url: URL; readonly headers: Record<string, string> } {
  const url = parseHttpUrl(source);
  if (url === null) {
    const advice = 'use http:// or https://, and percent-encode special characters in a password';
    throw new RequestError('invalid_request', `the snapshot URL is invalid: ${advice}`);
  }
  if (url.username === '' && url.password === '') return { url, headers: {} };
  const credentials = Buffer.from(querystring.unescape(`${url.username}:${url.password}`));
  url.username = '';
  url.password = '';
  return { url, headers: { Authorization: `Basic ${credentials.toString('base64')}` } };
}

function rangeFrom({ sizeBytes, version }: Progress): Record<string, string> {
  if (sizeBytes === 0 || version === null) return {};
  return { Range: `bytes=${sizeBytes}-`, 'If-Range': version };
}

/** The validator for the next range request, which must be a strong one (RFC 9110, section 13.1.5). */
function versionOf({ headers }: Response): string | null {
  const etag = headers.get('etag');
  return etag !== null && !etag.startsWith('W/') ? etag : headers.get('last-modified');
}

function expectedSize({ headers }: Response, receivedBytes: number): number | null {
  const length = headers.get('content-length');
  // With a content encoding, the decoded body is longer than Content-Length.
  if (length === null || headers.has('content-encoding')) return null;
  return receivedBytes + Number(length);
}

/** OpenSSL's error codes for a certificate from an unknown CA. */
const UNKNOWN_CA: ReadonlySet<unknown> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

function hasUnknownCa(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof Error && 'code' in cause && UNKNOWN_CA.has(cause.code);
}
