/** The Kubernetes API over HTTP. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { type Rate, TokenBucket } from '../../platform/runtime/token-bucket.ts';
import type { ApiServer } from './api-server.ts';
import { isKubeError, KubeError } from './errors.ts';
import { podKind } from './kinds.ts';
import { lines } from './lines.ts';
import { collectionPath, objectPath } from './paths.ts';
import { type Ask, type RequestObserver, Requests } from './requests.ts';
import { errorFromStatusObject } from './status.ts';
import { Transport } from './transport.ts';
import type {
  ApplyOptions,
  DeleteOptions,
  Eviction,
  EvictOptions,
  Kind,
  KubeApi,
  KubeObject,
  ListOptions,
  ObjectList,
  ObjectName,
  PatchOptions,
  Preconditions,
  RequestOptions,
  Scope,
  Stored,
  WatchEvent,
  WatchOptions,
} from './types.ts';

export interface HttpKubeApiOptions {
  readonly server: ApiServer;
  readonly clock: Clock;
  /** For example `quorate-operator/1.2.3`. */
  readonly userAgent: string;
  /**
   * The client's rate limit; default: 50 requests per second with bursts of 100. Leader election needs its own KubeApi,
   * so that renewals never wait behind other requests.
   */
  readonly rate?: Rate;
  /** The deadline of requests that set none; default: 10 s. */
  readonly deadlineMs?: number;
  /** Whether that deadline also ends a response that keeps arriving; default: false. */
  readonly isDeadlineFixed?: boolean;
  readonly observer?: RequestObserver;
}

/** The name under which server-side apply records the fields that the operator owns. */
const fieldManager = 'quorate';
const defaultPageSize = 500;

export class HttpKubeApi implements KubeApi {
  readonly #transport: Transport;
  /** For operations that KubeApi lacks, such as logs and dry runs. */
  readonly requests: Requests;

  constructor({ server, clock, userAgent, rate, deadlineMs, isDeadlineFixed = false, observer }: HttpKubeApiOptions) {
    this.#transport = new Transport(server, userAgent);
    this.requests = new Requests({
      transport: this.#transport,
      clock,
      throttle: new TokenBucket(rate ?? { perSecond: 50, burst: 100 }),
      deadlineMs: deadlineMs ?? 10_000,
      isDeadlineFixed,
      observer,
    });
  }

  /** Closes all connections. In-flight requests fail with `Unreachable`. */
  close(): Promise<void> {
    return this.#transport.close();
  }

  async get<T extends KubeObject>(
    kind: Kind<T>,
    name: ObjectName,
    options?: RequestOptions,
  ): Promise<Stored<T> | null> {
    try {
      return await this.#object(kind, askFor('get', kind, name, {}), options);
    } catch (error) {
      if (isKubeError(error, 'NotFound')) return null;
      throw error;
    }
  }

  async list<T extends KubeObject>(kind: Kind<T>, scope: Scope, options: ListOptions = {}): Promise<ObjectList<T>> {
    const { resourceVersion, pageSize = defaultPageSize } = options;
    const query = { ...queryOf(scope), resourceVersion };
    try {
      return await this.#pages(kind, scope, { ...query, limit: pageSize }, options);
    } catch (error) {
      // The list's snapshot was compacted before the last page was read, so fetch everything in one request.
      if (!isKubeError(error, 'Gone')) throw error;
      return this.#pages(kind, scope, query, options);
    }
  }

  watch<T extends KubeObject>(
    kind: Kind<T>,
    scope: Scope,
    { resourceVersion, timeoutSeconds, signal }: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>, void, undefined> {
    const query = { ...queryOf(scope), watch: true, allowWatchBookmarks: true, resourceVersion, timeoutSeconds };
    return watchEvents(kind, lines(this.requests.stream(askForAll('watch', kind, scope, query), signal)));
  }

  create<T extends KubeObject>(kind: Kind<T>, object: T, options?: RequestOptions): Promise<Stored<T>> {
    const { namespace, name } = nameOf(object);
    const path = withQuery(collectionPath(kind, namespace), { fieldManager });
    const body = json({ ...object, apiVersion: kind.apiVersion, kind: kind.kind });
    const about = { verb: 'create', kind: kind.kind, object: label({ namespace, name }) };
    return this.#object(kind, { ...about, method: 'POST', path, body }, options);
  }

  async apply<T extends KubeObject>(kind: Kind<T>, object: T, options: ApplyOptions = {}): Promise<Stored<T>> {
    const { subresource, uid, resourceVersion } = options;
    if (resourceVersion !== undefined && uid === undefined) {
      throw new TypeError('apply: a resourceVersion without a uid cannot prevent recreating a deleted object');
    }
    const query = { fieldManager, force: true };
    // The API server compares the version only if the object exists, and 1 is the revision of an empty etcd.
    const version = options.mustBeAbsent ? '1' : resourceVersion;
    const metadata = { ...object.metadata, managedFields: undefined, uid, resourceVersion: version };
    const content = JSON.stringify({ ...object, apiVersion: kind.apiVersion, kind: kind.kind, metadata });
    const ask = askFor('apply', kind, nameOf(object), query, subresource);
    // JSON is valid YAML, and every API server with server-side apply accepts this content type.
    const body = { type: 'application/apply-patch+yaml', content };
    return this.#object(kind, { ...ask, method: 'PATCH', body }, options);
  }

  patch<T extends KubeObject>(
    kind: Kind<T>,
    name: ObjectName,
    patch: Readonly<Record<string, unknown>>,
    options: PatchOptions = {},
  ): Promise<Stored<T>> {
    const { subresource, uid, resourceVersion } = options;
    const metadata = { ...(patch['metadata'] as object | undefined), uid, resourceVersion };
    const body = { type: 'application/merge-patch+json', content: JSON.stringify({ ...patch, metadata }) };
    const ask = askFor('patch', kind, name, { fieldManager }, subresource);
    return this.#object(kind, { ...ask, method: 'PATCH', body }, options);
  }

  async delete<T extends KubeObject>(
    kind: Kind<T>,
    name: ObjectName,
    options: DeleteOptions = {},
  ): Promise<'Accepted' | 'Absent'> {
    const body = json({
      apiVersion: 'v1',
      kind: 'DeleteOptions',
      propagationPolicy: 'Background',
      gracePeriodSeconds: options.gracePeriodSeconds,
      // The API server ignores the query parameter of a deletion that has a body.
      dryRun: options.isDryRun && ['All'],
      ...deletionOf(options),
    });
    try {
      await this.requests.json({ ...askFor('delete', kind, name, {}), method: 'DELETE', body }, options);
      return 'Accepted';
    } catch (error) {
      if (isKubeError(error, 'NotFound')) return 'Absent';
      throw error;
    }
  }

  async evict(pod: ObjectName, options: EvictOptions = {}): Promise<Eviction> {
    const body = json({
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: pod,
      deleteOptions: deletionOf(options),
    });
    const ask: Ask = { ...askFor('evict', podKind, pod, {}, 'eviction'), method: 'POST', body };
    try {
      await this.requests.json(ask, options, (refusal) => budgetOf(refusal) !== null);
      return { outcome: 'Evicted' };
    } catch (error) {
      if (isKubeError(error, 'NotFound')) return { outcome: 'Absent' };
      const message = isKubeError(error, 'TooManyRequests') ? budgetOf(error) : null;
      if (message === null) throw error;
      return { outcome: 'Refused', message, retryAfterMs: (error as KubeError).retryAfterMs };
    }
  }

  async #object<T extends KubeObject>(kind: Kind<T>, ask: Ask, options: RequestOptions = {}): Promise<Stored<T>> {
    const object = (await this.requests.json(ask, options)) as Stored<T>;
    if (typeof object?.metadata?.resourceVersion === 'string') return object;
    throw new KubeError('ServerError', `${ask.verb} ${ask.kind} ${ask.object}: the response is not a ${kind.kind}`);
  }

  async #pages<T extends KubeObject>(
    kind: Kind<T>,
    scope: Scope,
    query: Query,
    options: ListOptions,
  ): Promise<ObjectList<T>> {
    const items: Stored<T>[] = [];
    for (let next: string | undefined, first = true; ; first = false) {
      const asked = first ? query : { ...query, resourceVersion: undefined, continue: next };
      const page = (await this.requests.json(askForAll('list', kind, scope, asked), options)) as {
        readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
        readonly items?: readonly Stored<T>[] | null;
      };
      // The API server omits apiVersion and kind from list items of built-in kinds.
      for (const item of page.items ?? []) items.push({ ...item, apiVersion: kind.apiVersion, kind: kind.kind });
      next = page.metadata?.continue;
      if (next && !options.firstPageOnly) continue;
      const resourceVersion = page.metadata?.resourceVersion;
      if (resourceVersion) return { items, resourceVersion };
      throw new KubeError('ServerError', `list ${kind.kind}: the response is not a list`);
    }
  }
}

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

function askFor(verb: string, kind: Kind<KubeObject>, name: ObjectName, query: Query, subresource?: string): Ask {
  const path = withQuery(objectPath(kind, name, subresource), query);
  return { verb, kind: kind.kind, object: label(name), method: 'GET', path };
}

function askForAll(verb: string, kind: Kind<KubeObject>, scope: Scope, query: Query): Ask {
  return { verb, kind: kind.kind, method: 'GET', path: withQuery(collectionPath(kind, scope.namespace ?? ''), query) };
}

function queryOf({ labelSelector, fieldSelector }: Scope): Query {
  return { labelSelector, fieldSelector };
}

function withQuery(path: string, query: Query): string {
  const given = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) if (value !== undefined) given.append(key, String(value));
  return given.size === 0 ? path : `${path}?${given}`;
}

function json(value: unknown): { type: string; content: string } {
  return { type: 'application/json', content: JSON.stringify(value) };
}

function nameOf({ metadata }: KubeObject): ObjectName {
  if (!metadata?.name) throw new TypeError('cannot write an object without a name');
  return { namespace: metadata.namespace ?? '', name: metadata.name };
}

function label({ namespace, name }: ObjectName): string {
  return namespace === '' ? name : `${namespace}/${name}`;
}

function deletionOf({ uid, resourceVersion }: Preconditions) {
  return { preconditions: { uid, resourceVersion } };
}

/** Why a PodDisruptionBudget refuses an eviction; null if the refusal has another cause, such as throttling. */
function budgetOf({ causes, message }: KubeError): string | null {
  const cause = causes.find(({ reason }) => reason === 'DisruptionBudget');
  return cause === undefined ? null : cause.message || message;
}

/**
 * Parses the lines of a watch into events. client-node's Watch would silently skip an invalid line.
 * @throws KubeError for an ERROR event and for a line that is not an event
 */
async function* watchEvents<T extends KubeObject>(
  { kind }: Kind<T>,
  received: AsyncIterable<string>,
): AsyncGenerator<WatchEvent<T>, void, undefined> {
  for await (const line of received) {
    if (line.trim() !== '') yield parseEvent(line, `watch ${kind}`);
  }
}

function parseEvent<T extends KubeObject>(line: string, description: string): WatchEvent<T> {
  let event: { readonly type?: unknown; readonly object?: Stored<T> };
  try {
    event = JSON.parse(line) as typeof event;
  } catch (error) {
    throw new KubeError('ServerError', `${description}: not JSON: ${line.slice(0, 100)}`, { cause: error });
  }
  const { type, object } = event;
  const resourceVersion = object?.metadata?.resourceVersion;
  if (type === 'ERROR') throw errorFromStatusObject(object, description);
  if (typeof resourceVersion === 'string') {
    if (type === 'BOOKMARK') return { type, resourceVersion };
    if (object !== undefined && (type === 'ADDED' || type === 'MODIFIED' || type === 'DELETED'))
      return { type, object };
  }
  throw new KubeError('ServerError', `${description}: not an event: ${line.slice(0, 100)}`);
}
