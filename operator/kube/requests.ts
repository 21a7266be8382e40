/**
 * Sends requests with a rate limit, retries and a deadline. A request waits for the client-side rate limit and is
 * retried if the API server throttles it (429). It is never sent after `notAfterMs`, when leadership may have ended.
 */
import { addAbortListener } from 'node:events';
import type { Middleware, ResponseContext } from '@kubernetes/client-node';
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import type { TokenBucket } from '../../platform/runtime/token-bucket.ts';
import { KubeError } from './errors.ts';
import { errorFromRefusal } from './status.ts';
import type { HttpRequest, Transport } from './transport.ts';
import type { RequestOptions } from './types.ts';

export interface RequestObserver {
  /** @param code the HTTP status, or the code of the KubeError if there was no response */
  requestEnded(verb: string, kind: string, code: string, durationMs: number): void;
  /** @param delayMs the delay caused by the client's rate limit or by a 429 response */
  throttled(delayMs: number): void;
}

export interface Ask extends HttpRequest {
  readonly verb: string;
  readonly kind: string;
  /** For example `default/db`; absent for a request about a collection. */
  readonly object?: string;
}

export interface Environment {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly throttle: TokenBucket;
  readonly deadlineMs: number;
  readonly isDeadlineFixed: boolean;
  readonly observer: RequestObserver | undefined;
}

interface Call extends Ask {
  /** If the reason of the abort is a KubeError, the call throws that error; otherwise it throws `Aborted`. */
  readonly signal: AbortSignal;
  readonly endMs: number;
  readonly notAfterMs: number;
}

/** How long to wait after a 429 without a `Retry-After` header, as in client-go. */
const defaultRetryAfterMs = 1000;

export class Requests {
  readonly #environment: Environment;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /**
   * Resolves with the JSON of a successful response. Throws KubeError in every other case.
   * @param isFinal whether a 429 must not be retried, as for an eviction that a PodDisruptionBudget refuses
   */
  async json(ask: Ask, options: RequestOptions, isFinal?: (refusal: KubeError) => boolean): Promise<unknown> {
    const { clock, throttle, deadlineMs, isDeadlineFixed } = this.#environment;
    const { notAfterMs = Number.POSITIVE_INFINITY } = options;
    // Set the deadline no later than notAfterMs, so that a request that is waiting for a connection is not sent after
    // that time. A request that is already in flight then fails with Timeout, although its write may take effect.
    const durationMs = Math.min(options.deadlineMs ?? deadlineMs, notAfterMs - clock.nowMs());
    const ending = new AbortController();
    const call: Call = { ...ask, signal: ending.signal, endMs: clock.nowMs() + durationMs, notAfterMs };
    refuseLate(call, clock);
    using _canceling = options.signal && addAbortListener(options.signal, () => ending.abort());
    const abortAfter = (delayMs: number, why: string) =>
      clock.after(delayMs, () =>
        ending.abort(new KubeError('Timeout', `${describe(ask)}: ${why} ${delayMs / 1000} s`)),
      );
    let timer = abortAfter(durationMs, 'no response within');
    // A page of a list has no size limit, so each part of the response restarts a default deadline.
    const onData = (): void => {
      if (isDeadlineFixed || options.deadlineMs !== undefined) return;
      timer.cancel();
      timer = abortAfter(Math.max(0, Math.min(deadlineMs, notAfterMs - clock.nowMs())), 'the response stalled for');
    };
    try {
      for (;;) {
        const response = await this.#send(call);
        if (response.httpStatusCode < 300) return parse(ask, await readText(response, onData));
        const refusal = await readRefusal(ask, response);
        if (refusal.code !== 'TooManyRequests' || isFinal?.(refusal)) throw refusal;
        const retryAtMs = clock.nowMs() + (refusal.retryAfterMs ?? defaultRetryAfterMs);
        throttle.hold(retryAtMs);
        if (retryAtMs >= call.endMs) throw refusal;
      }
    } catch (error) {
      throw failureOf(call, error);
    } finally {
      timer.cancel();
    }
  }

  /** Yields the body of a watch or log until the signal aborts or the caller exits its loop. @throws KubeError */
  async *stream(ask: Ask, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const never = Number.POSITIVE_INFINITY;
    const call: Call = { ...ask, lasting: true, signal, endMs: never, notAfterMs: never };
    try {
      const response = await this.#send(call);
      if (response.httpStatusCode >= 300) throw await readRefusal(ask, response);
      yield* response.body.stream() ?? [];
    } catch (error) {
      throw failureOf(call, error);
    }
  }

  async #send(call: Call, refresh = false): Promise<ResponseContext> {
    const { transport, clock, observer } = this.#environment;
    /** Null while the request waits for admission, which the metrics do not count as a request. */
    let beganMs: number | null = clock.nowMs();
    const observe = (code: string): void => {
      if (beganMs !== null) observer?.requestEnded(call.verb, call.kind, code, clock.nowMs() - beganMs);
    };
    const middleware: Middleware = {
      pre: async (request) => {
        beganMs = null;
        await this.#admit(call);
        beganMs = clock.nowMs();
        request.setSignal(call.signal);
        return request;
      },
      post: async (response) => {
        observe(String(response.httpStatusCode));
        return response;
      },
    };
    // client-node ignores the signal while it waits for credentials, and runs no middleware after a failure.
    const aborted = Promise.withResolvers<never>();
    using _aborting = addAbortListener(call.signal, () => aborted.reject(call.signal.reason));
    const response = await Promise.race([aborted.promise, transport.send(call, refresh, middleware)]).catch((error) => {
      observe(failureOf(call, error).code);
      throw error;
    });
    if (response.httpStatusCode !== 401 || refresh) return response;
    // The token was probably rotated. The request had no effect, so it is safe to retry with a new token.
    await response.body.text();
    return await this.#send(call, true);
  }

  async #admit(call: Call): Promise<void> {
    const { clock, throttle, observer } = this.#environment;
    const delayMs = throttle.reserve(clock.nowMs());
    if (delayMs > 0) {
      if (clock.nowMs() + delayMs >= call.endMs) {
        const message = `${describe(call)}: not sent because of client-side throttling`;
        throw new KubeError('TooManyRequests', message, { retryAfterMs: delayMs });
      }
      observer?.throttled(delayMs);
      await pause(clock, delayMs, call.signal);
    }
    call.signal.throwIfAborted();
    // Checks the clock as well: after a process was suspended, the deadline's timer may not have fired yet.
    refuseLate(call, clock);
  }
}

function describe({ verb, kind, object }: Ask): string {
  return object === undefined ? `${verb} ${kind}` : `${verb} ${kind} ${object}`;
}

function refuseLate(call: Call, clock: Clock): void {
  if (clock.nowMs() < call.notAfterMs) return;
  throw new KubeError('TooLate', `${describe(call)}: not sent, because the operator's leader lease may have expired`);
}

async function readText({ body }: ResponseContext, onData: () => void): Promise<string> {
  const parts: Uint8Array[] = [];
  for await (const part of body.stream() ?? []) {
    parts.push(part);
    onData();
  }
  return Buffer.concat(parts).toString();
}

async function readRefusal(
  ask: Ask,
  { httpStatusCode: httpStatus, headers, body }: ResponseContext,
): Promise<KubeError> {
  const retryAfter = headers['retry-after'];
  return errorFromRefusal({ httpStatus, retryAfter, body: await body.text(), request: describe(ask) });
}

function failureOf(call: Call, error: unknown): KubeError {
  if (error instanceof KubeError) return error;
  if (call.signal.reason instanceof KubeError) return call.signal.reason;
  if (call.signal.aborted) return new KubeError('Aborted', `${describe(call)}: canceled`);
  // fetch wraps network errors. The message is empty if every address of a host refuses the connection.
  const cause = ((error instanceof TypeError && error.cause) || error) as NodeJS.ErrnoException;
  const reason = cause.message || (cause.code ?? String(error));
  return new KubeError('Unreachable', `${describe(call)}: no response from the API server: ${reason}`, { cause });
}

function parse(ask: Ask, body: string): unknown {
  try {
    return JSON.parse(body);
  } catch (cause) {
    throw new KubeError('ServerError', `${describe(ask)}: the response is not JSON: ${body.slice(0, 100)}`, { cause });
  }
}
