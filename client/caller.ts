/** Makes one call: chooses the endpoint, retries where that is safe, and keeps a deadline for it all. */
import { abortSignal, checkOptions, duration, type Kinds } from './arguments.ts';
import type { Credentials, Token } from './credentials.ts';
import { errorFromAnswer, type QuorateError } from './errors.ts';
import {
  delayBeforeRetryMs,
  type Failure,
  failureOfAnswer,
  failureOfException,
  isVerdict,
  unknownAfter,
} from './retry.ts';
import { waitMs } from './wait.ts';

export type CallOptions = {
  /** Ends the call; it rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** The time for the whole call with its retries; default the client's. */
  readonly timeoutMs?: number | undefined;
};

export const callOptions: Kinds<CallOptions> = { signal: abortSignal, timeoutMs: duration };

export type Request = {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: URLSearchParams;
  readonly headers?: Readonly<Record<string, string>>;
  /** The body to send; an object travels as JSON. */
  readonly body?: string | Uint8Array<ArrayBuffer> | object;
  /**
   * Whether the request may be sent again where it may have been carried out: one attempt after the other. Two at a time are for
   * requests of `readRequest` at most, because watches, snapshots and the log would open their streams twice.
   */
  readonly isRepeatable: boolean;
  /** Whether it changes nothing though its method is not GET, so that a lost answer leaves nothing in doubt. */
  readonly isReadOnly?: boolean;
  /** Whether the member may wait for a leader and a quorum: it is then told for how long. */
  readonly mayWait?: boolean;
  /** How long one endpoint may take, where that is not what other requests are given. */
  readonly attemptTimeoutMs?: number | undefined;
  /** The options that the call takes; without it, those that every call does. */
  readonly takes?: Kinds;
};

export type CallerOptions = {
  readonly endpoints: readonly string[];
  readonly headers: Readonly<Record<string, string>>;
  /** Where the token comes from; null where the headers have it, or none is shown. */
  readonly credentials: Credentials | null;
  readonly timeoutMs: number;
  /** The time after which a call is given up if no member has answered at all by then. */
  readonly silenceTimeoutMs: number;
  readonly attemptTimeoutMs: number;
  readonly fetch: typeof globalThis.fetch;
  readonly onRetry: (error: QuorateError) => void;
};

/** Takes what is wanted from an answer. */
type Read<T> = (response: Response, endpoint: string) => Promise<T>;
type Limits = {
  readonly startMs: number;
  readonly timeoutMs: number;
  readonly deadlineMs: number;
  /** The end of a call to which no member has answered anything. */
  readonly silenceDeadlineMs: number;
  readonly signal: AbortSignal | undefined;
};

/** What the attempts of a call have shown so far. It outlasts a change of the token, which begins the attempts anew. */
type Findings = { hasAnswer: boolean; mayHaveHappened: boolean };

/** `isLeaving`: the member that answered is about to stop. */
type Attempt<T> = ({ readonly value: T } | Failure) & { readonly isLeaving: boolean };

/** The member is given less time than we wait, so that its answer, which says more, comes first. */
const MEMBERS_SHARE = 0.9;
/** The time that a member has to show that it lives, and for which any answer shows that. */
const ALIVE_MS = 3_000;

export class Caller {
  readonly endpoints: readonly string[];
  readonly #options: CallerOptions;
  /** The position of the endpoint where new calls start: it answered last, or comes after one that is about to stop. */
  #preferred = 0;
  /** When each endpoint was last asked whether it lives, and what came of it. */
  readonly #signsOfLife = new Map<string, { readonly askedAtMs: number; readonly isAlive: Promise<boolean> }>();

  constructor(options: CallerOptions) {
    this.endpoints = options.endpoints;
    this.#options = options;
  }

  /** The endpoints in the order in which a new call asks them. */
  get endpointsInTurn(): readonly string[] {
    return [...this.endpoints.slice(this.#preferred), ...this.endpoints.slice(0, this.#preferred)];
  }

  /** Makes later calls start at another endpoint than this one. */
  leave(endpoint: string): void {
    const at = this.endpoints.indexOf(endpoint);
    if (at === this.#preferred) this.#preferred = (at + 1) % this.endpoints.length;
  }

  /** Whether the member answers anything. All watches that ask within some time share the question. */
  isAlive(endpoint: string): Promise<boolean> {
    const nowMs = performance.now();
    const last = this.#signsOfLife.get(endpoint);
    if (last !== undefined && nowMs - last.askedAtMs < ALIVE_MS) return last.isAlive;
    const isAlive = this.#askForLife(endpoint);
    this.#signsOfLife.set(endpoint, { askedAtMs: nowMs, isAlive });
    return isAlive;
  }

  /** A caller of other endpoints that shows the same token. */
  at(endpoints: readonly string[]): Caller {
    return new Caller({ ...this.#options, endpoints });
  }

  json<T>(request: Request, options: CallOptions): Promise<T> {
    return this.call(request, options, (response) => response.json() as Promise<T>);
  }

  /** Makes a call. `read` runs inside the attempt: an answer that breaks off is tried again like a missing one. */
  async call<T>(request: Request, options: CallOptions, read: Read<T>): Promise<T> {
    checkOptions(options, request.takes ?? callOptions);
    const timeoutMs = options.timeoutMs ?? this.#options.timeoutMs;
    const startMs = performance.now();
    const deadlineMs = startMs + timeoutMs;
    const silenceDeadlineMs = startMs + (options.timeoutMs ?? this.#options.silenceTimeoutMs);
    const limits = { startMs, timeoutMs, deadlineMs, silenceDeadlineMs, signal: options.signal };
    const { credentials } = this.#options;
    const findings = { hasAnswer: false, mayHaveHappened: false };
    const callWith = (token: Token) => {
      const shown =
        token === null ? request : { ...request, headers: { ...request.headers, authorization: `Bearer ${token}` } };
      return this.#askInTurn(shown, limits, findings, read);
    };
    try {
      return await (credentials === null ? callWith(null) : credentials.showTo(callWith, deadlineMs, options.signal));
    } catch (error) {
      throw findings.mayHaveHappened && options.signal?.aborted !== true ? unknownAfter(error) : error;
    }
  }

  /** Asks one endpoint after the other until one answers, or time is up. */
  async #askInTurn<T>(request: Request, limits: Limits, findings: Findings, read: Read<T>): Promise<T> {
    const { timeoutMs, deadlineMs, silenceDeadlineMs, signal } = limits;
    const beforeTokenMs = this.#options.credentials === null ? 0 : performance.now() - limits.startMs;
    const isWrite = request.method !== 'GET' && request.isReadOnly !== true;
    // Where the request may be sent to another endpoint, each gets its share of a short call: one frozen member must
    // not use it up.
    const shareMs = request.isRepeatable ? timeoutMs / this.endpoints.length : timeoutMs;
    const longestMs = Math.min(request.attemptTimeoutMs ?? this.#options.attemptTimeoutMs, shareMs);
    const reasons = new Map<string, string>();
    for (let attempts = 1, at = this.#preferred; ; attempts++, at = (at + 1) % this.endpoints.length) {
      signal?.throwIfAborted();
      const endpoint = this.endpoints[at]!;
      // The attempt gets at least 1 ms: a pause may have taken longer than planned and left no time for the last one.
      const budgetMs = Math.max(1, Math.min(longestMs, deadlineMs - performance.now()));
      const result = await this.#attempt(endpoint, request, signal, budgetMs, read);
      if (result.isLeaving) this.#preferred = (at + 1) % this.endpoints.length;
      else if ('value' in result) this.#preferred = at;
      if ('value' in result) return result.value;
      // The error of an attempt that the deadline cut short says less than that of the one before, which is kept.
      if (budgetMs >= longestMs || !reasons.has(endpoint)) reasons.set(endpoint, result.error.message);
      findings.hasAnswer ||= result.error.code !== 'unreachable';
      if (isVerdict(result.error)) findings.mayHaveHappened = false;
      else if (result.certainty === 'Unknown' && isWrite) findings.mayHaveHappened = true;
      const mayRetry = result.certainty === 'Refused' || (result.certainty === 'Unknown' && request.isRepeatable);
      // The next call must not begin at a member that hangs: it would end there, too, or be in doubt whatever the others say.
      if (result.certainty === 'Unknown') this.leave(endpoint);
      if (!mayRetry) throw result.error;
      const delayMs = delayBeforeRetryMs(result, attempts, this.endpoints.length, Math.random());
      const isAnybodyThere = findings.hasAnswer || attempts < this.endpoints.length;
      if (performance.now() + delayMs >= (isAnybodyThere ? deadlineMs : silenceDeadlineMs)) {
        if (result.error.code === 'unreachable')
          result.error.message = whyUnreachable([...reasons.values()], findings, beforeTokenMs, timeoutMs);
        throw result.error;
      }
      this.#options.onRetry(result.error);
      if (delayMs > 0) await waitMs(delayMs, signal);
    }
  }

  async #askForLife(endpoint: string): Promise<boolean> {
    const request = { method: 'GET', path: '/livez', isRepeatable: true } as const;
    const budgetMs = Math.min(ALIVE_MS, this.#options.attemptTimeoutMs);
    const result = await this.#attempt(endpoint, request, undefined, budgetMs, (response) => response.text());
    return 'value' in result || result.error.code !== 'unreachable';
  }

  async #attempt<T>(
    endpoint: string,
    request: Request,
    signal: AbortSignal | undefined,
    budgetMs: number,
    read: Read<T>,
  ): Promise<Attempt<T>> {
    const controller = new AbortController();
    const abort = () => controller.abort(signal?.reason);
    signal?.addEventListener('abort', abort, { once: true });
    const tooLate = new Error(`no response within ${Math.round(budgetMs)} ms`);
    const timer = setTimeout(() => controller.abort(tooLate), budgetMs);
    try {
      const response = await this.#options.fetch(this.#url(endpoint, request, budgetMs), {
        method: request.method,
        headers: this.#headers(request),
        body: bodyOf(request),
        signal: controller.signal,
      });
      // A member that is about to stop says so while it still answers: whoever goes now is never refused.
      const isLeaving = response.headers.get('connection') === 'close';
      if (response.ok) return { value: await read(response, endpoint), isLeaving };
      const body: unknown = await response.json().catch(() => null);
      const error = errorFromAnswer(response.status, body, endpoint);
      return { ...failureOfAnswer(error, response.headers.get('retry-after')), isLeaving };
    } catch (exception) {
      signal?.throwIfAborted();
      return { ...failureOfException(controller.signal.aborted ? tooLate : exception, endpoint), isLeaving: false };
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    }
  }

  #url(endpoint: string, request: Request, budgetMs: number): string {
    const query = new URLSearchParams(request.query);
    if (request.mayWait === true)
      query.set('timeout', String(Math.max(1, Math.round(budgetMs * MEMBERS_SHARE)) / 1000));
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

function whyUnreachable(
  reasons: readonly string[],
  findings: Findings,
  beforeTokenMs: number,
  timeoutMs: number,
): string {
  const why = `${findings.hasAnswer ? '' : 'no member answered: '}${reasons.join('; ')}`;
  // Where most of the time had passed before there was a token, the members that were asked last are not to blame.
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
