/** Sends one request to one endpoint, and classifies its failure. It never retries. */
import { BATCH_PATH } from '../api/batch.ts';
import type { ApiStatus } from '../api/status.ts';
import { type ApiUploads, UPLOAD_HEADER } from '../api/uploads.ts';
import { toBytes } from '../bytes.ts';
import { errorFromResponse, ForeignResponseError, QuorateError } from '../errors.ts';
import { waitFor } from '../wait.ts';
import { AttemptTimer } from './attempt-timer.ts';
import type { Unbatched } from './batch.ts';
import { Batcher } from './batcher.ts';
import { type CacheOption, detectCacheOption } from './caching.ts';
import { planProbe, type TimeoutOptions } from './call-budget.ts';
import { type Body, encodeBody, encodeHeaders, encodeTarget, type Request } from './http-request.ts';
import { discardBody } from './response-body.ts';
import { type Failure, failureOfException, failureOfResponse } from './retry.ts';
import { hasIgnoredRole, RoleProbe } from './role-probe.ts';
import { LARGE_BODY_BYTES, Uplink, type UploadTimer } from './uplink.ts';

export type TransportOptions = {
  readonly headers: Readonly<Record<string, string>>;
  readonly timeouts: TimeoutOptions;
  readonly fetch: typeof globalThis.fetch;
  /** Whether calls may be batched. See shared-fetch.ts. */
  readonly isFetchShareable: boolean;
};

/** Extracts the result from a response. `onData` reports progress, which extends the attempt. */
export type Read<T> = (response: Response, endpoint: string, onData: () => void) => Promise<T>;

type Probe = { readonly askedAtMs: number; readonly isAlive: Promise<boolean> };

/** `isLeaving`: the responding member is shutting down. */
type Attempt<T> = ({ readonly value: T } | Failure) & { readonly isLeaving: boolean };

/** The timeout of a liveness probe, and how long its result is reused. */
const ALIVE_MS = 3_000;
const UPLOAD_POLL_MS = 5_000;
const ROLE_PROBE_MS = 5_000;
/** A member that refuses a larger body closes the connection, often before the client has read the refusal. */
const DRAINED_BODY_BYTES = 8 << 20;

export class Transport {
  /** Whether any endpoint has ever responded, even with an error. */
  hasConnected = false;
  readonly #options: TransportOptions;
  readonly #uplinks = new Map<string, Uplink>();
  readonly #batchers = new Map<string, Batcher>();
  /** Only for the endpoints whose last read has ignored `needsPrimary`. */
  readonly #roleProbes = new Map<string, RoleProbe>();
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

  /** Only a request that is batchable or needs the primary can yield `Unbatched`. */
  async attempt<T>(
    endpoint: string,
    request: Request,
    signal: AbortSignal | undefined,
    timer: AttemptTimer,
    read: Read<T>,
  ): Promise<Attempt<T> | Unbatched> {
    const abort = () => timer.abort(signal?.reason);
    signal?.addEventListener('abort', abort, { once: true });
    const batcher = request.isBatchable === true && this.#options.isFetchShareable ? this.#batcherOf(endpoint) : null;
    if (batcher !== null) batcher.activeCount++;
    try {
      const roleProbe = request.needsPrimary === true ? this.#roleProbes.get(endpoint) : undefined;
      const refusal = roleProbe && (await this.#checkRole(roleProbe, endpoint, request, timer));
      if (refusal) return { ...refusal, isLeaving: false };
      const target = encodeTarget(request, timer.limits.memberTimeoutMs);
      const sentBody = encodeBody(request);
      const joined = batcher?.join(request, target, sentBody, timer);
      let response = joined ? await joined : 'Alone';
      if (response === 'Alone') {
        if (request.bodyLimit !== undefined && mayBeUndrained(sentBody)) {
          const error = await this.#checkSize(endpoint, sentBody, request.bodyLimit, timer.controller.signal);
          if (error !== null) return { ...failureOfResponse(error, null), isLeaving: false };
        }
        const init = { method: request.method, headers: encodeHeaders(request), body: sentBody };
        response = await this.#send(
          endpoint,
          target,
          init,
          timer.controller.signal,
          timer.limits.idleMs === null ? null : timer,
        );
        batcher?.noteResponse(response);
      }
      if (typeof response === 'string') return response;
      this.hasConnected = true;
      if (request.needsPrimary === true && response.status < 500) {
        if (!hasIgnoredRole(response)) this.#roleProbes.delete(endpoint);
        else if (roleProbe === undefined) {
          if (!this.#roleProbes.has(endpoint)) this.#roleProbes.set(endpoint, new RoleProbe(endpoint));
          discardBody(response);
          return 'NotRun';
        }
      }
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
      return { ...failureOfException(timer.controller.signal.reason ?? exception, endpoint), isLeaving: false };
    } finally {
      timer.stop();
      if (batcher !== null) batcher.activeCount--;
      signal?.removeEventListener('abort', abort);
    }
  }

  #checkRole(probe: RoleProbe, endpoint: string, { headers }: Request, timer: AttemptTimer): Promise<Failure | null> {
    const authorization = headers?.['authorization'];
    const request: Request = {
      method: 'GET',
      path: '/v1/status',
      headers: { ...(authorization && { authorization }) },
      isRepeatable: true,
    };
    const readStatus = async () => {
      const ownTimer = new AttemptTimer(planProbe(this.#options.timeouts, ROLE_PROBE_MS));
      const read = async (response: Response) => Object(await response.json()) as Partial<ApiStatus>;
      return (await this.attempt(endpoint, request, undefined, ownTimer, read)) as Attempt<Partial<ApiStatus>>;
    };
    // The attempt's own timer ends the wait.
    return waitFor(probe.check(readStatus), Number.POSITIVE_INFINITY, Error, timer.controller.signal);
  }

  #batcherOf(endpoint: string): Batcher {
    let batcher = this.#batchers.get(endpoint);
    if (batcher === undefined) {
      batcher = new Batcher((authorization) => (body, signal, timer) => {
        const headers = { 'content-type': 'application/octet-stream', ...(authorization && { authorization }) };
        return this.#send(endpoint, BATCH_PATH, { method: 'POST', headers, body }, signal, timer);
      });
      this.#batchers.set(endpoint, batcher);
    }
    return batcher;
  }

  /** @param timer receives the progress of a large body, or null if progress does not matter */
  #send(
    endpoint: string,
    target: string,
    { method, headers: ownHeaders, body }: { method: string; headers: Readonly<Record<string, string>>; body: Body },
    signal: AbortSignal,
    timer: UploadTimer | null,
  ): Promise<Response> {
    this.#cacheOption ??= detectCacheOption(this.#options.fetch);
    const send = (headers: Record<string, string>) =>
      this.#options.fetch(endpoint + target, { method, headers, body, ...this.#cacheOption, signal });
    const headers = { ...this.#options.headers, ...ownHeaders };
    if (body === null || body.length < LARGE_BODY_BYTES || timer === null) return send(headers);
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
    const request: Request = { method: 'GET', path, isRepeatable: true };
    return this.attempt(endpoint, request, signal, timer, read) as Promise<Attempt<T>>;
  }

  /** Returns null if the body fits, or if the member does not report its limit. */
  async #checkSize(
    endpoint: string,
    body: NonNullable<Body>,
    field: NonNullable<Request['bodyLimit']>,
    signal: AbortSignal,
  ): Promise<QuorateError | null> {
    const { length } = typeof body === 'string' ? toBytes(body) : body;
    if (length <= DRAINED_BODY_BYTES) return null;
    const result = await this.#probe(endpoint, '/v1/uploads', UPLOAD_POLL_MS, readUploads, signal);
    const limit = ('value' in result ? result.value?.[field] : undefined) ?? Number.POSITIVE_INFINITY;
    if (!(length > limit)) return null;
    const message = `the request body has ${length} bytes, and the limit of ${endpoint} is ${limit}; write less, or raise --max-request-size`;
    return new QuorateError('too_large', message, { status: 413 });
  }

  async #fetchUploadReport(
    endpoint: string,
    ids: readonly string[],
    signal: AbortSignal,
  ): Promise<Map<string, number>> {
    const result = await this.#probe(endpoint, `/v1/uploads?ids=${ids.join(',')}`, UPLOAD_POLL_MS, readUploads, signal);
    if ('value' in result) return new Map(result.value.uploads?.map(({ id, idle_ms }) => [id, idle_ms]));
    if (result.certainty === 'Final') return new Map();
    throw result.error;
  }
}

function readUploads(response: Response): Promise<Partial<ApiUploads>> {
  return response.json() as Promise<Partial<ApiUploads>>;
}

/** A unit of a string takes up to three bytes. */
function mayBeUndrained(body: Body): body is NonNullable<Body> {
  return body !== null && body.length > DRAINED_BODY_BYTES / 3;
}
