/**
 * Says why a snapshot source could not be read. Such a source is never quoted, nor is another program's message about
 * it: if the source is mistyped, any part of it may be a secret, even what parses as its host or path. A description
 * consists only of an HTTP status, an error code and fixed text.
 */

export type SourceFailure = {
  readonly cause: string;
  /** What the user should check. */
  readonly advice: string;
};

const ADDRESS_ADVICE = "check the URL's host and port, and percent-encode special characters in a password";
const CREDENTIALS_ADVICE = "check the URL's credentials, and whether a presigned URL has expired";

const ADVICE_BY_STATUS: ReadonlyMap<number, string> = new Map([
  [401, CREDENTIALS_ADVICE],
  [403, CREDENTIALS_ADVICE],
  [404, "check the URL's path"],
  [407, "check the proxy's credentials"],
]);

/** `fetch` gives these failures a constant message, but no code. */
const FAILURES_BY_MESSAGE: ReadonlyMap<string, SourceFailure> = new Map([
  ['bad port', { cause: 'the Fetch standard blocks this port', advice: 'serve the snapshot on another port' }],
  ['redirect count exceeded', { cause: 'too many redirects', advice: "check the server's redirects" }],
]);

export function formatFailure({ cause, advice }: SourceFailure): string {
  return `${cause} (${advice})`;
}

export function explainStatus(status: number): SourceFailure {
  return { cause: `HTTP ${status}`, advice: ADVICE_BY_STATUS.get(status) ?? "check the URL, and the server's log" };
}

/** @param error what `fetch` or the body of its response threw */
export function explainRequestError(error: unknown): SourceFailure {
  const root = findRootCause(error);
  const message = root instanceof Error ? root.message : '';
  // undici has no field for the status with which a proxy refuses a request.
  const [, proxyStatus] = /^Proxy [\w ]+\((\d{3})\)/.exec(message) ?? [];
  if (proxyStatus === '407') return explainStatus(407);
  if (proxyStatus !== undefined)
    return { cause: `HTTP ${proxyStatus}`, advice: "check the proxy's rules and NO_PROXY" };
  const code = findCode(root);
  if (code === null) return FAILURES_BY_MESSAGE.get(message) ?? { cause: 'the request failed', advice: ADDRESS_ADVICE };
  if (/CERT|SSL|TLS/.test(code)) return { cause: code, advice: "check the URL's scheme, and the server's certificate" };
  const isBroken = code === 'ECONNRESET' || code === 'UND_ERR_SOCKET';
  return { cause: code, advice: isBroken ? 'the connection broke: check the server and the network' : ADDRESS_ADVICE };
}

export function explainFileError(error: unknown): SourceFailure {
  const code = findCode(error) ?? 'an unknown error';
  const isDiskFull = code === 'ENOSPC' || code === 'EDQUOT';
  return { cause: code, advice: isDiskFull ? 'check the free disk space' : "check the file's path and permissions" };
}

function findRootCause(error: unknown): unknown {
  // A name with several addresses fails with one error for each.
  if (error instanceof AggregateError) return findRootCause(error.errors[0]);
  // `fetch` wraps a proxy's refusal twice.
  return error instanceof Error && error.cause instanceof Error ? findRootCause(error.cause) : error;
}

function findCode(error: unknown): string | null {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : null;
}
