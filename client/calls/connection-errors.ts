/** Describes why a request got no response, with a hint for common configuration mistakes. */
import { isError } from './is-error.ts';

/** Error codes that mean that no connection was established, so nothing was sent. */
const NOT_CONNECTED = new Map([
  ['ECONNREFUSED', 'connection refused'],
  ['ENOTFOUND', 'host name not found'],
  ['EAI_AGAIN', 'temporary failure in name resolution'],
  ['EHOSTUNREACH', 'host unreachable'],
  ['ENETUNREACH', 'network unreachable'],
  ['UND_ERR_CONNECT_TIMEOUT', 'connection timed out'],
]);

/** Deno's errors have no code, so only this text shows that no connection was established. It captures the reason. */
const DENO_NOT_CONNECTED = /client error \(Connect\): tcp connect error: (.*)/;

/** The message of `fetch` for a port that the Fetch standard blocks, such as 6000. */
const BLOCKED_PORT = 'bad port';

/** OpenSSL's error codes for a certificate that does not chain to a trusted CA. */
const UNTRUSTED: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** The error codes of Node.js and OpenSSL for a certificate that either side cannot use or does not accept. */
const CERTIFICATE_CODE = /CERT|CRL|X509|_CA$|^UNABLE_TO_|^(?:INVALID_PURPOSE|PATH_LENGTH_EXCEEDED|UNSPECIFIED)$/;

const LOOPBACK_URL = /^https?:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?:[:/]|$)/;

/** Classifies an error by its innermost cause. `Closed`: the server closed the connection without a response. */
export function classifyConnectionError(exception: unknown): 'Refused' | 'Certificate' | 'Closed' | 'Other' {
  const errors = errorsWithin(exception);
  const code = findCode(errors) ?? '';
  if (code === 'ECONNREFUSED') return 'Refused';
  if (CERTIFICATE_CODE.test(code)) return 'Certificate';
  return isClosedWithoutResponse(errors) ? 'Closed' : 'Other';
}

export function isBlockedPort(exception: unknown): boolean {
  return errorsWithin(exception).some(({ message }) => message === BLOCKED_PORT);
}

export type ConnectionFailure = {
  /** Whether the request may have reached the member. */
  readonly wasConnected: boolean;
  readonly why: string;
};

/** @param exception the error from `fetch`, or from reading the response body */
export function describeConnectionFailure(exception: unknown, url: string): ConnectionFailure {
  const errors = errorsWithin(exception);
  const code = findCode(errors);
  const wasConnected = !isUnsent(errors, code ?? '');
  const message = errors.findLast((error) => error.message !== '')?.message ?? String(exception);
  const notConnected = NOT_CONNECTED.get(code ?? '') ?? DENO_NOT_CONNECTED.exec(message)?.[1];
  if (notConnected !== undefined) return { wasConnected, why: notConnected };
  const why = mistakeBehind(errors, code, url) ?? (code === undefined ? message : `${message} (${code})`);
  return { wasConnected, why: LOOPBACK_URL.test(url) ? withPublishedPortHint(why, errors) : why };
}

const unsentErrors = new WeakSet<Error>();

/** Lets a transport record that a request failed before it had a connection. A timeout does not show that itself. */
export function markAsUnsent(error: unknown): void {
  if (isError(error)) unsentErrors.add(error);
}

/** Whether the errors prove that the request never reached a member. */
function isUnsent(errors: readonly SystemError[], code: string): boolean {
  if (CERTIFICATE_CODE.test(code) || errors.some((error) => unsentErrors.has(error))) return true;
  // An established connection fails with the same codes when the route is lost, possibly after the request was sent.
  if (NOT_CONNECTED.has(code)) return !errors.some(({ syscall }) => syscall === 'read' || syscall === 'write');
  return errors.some(
    ({ syscall, message }) =>
      syscall === 'connect' ||
      syscall === 'getaddrinfo' ||
      message === BLOCKED_PORT ||
      DENO_NOT_CONNECTED.test(message),
  );
}

/** On loopback, Docker's proxy accepts the connection. If the container refuses it, the proxy closes or resets it. */
function withPublishedPortHint(why: string, errors: readonly SystemError[]): string {
  const hint = "a container's published port has no listener (check --listen-client)";
  if (isClosedWithoutResponse(errors)) return `${hint}, or ${why}`;
  return findCode(errors) === 'ECONNRESET' ? `${why}, as when ${hint}` : why;
}

/** Returns a hint if the errors suggest a configuration mistake. */
function mistakeBehind(errors: readonly SystemError[], code: string | undefined, url: string): string | null {
  if (errors.some(({ name }) => name === 'HTTPParserError'))
    return "the server does not speak HTTP; check that this is a member's client port";
  if (isBlockedPort(errors[0])) return 'fetch blocks this port; use another port, or nodeFetch on Node.js';
  if (code === 'ERR_SSL_WRONG_VERSION_NUMBER') return 'the server does not speak TLS; try http:// instead of https://';
  if (code !== undefined && UNTRUSTED.has(code))
    return `the server's certificate is not signed by a trusted CA; trust the CA that issued it (${code})`;
  if (code === 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED') return 'the server requires a client certificate';
  // A member closes a connection without TLS, or without a required certificate, before it reads the request. A crash
  // looks the same, so this is only a suggestion.
  if (!isClosedWithoutResponse(errors)) return null;
  const question = url.startsWith('https:')
    ? 'check whether it requires a client certificate, or a different one'
    : 'try https:// instead of http://';
  return `the server closed the connection without a response; ${question}`;
}

type SystemError = Error & {
  readonly code?: string;
  readonly syscall?: string;
  readonly socket?: { readonly bytesRead?: number };
};

function findCode(errors: readonly SystemError[]): string | undefined {
  if (errors.some(({ message }) => DENO_NOT_CONNECTED.exec(message)?.[1]?.startsWith('Connection refused')))
    return 'ECONNREFUSED';
  return errors.findLast((error) => typeof error.code === 'string')?.code;
}

function isClosedWithoutResponse(errors: readonly SystemError[]): boolean {
  return errors.some(({ socket }) => socket?.bytesRead === 0);
}

/** Flattens an error and its causes. Node tries all addresses of a name and reports an AggregateError. */
function errorsWithin(exception: unknown): SystemError[] {
  const errors: SystemError[] = [];
  for (let error = exception; isError(error);) {
    errors.push(error);
    error = 'errors' in error && Array.isArray(error.errors) ? error.errors[0] : error.cause;
  }
  return errors;
}
