/** Sends one request to one endpoint, and classifies its failure. It never retries. */
import { type ApiUploads, UPLOAD_HEADER } from '../api/uploads.ts';
import { errorFromResponse, ForeignResponseError } from '../errors.ts';
import { AttemptTimer } from './attempt-timer.ts';
import { type CacheOption, detectCacheOption } from './caching.ts';
import { planProbe, type TimeoutOptions } from './call-budget.ts';
import { encodeBody, encodeHeaders, encodeUrl, type Request } from './http-request.ts';
import { type Failure, failureOfException, failureOfResponse } from './retry.ts';
import { LARGE_BODY_BYTES, Uplink } from './uplink.ts';

export type TransportOptions = {
  readonly headers: Readonly<Record<string, string>>;
  readonly timeouts: TimeoutOptions;
  readonly fetch: typeof globalThis.fetch;
};

/** Extracts the result from a response. `onData` reports progress, which extends the attempt. */
export type Read<T> = (response: Response, endpoint: string, onData: () => void) => Promise<T>;

type Probe = { readonly askedAtMs: number; readonly isAlive: Promise<boolean> };

/** `isLeaving`: the responding member is shutting down. */
type Attempt<T> = ({ readonly value: T } | Failure) & { readonly isLeaving: boolean };

/** The timeout of a liveness probe, and how long its result is reused. */
const ALIVE_MS = 3_000;
const UPLOAD_POLL_MS = 5_000;

export class Transport {
  /** Whether any endpoint has ever responded, even with an error. */
  hasConnected = false;
  readonly #options: TransportOptions;
  readonly #uplinks = new Map<string, Uplink>();
  /** Detected on first use, because the detection can make the runtime load its `fetch`. */
  #cacheOption: CacheOption | undefined;
  /** The time and result of each endpoint's last liveness probe. */
  readonly #probes = new Map<string, Probe>();

  constructor(options: TransportOptions) {
    this.#options = options;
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

  async attempt<T>(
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
      if (exception instanceof ForeignResponseError) return { ...failureOfResponse(exception, null), isLeaving: false };
      return { ...failureOfException(controller.signal.reason ?? exception, endpoint), isLeaving: false };
    } finally {
      timer.stop();
      signal?.removeEventListener('abort', abort);
    }
  }

  #send(endpoint: string, request: Request, timer: AttemptTimer): Promise<Response> {
    this.#cacheOption ??= detectCacheOption(this.#options.fetch);
    const body = encodeBody(request);
    const send = (headers: Record<string, string>) =>
      this.#options.fetch(encodeUrl(endpoint, request, timer.limits.memberTimeoutMs), {
        method: request.method,
        headers,
        body,
        ...this.#cacheOption,
        signal: timer.controller.signal,
      });
    const headers = { ...this.#options.headers, ...encodeHeaders(request) };
    if (body === null || body.length < LARGE_BODY_BYTES || timer.limits.idleMs === null) return send(headers);
    const uplink =
      this.#uplinks.get(endpoint) ?? new Uplink((ids, signal) => this.#fetchUploadReport(endpoint, ids, signal));
    this.#uplinks.set(endpoint, uplink);
    return uplink.upload(timer, (id) => send({ ...headers, [UPLOAD_HEADER]: id }));
  }

  #probe<T>(
    endpoint: string,
    path: string,
    timeoutMs: number,
    read: Read<T>,
    signal?: AbortSignal,
  ): Promise<Attempt<T>> {
    const timer = new AttemptTimer(planProbe(this.#options.timeouts, timeoutMs));
    return this.attempt(endpoint, { method: 'GET', path, isRepeatable: true }, signal, timer, read);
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
}
