/**
 * Caches all objects of one kind by listing and then watching, with unlimited retries. The informer in client-node
 * stops at the first error other than 410, and hangs on a connection whose peer died without closing it.
 */
import { backoffMs } from '../../platform/runtime/backoff.ts';
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import { isKubeError, KubeError } from './errors.ts';
import { isOlder } from './resource-version.ts';
import { Store } from './store.ts';
import type { Cache, Change, Kind, KubeApi, KubeObject, Random, Scope, Stored, WatchEvent } from './types.ts';

export interface CacheTimes {
  /** The watch timeout, reduced by up to 20% jitter. */
  readonly watchMs: number;
  /** A watch that delivers nothing for this long counts as dead. Must be longer than `watchMs`. */
  readonly idleMs: number;
  /** The interval between full lists, in case a watch missed a change; jittered like `watchMs`. */
  readonly relistMs: number;
  readonly backoff: { readonly minMs: number; readonly maxMs: number };
}

export const defaultCacheTimes: CacheTimes = {
  watchMs: 30_000,
  idleMs: 40_000,
  relistMs: 600_000,
  backoff: { minMs: 250, maxMs: 15_000 },
};

export interface CacheObserver {
  listed(kind: string, count: number, durationMs: number): void;
  /** Called when a list or watch failed and will be retried. A 410 (Gone) and an idle timeout count as failures. */
  failed(kind: string, error: KubeError, retryInMs: number): void;
}

export interface CacheOptions<T extends KubeObject> {
  readonly api: KubeApi;
  readonly clock: Clock;
  readonly random: Random;
  readonly kind: Kind<T>;
  readonly scope: Scope;
  /** Whether the kind may be installed and removed at any time; see `Cache.isServed`. */
  readonly isOptional?: boolean;
  readonly times?: CacheTimes;
  readonly observer?: CacheObserver;
}

/** Starts listing and watching immediately, and continues until the cache is stopped. */
export function startCache<T extends KubeObject>(options: CacheOptions<T>): Cache<T> {
  return new ReflectedCache(options);
}

class ReflectedCache<T extends KubeObject> implements Cache<T> {
  readonly kind: Kind<T>;
  readonly synced: Promise<void>;
  readonly #api: KubeApi;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #scope: Scope;
  readonly #isOptional: boolean;
  readonly #times: CacheTimes;
  readonly #observer: CacheObserver | undefined;
  readonly #store = new Store<T>();
  readonly #listeners = new Set<(change: Change<T>) => void>();
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;
  #resolveSynced: () => void = () => {};
  #hasSynced = false;
  #isServed = false;
  #lastContactMs = Number.NEGATIVE_INFINITY;
  /** The version up to which the cache has seen every change; null if it must list first. */
  #resourceVersion: string | null = null;
  #relistAtMs = Number.NEGATIVE_INFINITY;

  constructor({ api, clock, random, kind, scope, isOptional = false, times, observer }: CacheOptions<T>) {
    this.kind = kind;
    this.#api = api;
    this.#clock = clock;
    this.#random = random;
    this.#scope = scope;
    this.#isOptional = isOptional;
    this.#times = times ?? defaultCacheTimes;
    this.#observer = observer;
    this.synced = new Promise((resolve) => {
      this.#resolveSynced = resolve;
    });
    this.#running = this.#run();
  }

  get hasSynced(): boolean {
    return this.#hasSynced;
  }

  get isServed(): boolean {
    return this.#isServed;
  }

  get lastContactMs(): number {
    return this.#lastContactMs;
  }

  get(namespace: string, name: string): Stored<T> | null {
    return this.#store.get(namespace, name);
  }

  list(namespace?: string): readonly Stored<T>[] {
    return this.#store.list(namespace);
  }

  ownedBy(uid: string): readonly Stored<T>[] {
    return this.#store.ownedBy(uid);
  }

  onChange(listener: (change: Change<T>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    for (let failures = 0; !signal.aborted;) {
      try {
        if (this.#resourceVersion === null || this.#clock.nowMs() >= this.#relistAtMs) await this.#list();
        await this.#watch(() => {
          failures = 0;
        });
      } catch (error) {
        // Any other error is a bug here or in a listener, and must crash the process instead of being retried silently.
        if (!isKubeError(error)) throw error;
        if (signal.aborted) return;
        if (this.#isOptional && isKubeError(error, 'KindNotServed', 'NotFound', 'Forbidden')) {
          this.#replace([], null);
          await pause(this.#clock, this.#times.backoff.maxMs, signal);
          continue;
        }
        failures += 1;
        const delayMs = Math.max(backoffMs(this.#times.backoff, failures, this.#random), error.retryAfterMs ?? 0);
        this.#observer?.failed(this.kind.kind, error, delayMs);
        await pause(this.#clock, delayMs, signal);
      }
    }
  }

  async #list(): Promise<void> {
    const beganMs = this.#clock.nowMs();
    const { signal } = this.#stopping;
    const { items, resourceVersion } = await this.#api.list(this.kind, this.#scope, { signal });
    this.#replace(items, resourceVersion);
    this.#observer?.listed(this.kind.kind, items.length, this.#lastContactMs - beganMs);
  }

  /** @param resourceVersion null if the kind is not served */
  #replace(items: readonly Stored<T>[], resourceVersion: string | null): void {
    this.#lastContactMs = this.#clock.nowMs();
    this.#isServed = resourceVersion !== null;
    this.#resourceVersion = resourceVersion;
    this.#relistAtMs = this.#lastContactMs + this.#jittered(this.#times.relistMs);
    const changes = this.#store.replace(items);
    this.#hasSynced = true;
    this.#notify(changes);
    this.#resolveSynced();
  }

  /**
   * A watch of an idle kind can end without a bookmark. So does a watch from a version that is ahead of the API server's,
   * as after an etcd restore. Only the latter requires a new list.
   */
  async #checkVersion(): Promise<void> {
    const options = { pageSize: 1, firstPageOnly: true, signal: this.#stopping.signal };
    const { resourceVersion } = await this.#api.list(this.kind, this.#scope, options);
    this.#lastContactMs = this.#clock.nowMs();
    if (isOlder(resourceVersion, this.#resourceVersion!)) this.#resourceVersion = null;
  }

  /**
   * Resolves when the API server ends the watch. Throws KubeError if the watch fails, exceeds the idle timeout or
   * delivers invalid events.
   */
  async #watch(alive: () => void): Promise<void> {
    const watchMs = this.#jittered(this.#times.watchMs);
    const watching = new AbortController();
    const stop = () => watching.abort();
    this.#stopping.signal.addEventListener('abort', stop);
    const events = this.#api
      .watch(this.kind, this.#scope, {
        resourceVersion: this.#resourceVersion!,
        timeoutSeconds: Math.ceil(watchMs / 1000),
        signal: watching.signal,
      })
      [Symbol.asyncIterator]();
    const began = this.#clock.nowMs();
    let hasEvents = false;
    try {
      for (;;) {
        const next = await this.#nextOrSilence(events);
        if (next.done === true) break;
        hasEvents = true;
        alive();
        this.#lastContactMs = this.#clock.nowMs();
        this.#take(next.value);
      }
      if (this.#clock.nowMs() - began < watchMs / 2) {
        // A proxy, or an API server that is shutting down, may end watches early. Treat this as a failure, so that
        // retries back off.
        throw new KubeError('Unreachable', `watch ${this.kind.kind}: ended early`);
      }
      if (!hasEvents) await this.#checkVersion();
      alive();
    } catch (error) {
      // If the watch delivered events, its resource version is valid, and the next watch can resume from it. If it
      // delivered none, or the version was compacted, list again.
      if (!hasEvents || isKubeError(error, 'Gone')) this.#resourceVersion = null;
      throw error;
    } finally {
      this.#stopping.signal.removeEventListener('abort', stop);
      stop();
    }
  }

  /** The next event. Throws KubeError `Timeout` after the idle time, since a dead peer never ends the stream. */
  #nextOrSilence(events: AsyncIterator<WatchEvent<T>>): Promise<IteratorResult<WatchEvent<T>>> {
    return new Promise((resolve, reject) => {
      const { idleMs } = this.#times;
      const timer = this.#clock.after(idleMs, () => {
        this.#resourceVersion = null;
        reject(new KubeError('Timeout', `watch ${this.kind.kind}: nothing received for ${idleMs / 1000} s`));
      });
      events
        .next()
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
  }

  #take(event: WatchEvent<T>): void {
    if (event.type === 'BOOKMARK') {
      this.#advance(event.resourceVersion);
      return;
    }
    const { object } = event;
    const { namespace = '', name, uid, resourceVersion } = object.metadata;
    const known = this.#store.get(namespace, name);
    if (!this.#advance(resourceVersion)) {
      const isRepeated =
        known === null ? event.type === 'DELETED' : !isOlder(known.metadata.resourceVersion, resourceVersion);
      if (isRepeated) return;
      // An out-of-order event may be outdated or may be the latest for its object, so list again to get the current
      // state.
      this.#resourceVersion = null;
      throw new KubeError('ServerError', `watch ${this.kind.kind}: events out of order at ${resourceVersion}`);
    }
    if (event.type !== 'DELETED') this.#notify(this.#store.put(object));
    else if (known?.metadata.uid === uid) this.#notify(this.#store.remove(known));
  }

  /** Returns false if the version is older than one that the watch has already delivered. */
  #advance(resourceVersion: string): boolean {
    if (!isOlder(this.#resourceVersion!, resourceVersion)) return resourceVersion === this.#resourceVersion;
    this.#resourceVersion = resourceVersion;
    return true;
  }

  #notify(changes: readonly Change<T>[]): void {
    for (const change of changes) {
      for (const listener of this.#listeners) listener(change);
    }
  }

  #jittered(ms: number): number {
    return ms * (1 - this.#random() / 5);
  }
}
