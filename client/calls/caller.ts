/** Executes calls: tries one endpoint after another, for as long as `call-budget.ts` allows. */

import { RETRY_AGE_HEADER } from '../api/headers.ts';
import { abortSignal, checkOptions, duration, type Kinds } from '../arguments.ts';
import { ForeignResponseError, type QuorateError } from '../errors.ts';
import { readClocks } from '../instant.ts';
import { waitMs } from '../wait.ts';
import { AttemptTimer } from './attempt-timer.ts';
import { BurstLimiter } from './burst-limiter.ts';
import { type Call, CallBudget } from './call-budget.ts';
import type { Credentials, RunningCall } from './credentials.ts';
import { FailureSummary } from './failure-summary.ts';
import { IDEMPOTENCY_HEADER, type Request } from './http-request.ts';
import { acceptResult } from './member-result.ts';
import { isNotPrimary } from './primary.ts';
import { type FailureListener, isProxyError, tooLateToRetry, unknownAfter } from './retry.ts';
import { type StandbyOptions, StandbyReads } from './standby-reads.ts';
import { type Read, Transport, type TransportOptions } from './transport.ts';

export type CallOptions = {
  /** Cancels the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** The timeout of the whole call, including retries. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
};

export const callOptions: Kinds<CallOptions> = { signal: abortSignal, timeoutMs: duration };

/** The key of an internal call option, which receives each transient failure while the call is still retrying. */
export const ON_FAILURE: unique symbol = Symbol('onFailure');
/** The key of an internal call option, which marks the calls of established work. See `isOutage`. */
export const IS_ESTABLISHED: unique symbol = Symbol('isEstablished');
export type InternalCallOptions = CallOptions & {
  readonly [ON_FAILURE]?: FailureListener;
  readonly [IS_ESTABLISHED]?: boolean;
};

export type CallerOptions = TransportOptions &
  StandbyOptions & {
    /** The source of tokens. Null if the client sends no token, or a fixed one in `headers`. */
    readonly credentials: Credentials | null;
    readonly onRetry: (error: QuorateError) => void;
  };

/** A member's successful response. `json` is its parsed body, unless the request expects a raw one. */
type Result = {
  readonly response: Response;
  readonly json: unknown;
  readonly endpoint: string;
  readonly onData: () => void;
};

export class Caller {
  readonly endpoints: readonly string[];
  readonly #options: CallerOptions;
  readonly #transport: Transport;
  readonly #standbyReads: StandbyReads;
  readonly #bursts = new BurstLimiter();
  /**
   * The index of the endpoint that new calls try first. This is the last endpoint that responded. If that member is
   * stopping, it is the next endpoint.
   */
  #preferred = 0;

  constructor(options: CallerOptions) {
    this.endpoints = options.endpoints;
    this.#options = options;
    this.#transport = new Transport(options);
    this.#standbyReads = new StandbyReads(options);
  }

  get hasConnected(): boolean {
    return this.#transport.hasConnected;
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

  /** Probes whether the member responds at all. */
  isAlive(endpoint: string): Promise<boolean> {
    return this.#transport.isAlive(endpoint);
  }

  /** Returns a caller for other endpoints that shares this one's token. */
  at(endpoints: readonly string[]): Caller {
    return new Caller({ ...this.#options, endpoints });
  }

  json<T>(request: Request, options: InternalCallOptions): Promise<T> {
    return this.call(request, options, async ({ json }) => json as T);
  }

  /** Makes a call. `read` runs inside the attempt, so a truncated response is retried like a missing one. */
  async call<T>(request: Request, options: InternalCallOptions, read: (result: Result) => Promise<T>): Promise<T> {
    checkOptions(options, request.takes ?? callOptions);
    const { expects = 'revision', ignoresProgress } = request;
    const readResult: Read<T> = async (response, endpoint, onData) => {
      const json = await acceptResult(response, expects, endpoint, ignoresProgress ? () => undefined : onData);
      return read({ response, json, endpoint, onData });
    };
    const { credentials, timeouts } = this.#options;
    const { signal, [ON_FAILURE]: onFailure, [IS_ESTABLISHED]: isEstablished = false } = options;
    const call = describeCall(request, options, this.endpoints.length);
    const budget = new CallBudget(timeouts, call, performance.now());
    const running = { budget, signal, onFailure, isEstablished };
    const callWith = (token: string | null) => this.#tryEndpoints(withToken(request, token), running, readResult);
    const start = () => (credentials === null ? callWith(null) : credentials.showTo(callWith, running));
    try {
      // Locks and leases have queues of their own, and must not wait behind the application's burst.
      if (request.isBatchable !== true || onFailure !== undefined || isEstablished) return await start();
      const readKind = request.needsPrimary === true ? 'LinearizableRead' : 'SerializableRead';
      return await this.#bursts.run(call.isWrite ? 'Write' : readKind, running, start);
    } catch (error) {
      // The work repeats this call. No attempt has reported the error if it came from a login or the only attempt.
      if (isEstablished && isProxyError(error)) this.#options.onRetry(error as QuorateError);
      if (request.needsPrimary === true) this.#standbyReads.addAdvice(error);
      throw budget.isInDoubt && signal?.aborted !== true ? unknownAfter(error) : error;
    }
  }

  async #tryEndpoints<T>(given: Request, running: RunningCall, read: Read<T>): Promise<T> {
    const { budget, signal, onFailure, isEstablished } = running;
    const tokenWaitMs = this.#options.credentials === null ? 0 : performance.now() - budget.admittedAtMs;
    const failures = new FailureSummary(budget, tokenWaitMs);
    const foreignEndpoints = new Set<number>();
    let request = given;
    let hasFallenBack = false;
    budget.resetAttempts();
    for (let at = this.#preferred; ;) {
      signal?.throwIfAborted();
      const endpoint = this.endpoints[at]!;
      const now = readClocks();
      const limits = budget.planAttempt(now);
      if (limits === 'KeyMayHaveExpired') throw tooLateToRetry();
      const timer = new AttemptTimer(limits);
      const result = await this.#transport.attempt(
        endpoint,
        this.#standbyReads.prepare(withRetryAge(request, budget.retryAgeMs(now)), endpoint),
        signal,
        timer,
        read,
      );
      if (typeof result === 'string') {
        // The member has not failed, so the call repeats there at once.
        if (result === 'MayHaveRun') budget.recordDoubt(now);
        request = { ...request, isBatchable: false };
        continue;
      }
      if (result.isLeaving) this.#preferred = (at + 1) % this.endpoints.length;
      else if ('value' in result) this.#preferred = at;
      const mayReadStandby =
        request.needsPrimary === true &&
        this.#standbyReads.noteResult(endpoint, 'value' in result ? null : result.error, failures.errorsByEndpoint);
      if ('value' in result || result.error.code !== 'unreachable') this.#bursts.noteResponse();
      if ('value' in result) return result.value;
      if (mayReadStandby && !hasFallenBack) {
        hasFallenBack = true;
        budget.resetAttempts();
        at = this.endpoints.findIndex((one) => this.#standbyReads.isAccepted(one));
        continue;
      }

      const certainty = isEstablished && isProxyError(result.error) ? 'Unknown' : result.certainty;
      // The member may be hung. Start the next call at another member, so that it does not fail in the same way.
      if (certainty === 'Unknown') this.leave(endpoint);
      // A login must also skip this cluster, whose tokens the primary rejects.
      if (isNotPrimary(result.error)) this.#preferred = (at + 1) % this.endpoints.length;
      if (result.error instanceof ForeignResponseError && request.expects === 'Bytes') foreignEndpoints.add(at);
      // A login page does not go away, so a download does not wait for the timeout.
      if (foreignEndpoints.size === this.endpoints.length) throw result.error;
      failures.add(endpoint, result.error, limits);
      const step = budget.recordFailure({ ...result, certainty }, timer.report(), Math.random());
      if (step.kind === 'NotRetryable') throw result.error;
      if (step.kind === 'OutOfTime') throw failures.explain(result.error);
      this.#options.onRetry(result.error);
      onFailure?.(result.error);
      if (step.delayMs > 0) await waitMs(step.delayMs, signal);
      at = (at + 1) % this.endpoints.length;
    }
  }
}

function describeCall(request: Request, { timeoutMs }: CallOptions, endpointCount: number): Call {
  const { workTimeoutMs, attemptTimeoutMs, isRepeatable, primarySearch } = request;
  const isWrite = request.method !== 'GET' && request.isReadOnly !== true;
  const hasIdempotencyKey = request.headers?.[IDEMPOTENCY_HEADER] !== undefined;
  return {
    timeoutMs,
    workTimeoutMs,
    attemptTimeoutMs,
    endpointCount,
    isWrite,
    isRepeatable,
    hasIdempotencyKey,
    primarySearch,
  };
}

/** Such a retry goes singly, because a proxy may have changed the path of the first attempt. */
function withRetryAge(request: Request, ageMs: number | null): Request {
  if (ageMs === null) return request;
  return { ...request, isBatchable: false, headers: { ...request.headers, [RETRY_AGE_HEADER]: String(ageMs) } };
}

function withToken(request: Request, token: string | null): Request {
  return token === null ? request : { ...request, headers: { ...request.headers, authorization: `Bearer ${token}` } };
}
