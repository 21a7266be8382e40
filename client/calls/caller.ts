/** Executes calls: selects the endpoint, retries when that is safe, and enforces the deadline. */

import { type ApiUploads, UPLOAD_HEADER } from '../api/uploads.ts';
import { abortSignal, checkOptions, duration, type Kinds } from '../arguments.ts';
import { ConnectionRefusedError, errorFromResponse, type QuorateError } from '../errors.ts';
import { waitMs } from '../wait.ts';
import { AttemptTimer } from './attempt-timer.ts';
import { type CacheOption, detectCacheOption } from './caching.ts';
import { classifyConnectionError } from './connection-errors.ts';
import type { Credentials, Token } from './credentials.ts';
import { readJson } from './response-body.ts';
import {
  delayBeforeRetryMs,
  type Failure,
  type FailureListener,
  failureOfException,
  failureOfResponse,
  isVerdict,
  LONGEST_WRITE_MS,
  unknownAfter,
} from './retry.ts';
import { LARGE_BODY_BYTES, Uplink } from './uplink.ts';

export type CallOptions = {
  /** Cancels the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** The timeout of the whole call, including retries. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
};

export const callOptions: Kinds<CallOptions> = { signal: abortSignal, timeoutMs: duration };

/** The key of an internal call option, which receives each transient failure while the call is still retrying. */
export const ON_FAILURE: unique symbol = Symbol('onFailure');
export type ObservedCallOptions = CallOptions & { readonly [ON_FAILURE]?: FailureListener };

export type Request = {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: URLSearchParams;
  readonly headers?: Readonly<Record<string, string>>;
  /** The request body. An object is sent as JSON. */
  readonly body?: string | Uint8Array<ArrayBuffer> | object;
  /**
   * Whether the request can be retried after an unknown outcome. Attempts must still not overlap: hedging a watch,
   * snapshot or log request would open two streams. Only plain reads (`readRequest`) could be hedged safely.
   */
  readonly isRepeatable: boolean;
  /**
   * Whether the request is read-only although its method is not GET. A lost response is then not reported as an unknown
   * outcome.
   */
  readonly isReadOnly?: boolean;
  /** Whether the member may wait for a leader and a quorum. If so, the request includes a timeout for that wait. */
  readonly mayWait?: boolean;
  /** Overrides the client's timeout for one attempt. */
  readonly attemptTimeoutMs?: number | undefined;
  /** Whether the call's `timeoutMs` is the method's default, which does not cover transfers. */
  readonly isTimeoutDefault?: boolean;
  /** The options that the call accepts. Default: `callOptions`. */
  readonly takes?: Kinds;
};

export type CallerOptions = {
  readonly endpoints: readonly string[];
  readonly headers: Readonly<Record<string, string>>;
  /** The source of tokens. Null if the client sends no token, or a fixed one in `headers`. */
  readonly credentials: Credentials | null;
  readonly timeoutMs: number;
  /** Whether the client's timeout, a call's own, and the attempt timeout also cover the time that a transfer takes. */
  readonly coversTransfers: { readonly client: boolean; readonly call: boolean; readonly attempt: boolean };
  /** The time after which a call fails if no member has responded at all. */
  readonly silenceTimeoutMs: number;
  readonly attemptTimeoutMs: number;
  readonly fetch: typeof globalThis.fetch;
  readonly onRetry: (error: QuorateError) => void;
};

/** Extracts the result from a response. `onData` reports progress, which extends the attempt. */
type Read<T> = (response: Response, endpoint: string, onData: () => void) => Promise<T>;
type Limits = {
  readonly startMs: number;
  readonly timeoutMs: number;
  /** No attempt starts after this time. Transfers postpone it, up to `cutoffMs`. */
  deadlineMs: number;
  /** The time at which even a transfer that makes progress is aborted. */
  readonly cutoffMs: number;
  /** The deadline for a call to which no member has responded. */
  silenceDeadlineMs: number;
  readonly signal: AbortSignal | undefined;
  readonly onFailure: FailureListener | undefined;
};

/** What is known from a call's attempts so far. This persists across a token refresh, which restarts the attempts. */
type Findings = { hasResponse: boolean; mayHaveHappened: boolean };

type Probe = { readonly askedAtMs: number; readonly isAlive: Promise<boolean> };

/** `isLeaving`: the responding member is shutting down. */
type Attempt<T> = ({ readonly value: T } | Failure) & { readonly isLeaving: boolean };

/**
 * The fraction of an attempt's timeout that the member gets. The member then times out before the client, and can
 * return a more informative error.
 */
const MEMBERS_SHARE = 0.9;
/** Members reject a longer `timeout`. */
const LONGEST_MEMBER_TIMEOUT_MS = 60_000;
/** The timeout of a liveness probe, and how long its result is reused. */
const ALIVE_MS = 3_000;
const UPLOAD_POLL_MS = 5_000;
/**
 * Members before 0.6.0 do not report uploads, and a buffering proxy hides them. A slow upload then looks like a dead
 * connection, so the first attempt gets no extra time, and the retries get more.
 */
const UNSEEN_UPLOAD_GRACES_MS = [0, 15_000, 55_000];

export class Caller {
  readonly endpoints: readonly string[];
  /** Whether any endpoint has ever responded, even with an error. */
  hasConnected = false;
  readonly #options: CallerOptions;
  /**
   * The index of the endpoint that new calls try first. This is the last endpoint that responded. If that member is
   * stopping, it is the next endpoint.
   */
  #preferred = 0;
  readonly #uplinks = new Map<string, Uplink>();
  /** Detected on first use, because the detection makes Node.js load its `fetch`. */
  #cacheOption: CacheOption | undefined;
  /** The time and result of each endpoint's last liveness probe. */
  readonly #probes = new Map<string, Probe>();

  constructor(options: CallerOptions) {
    this.endpoints = options.endpoints;
    this.#options = options;
  }

  /** The endpoints in the order in which a new call tries them. */
  get endpointsInTurn(): readonly string[] {
    return [...this.endpoints.slice(this.#preferred), ...this.endpoints.slice(0, this.#preferred)];
  }

  /** Makes later calls start at a different endpoint. */
  leave(endpoint: string): void {
    const at = this.endpoints.indexOf(endpoint);
    if (at === this.#preferred) this.#preferred = (at + 1) % this.endpoints.length;
  }

  /** Probes whether the member responds at all. Callers share a recent probe. */
  isAlive(endpoint: string): Promise<boolean> {
    const nowMs = performance.now();
    const last = this.#probes.get(endpoint);
    if (last !== undefined && nowMs - last.askedAtMs < ALIVE_MS) return last.isAlive;
    const isAlive = this.#probe(endpoint, '/livez', ALIVE_MS, (response) => response.text()).then(
      (result) => 'value' in result || result.error.code !== 'unreachable',
    );
    this.#probes.set(endpoint, { askedAtMs: nowMs, isAlive });
    return isAlive;
  }

  /** Returns a caller for other endpoints that shares this one's token. */
  at(endpoints: readonly string[]): Caller {
    return new Caller({ ...this.#options, endpoints });
  }

  json<T>(request: Request, options: CallOptions): Promise<T> {
    return this.call(request, options, (response, _, onData) => readJson(response, onData) as Promise<T>);
  }

  /** Makes a call. `read` runs inside the attempt, so a truncated response is retried like a missing one. */
  async call<T>(request: Request, options: ObservedCallOptions, read: Read<T>): Promise<T> {
    checkOptions(options, request.takes ?? callOptions);
    const timeoutMs = options.timeoutMs ?? this.#options.timeoutMs;
    const startMs = performance.now();
    const deadlineMs = startMs + timeoutMs;
    const silenceDeadlineMs = startMs + (options.timeoutMs ?? this.#options.silenceTimeoutMs);
    const { signal, [ON_FAILURE]: onFailure } = options;
    const coversTransfers = this.#options.coversTransfers[options.timeoutMs === undefined ? 'client' : 'call'];
    const cutoffMs = coversTransfers && request.isTimeoutDefault !== true ? deadlineMs : Number.POSITIVE_INFINITY;
    const limits = { startMs, timeoutMs, deadlineMs, cutoffMs, silenceDeadlineMs, signal, onFailure };
    const { credentials } = this.#options;
    const findings = { hasResponse: false, mayHaveHappened: false };
    const callWith = (token: Token) => {
      const shown =
        token === null ? request : { ...request, headers: { ...request.headers, authorization: `Bearer ${token}` } };
      return this.#tryEndpoints(shown, limits, findings, read);
    };
    try {
      return await (credentials === null ? callWith(null) : credentials.showTo(callWith, limits));
    } catch (error) {
      throw findings.mayHaveHappened && signal?.aborted !== true ? unknownAfter(error) : error;
    }
  }

  /** Tries the endpoints in turn until one succeeds or the deadline passes. */
  async #tryEndpoints<T>(request: Request, limits: Limits, findings: Findings, read: Read<T>): Promise<T> {
    const { timeoutMs, cutoffMs, signal } = limits;
    const beforeTokenMs = this.#options.credentials === null ? 0 : performance.now() - limits.startMs;
    const isWrite = request.method !== 'GET' && request.isReadOnly !== true;
    // If the request can fail over, divide the timeout among the endpoints, so that one hung member cannot use all of
    // it.
    const shareMs = request.isRepeatable ? timeoutMs / this.endpoints.length : timeoutMs;
    const longestMs = Math.min(request.attemptTimeoutMs ?? this.#options.attemptTimeoutMs, shareMs);
    const isAttemptBounded = this.#options.coversTransfers.attempt && request.isTimeoutDefault !== true;
    const idleMs = isAttemptBounded ? null : longestMs;
    const reasons = new Map<string, QuorateError>();
    const gracesMs = [...UNSEEN_UPLOAD_GRACES_MS];
    for (let attempts = 1, at = this.#preferred; ; attempts++, at = (at + 1) % this.endpoints.length) {
      signal?.throwIfAborted();
      const endpoint = this.endpoints[at]!;
      // Allow at least 1 ms, because a backoff may have overrun and left no time for the last attempt.
      const budgetMs = Math.max(1, Math.min(longestMs, limits.deadlineMs - performance.now()));
      // A slow transfer must also leave one attempt for each untried endpoint, whose link may be faster.
      const untriedCount = request.isRepeatable ? this.endpoints.length - attempts : 0;
      const reservedMs = untriedCount > 0 && Number.isFinite(cutoffMs) ? untriedCount * longestMs : 0;
      // A repeated write must arrive while the members still remember its idempotency key.
      const latestMs = findings.mayHaveHappened ? limits.startMs + LONGEST_WRITE_MS : cutoffMs;
      const timer = new AttemptTimer({
        budgetMs,
        idleMs,
        cutoffMs: Math.min(cutoffMs - reservedMs, latestMs),
        graceMs: gracesMs[0] ?? 0,
      });
      const result = await this.#attempt(endpoint, request, signal, timer, read);
      if (result.isLeaving) this.#preferred = (at + 1) % this.endpoints.length;
      else if ('value' in result) this.#preferred = at;
      if ('value' in result) return result.value;
      // An attempt that the deadline cut short has a less informative error, so keep the previous one.
      if (budgetMs >= longestMs || !reasons.has(endpoint)) reasons.set(endpoint, result.error);
      const { hasExpiredUnseen } = timer;
      if (hasExpiredUnseen) gracesMs.shift();
      postponeDeadlines(limits, hasExpiredUnseen && gracesMs.length > 0 ? timer.elapsedMs : timer.transferMs);
      findings.hasResponse ||= timer.wasCutOff || result.error.code !== 'unreachable';
      if (isVerdict(result.error)) findings.mayHaveHappened = false;
      else if (result.certainty === 'Unknown' && isWrite) findings.mayHaveHappened = true;
      const mayRetry = result.certainty === 'Refused' || (result.certainty === 'Unknown' && request.isRepeatable);
      // The member may be hung. Start the next call at another member, so that it does not fail in the same way.
      if (result.certainty === 'Unknown') this.leave(endpoint);
      if (!mayRetry) throw result.error;
      const delayMs = delayBeforeRetryMs(result, attempts, this.endpoints.length, Math.random());
      const mayBeReachable = findings.hasResponse || attempts < this.endpoints.length;
      if (performance.now() + delayMs >= (mayBeReachable ? limits.deadlineMs : limits.silenceDeadlineMs)) {
        if (result.error.code === 'unreachable')
          result.error.message = whyUnreachable([...reasons.values()], findings, beforeTokenMs, timeoutMs);
        const isRefused = !findings.hasResponse && classifyConnectionError([...reasons.values()].at(-1)) === 'Refused';
        throw isRefused ? new ConnectionRefusedError(result.error) : result.error;
      }
      this.#options.onRetry(result.error);
      limits.onFailure?.(result.error);
      if (delayMs > 0) await waitMs(delayMs, signal);
    }
  }

  #probe<T>(
    endpoint: string,
    path: string,
    timeoutMs: number,
    read: Read<T>,
    signal?: AbortSignal,
  ): Promise<Attempt<T>> {
    const budgetMs = Math.min(timeoutMs, this.#options.attemptTimeoutMs);
    const timer = new AttemptTimer({ budgetMs, idleMs: null, cutoffMs: Number.POSITIVE_INFINITY, graceMs: 0 });
    return this.#attempt(endpoint, { method: 'GET', path, isRepeatable: true }, signal, timer, read);
  }

  async #fetchUploadReport(
    endpoint: string,
    ids: readonly string[],
    signal: AbortSignal,
  ): Promise<Map<string, number>> {
    const read = (response: Response) => response.json() as Promise<Partial<ApiUploads>>;
    const result = await this.#probe(endpoint, `/v1/uploads?ids=${ids.join(',')}`, UPLOAD_POLL_MS, read, signal);
    if ('value' in result) return new Map(result.value.uploads?.map(({ id, idle_ms }) => [id, idle_ms]));
    if (result.certainty === 'Final') return new Map();
    throw result.error;
  }

  async #attempt<T>(
    endpoint: string,
    request: Request,
    signal: AbortSignal | undefined,
    timer: AttemptTimer,
    read: Read<T>,
  ): Promise<Attempt<T>> {
    const { controller } = timer;
    const abort = () => controller.abort(signal?.reason);
    signal?.addEventListener('abort', abort, { once: true });
    try {
      const response = await this.#send(endpoint, request, timer);
      this.hasConnected = true;
      // A stopping member sends this header while it still serves, so that clients can switch members without errors.
      const isLeaving = response.headers.get('connection') === 'close';
      if (response.ok) return { value: await read(response, endpoint, () => timer.noteData()), isLeaving };
      const body: unknown = await response.json().catch(() => null);
      const error = errorFromResponse(response.status, body, endpoint);
      return { ...failureOfResponse(error, response.headers.get('retry-after')), isLeaving };
    } catch (exception) {
      signal?.throwIfAborted();
      // Next.js throws this to stop prerendering, and must catch it to render the route on demand instead.
      if ((exception as { digest?: unknown } | null)?.digest === 'DYNAMIC_SERVER_USAGE') throw exception;
      return { ...failureOfException(controller.signal.reason ?? exception, endpoint), isLeaving: false };
    } finally {
      timer.stop();
      signal?.removeEventListener('abort', abort);
    }
  }

  #send(endpoint: string, request: Request, timer: AttemptTimer): Promise<Response> {
    this.#cacheOption ??= detectCacheOption();
    const body = bodyOf(request);
    const send = (headers: Record<string, string>) =>
      this.#options.fetch(this.#url(endpoint, request, timer.times.budgetMs), {
        method: request.method,
        headers,
        body,
        ...this.#cacheOption,
        signal: timer.controller.signal,
      });
    const headers = this.#headers(request);
    if (body === null || body.length < LARGE_BODY_BYTES || timer.times.idleMs === null) return send(headers);
    const uplink =
      this.#uplinks.get(endpoint) ?? new Uplink((ids, signal) => this.#fetchUploadReport(endpoint, ids, signal));
    this.#uplinks.set(endpoint, uplink);
    return uplink.upload(timer, (id) => send({ ...headers, [UPLOAD_HEADER]: id }));
  }

  #url(endpoint: string, request: Request, budgetMs: number): string {
    const query = new URLSearchParams(request.query);
    const timeoutMs = Math.min(Math.round(budgetMs * MEMBERS_SHARE), LONGEST_MEMBER_TIMEOUT_MS);
    if (request.mayWait === true) query.set('timeout', String(Math.max(1, timeoutMs) / 1000));
    const parameters = query.toString();
    return `${endpoint}${request.path}${parameters === '' ? '' : `?${parameters}`}`;
  }

  #headers(request: Request): Record<string, string> {
    const type =
      request.body === undefined
        ? {}
        : { 'content-type': isRaw(request.body) ? 'application/octet-stream' : 'application/json' };
    return { ...this.#options.headers, ...type, ...request.headers };
  }
}

function postponeDeadlines(limits: Limits, transferMs: number): void {
  const latestMs = Math.min(limits.cutoffMs, limits.startMs + LONGEST_WRITE_MS);
  const extraMs = Math.max(0, Math.min(transferMs, latestMs - limits.deadlineMs));
  limits.deadlineMs += extraMs;
  limits.silenceDeadlineMs += extraMs;
}

function whyUnreachable(
  reasons: readonly QuorateError[],
  findings: Findings,
  beforeTokenMs: number,
  timeoutMs: number,
): string {
  const why = `${findings.hasResponse ? '' : 'no member answered: '}${reasons.map(({ message }) => message).join('; ')}`;
  // If getting the token took most of the time, say so, because the members are then not the cause.
  if (beforeTokenMs <= timeoutMs / 2) return why;
  return `${why}; getting the token took ${Math.round(beforeTokenMs)} ms of the ${timeoutMs} ms timeout`;
}

function isRaw(body: NonNullable<Request['body']>): body is string | Uint8Array<ArrayBuffer> {
  return typeof body === 'string' || ArrayBuffer.isView(body);
}

function bodyOf(request: Request): string | Uint8Array<ArrayBuffer> | null {
  if (request.body === undefined) return null;
  return isRaw(request.body) ? request.body : JSON.stringify(request.body);
}
