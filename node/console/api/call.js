/** Sends the console's requests. It renews the user's token, and repeats a write until its outcome is known. */
import { logInAgain, userHeaders, userName } from './user.js';

/**
 * @typedef {object} Call
 * @property {string} [method]
 * @property {Record<string, string>} [headers] an `authorization` header replaces the user's token
 * @property {string | Uint8Array<ArrayBuffer>} [body]
 * @property {AbortSignal | null} [signal] for reads only
 * @property {OnUnknown} [onUnknown] marks the request as a write
 */
/**
 * Called when a write may have been applied. The write is then repeated, unless this throws.
 * @typedef {(outcome: UnknownOutcome) => void} OnUnknown
 */

/** Well within the ten minutes for which the cluster remembers an idempotency key. */
const longestWriteMs = 120_000;
/** Each attempt gets this much longer than the previous one, so that a large value also crosses a slow link. */
const attemptStepMs = 15_000;
const retryMs = 1000;
/** The store returns these errors after it has looked up the idempotency key, so no attempt was applied. */
const conclusiveCodes = ['precondition_failed', 'lease_not_found', 'duplicate_key'];

/** An error response from the member or a proxy. Only the member's has a code. */
export class Refusal extends Error {
  code;
  status;

  /** @param {Partial<import('../../../client/api/errors.ts').ApiErrorBody['error']>} error */
  constructor(error, status = 0) {
    super(error.message ?? `the member returned HTTP ${status}`);
    this.code = error.code;
    this.status = status;
  }
}

/** A request that got no complete response. */
class NoResponse extends Error {
  constructor() {
    super(`no response from ${location.host}`);
  }
}

/** A write that may or may not have been applied. */
export class UnknownOutcome extends Error {
  /** @param {Error} cause why the last attempt failed */
  constructor(cause) {
    const why = mayHaveApplied(cause) ? 'the cluster has not confirmed it' : cause.message;
    super(`The change may or may not have been applied: ${why}. Check the stored data before you repeat it.`);
  }
}

/** @param {unknown} error */
export function codeOf(error) {
  return error instanceof Refusal ? error.code : undefined;
}

/**
 * @param {string} url
 * @param {Call} request
 * @returns {Promise<Response>}
 * @throws {UnknownOutcome} for a write. Any other error means that the write had no effect.
 */
export async function call(url, { onUnknown, ...request } = {}) {
  if (onUnknown === undefined) return send(url, request);
  const headers = { ...request.headers, 'idempotency-key': randomKey() };
  const author = userName();
  // Unlike performance.now(), this clock keeps running while the computer sleeps.
  const deadlineMs = Date.now() + longestWriteMs;
  for (let attempt = 1; ; attempt++) {
    try {
      const signal = AbortSignal.timeout(attempt * attemptStepMs);
      const response = await send(url, { ...request, headers, signal, author });
      return new Response(await response.arrayBuffer().catch(throwNoResponse));
    } catch (caught) {
      const error = /** @type {Error} */ (caught);
      if (conclusiveCodes.includes(codeOf(error) ?? '') || (attempt === 1 && !mayHaveApplied(error))) throw error;
      if (!mayHaveApplied(error) && !isTransient(error)) throw new UnknownOutcome(error);
      onUnknown(new UnknownOutcome(error));
      await new Promise((resolve) => setTimeout(resolve, retryMs));
      if (Date.now() > deadlineMs) throw new UnknownOutcome(error);
    }
  }
}

/**
 * @param {string} url
 * @param {Omit<Call, 'onUnknown'> & { author?: string | null }} request `author`: the only user who may send it
 * @returns {Promise<Response>}
 */
async function send(url, request, mayLogIn = request.headers?.['authorization'] === undefined) {
  if (request.author !== undefined && request.author !== userName())
    throw new Refusal({ code: 'unauthenticated', message: 'the session that started it has ended' }, 401);
  const headers = { ...userHeaders(), ...request.headers };
  const response = await fetch(url, { cache: 'no-store', ...request, headers }).catch(throwNoResponse);
  if (response.ok && isWebPage(response))
    throw new Error("a proxy returned a web page instead of the member's response: reload to log in again");
  if (response.ok) return response;
  const refusal = new Refusal((await response.json().catch(() => null))?.error ?? {}, response.status);
  // A token can expire, and is invalidated when users change. In both cases the request had no effect.
  if (!mayLogIn || (refusal.code !== 'unauthenticated' && refusal.code !== 'auth_outdated')) throw refusal;
  const isRenewed = await logInAgain().catch((error) => {
    throw new Refusal({ code: 'not_ready', message: `cannot renew your login: ${error.message}` }, 503);
  });
  if (isRenewed) return send(url, request, false);
  throw new Refusal({ code: 'unauthenticated', message: refusal.message }, 401);
}

/** A proxy's own 5xx response does not tell whether the member got the request. @param {Error} error */
function mayHaveApplied(error) {
  if (!(error instanceof Refusal)) return error instanceof NoResponse;
  return error.code === undefined ? error.status >= 500 : error.status === 504 || error.code === 'internal';
}

/** @param {Error} error */
function isTransient(error) {
  return error instanceof Refusal && (error.status === 429 || error.status === 503);
}

/** @returns {never} */
function throwNoResponse() {
  throw new NoResponse();
}

/** `crypto.randomUUID` is missing on a page that is served over plain HTTP. */
function randomKey() {
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(16)).join('-');
}

/** @param {Response} response */
function isWebPage({ headers }) {
  return /^text\/html\b/i.test(headers.get('content-type') ?? '') && !headers.has('x-quorate-version');
}
