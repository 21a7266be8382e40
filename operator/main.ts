/** The operator process. It runs until it receives a signal or loses the lease. */

import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { ConfigError, type Environment, type Flags } from '../platform/process/configuration.ts';
import { warnOfOverriddenHeap } from '../platform/process/heap-size.ts';
import { VERSION } from '../platform/process/version.ts';
import { pause, systemClock } from '../platform/runtime/clock.ts';
import { type OperatorCaches, startCaches } from './cache/caches.ts';
import { type OperatorConfig, parseOperatorConfig } from './config.ts';
import { HttpKubeApi } from './kube/api.ts';
import type { ApiServer } from './kube/api-server.ts';
import { clusterDomain } from './kube/cluster-domain.ts';
import { Events } from './kube/events.ts';
import { inClusterApiServer } from './kube/in-cluster.ts';
import { podKind } from './kube/kinds.ts';
import { kubeconfigApiServer, kubeconfigFiles } from './kube/kubeconfig.ts';
import { LeaderElection } from './kube/leader-election.ts';
import type { KubeApi, Leadership, ObjectName } from './kube/types.ts';
import { Operator } from './operator.ts';
import { collectCaches, collectClusters } from './telemetry/collect-metrics.ts';
import { type HealthServer, startHealthServer } from './telemetry/health-server.ts';
import { cacheObserver, electionObserver, eventsObserver, requestObserver } from './telemetry/instrumentation.ts';
import { createLog, type Log } from './telemetry/logging.ts';
import { createOperatorMetrics, type OperatorMetrics } from './telemetry/metrics.ts';

/** Exit codes. */
const CLEAN_STOP = 0;
const LEASE_LOST = 75;

/** How long shutdown waits for pending events. */
const LAST_EVENTS_MS = 2000;
/** The retry delay at startup if the API server does not respond. */
const START_AGAIN_MS = 2000;
/** A cache counts as disconnected after this long without contact. Bookmarks arrive at least every 30 seconds. */
const SILENCE_MS = 180_000;

/**
 * The client-side rate limit. A reconciliation that writes makes about ten fresh reads and lists, and many clusters may
 * reconcile at once.
 */
const REQUEST_RATE = { perSecond: 100, burst: 200 };

/** Permanent leadership. A user who disables leader election guarantees that only one operator runs. */
const always: Leadership = { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY };

/**
 * Runs until the lease is lost, or until SIGTERM or SIGINT, which cause a clean stop and release the lease.
 * @returns the exit code
 * @throws ConfigError, including when the API server or image cannot be found; a system error if the health server
 * cannot listen
 */
export async function runOperator(flags: Flags, env: Environment): Promise<number> {
  const config = parseOperatorConfig(flags, env);
  const log = createLog(config.logLevel);
  warnOfOverriddenHeap(env, log.write);
  const stopping = new AbortController();
  const ending = Promise.withResolvers<number>();
  const stop = (): void => {
    ending.resolve(CLEAN_STOP);
    stopping.abort();
  };
  process.once('SIGTERM', stop);
  process.once('SIGINT', stop);
  const server = await findApiServer(config, env);
  // Keeps the process alive, because the timers that wait for the API server do not.
  const alive = setInterval(() => undefined, 2 ** 30);
  try {
    return await new Process(config, server, env, log, stopping.signal).run(ending.promise);
  } finally {
    clearInterval(alive);
    log.write('info', 'stopped');
    log.flush();
  }
}

class Process {
  readonly #config: OperatorConfig;
  readonly #env: Environment;
  readonly #server: ApiServer;
  readonly #log: Log;
  readonly #signal: AbortSignal;
  readonly #metrics: OperatorMetrics = createOperatorMetrics();
  readonly #identity: string;
  /** Resolves with null when the operator should stop. */
  readonly #stopped: Promise<null>;
  #caches: OperatorCaches | null = null;
  #leadership: Leadership | null = null;
  #operator: Operator | null = null;

  constructor(config: OperatorConfig, server: ApiServer, env: Environment, log: Log, signal: AbortSignal) {
    this.#config = config;
    this.#server = server;
    this.#env = env;
    this.#log = log;
    this.#signal = signal;
    this.#stopped = new Promise((resolve) => signal.addEventListener('abort', () => resolve(null), { once: true }));
    this.#identity = `${env['POD_NAME'] || hostname()}-${randomUUID().slice(0, 8)}`;
  }

  async run(ended: Promise<number>): Promise<number> {
    const health = await this.#serveHealth();
    const api = this.#newApi();
    // Events use their own client, so that throttled events do not delay other requests.
    const apiForEvents = this.#newApi();
    const events = this.#newEvents(apiForEvents);
    let election: LeaderElection | null = null;
    try {
      const image = this.#config.image ?? (await this.#untilReachable(() => ownImage(api, this.#server, this.#env)));
      const caches = await this.#untilReachable(() => this.#startCaches(api));
      if (image === null || caches === null) return await ended;
      this.#caches = caches;
      await Promise.race([Promise.all(caches.all.map(({ synced }) => synced)), ended]);
      if (this.#signal.aborted) return await ended;
      election = this.#config.leaderElection ? this.#startElection() : null;
      this.#leadership = election ?? always;
      this.#operator = await this.#newOperator(api, caches, events, image, this.#leadership);
      this.#log.write('info', 'started', {
        version: VERSION.quorate,
        image,
        namespace: this.#config.namespace ?? 'all',
      });
      if (this.#leadership.isLeader) this.#lead();
      return await ended;
    } finally {
      await this.#operator?.stop();
      await election?.release();
      await events.stop(LAST_EVENTS_MS);
      await Promise.all(this.#caches?.all.map((cache) => cache.stop()) ?? []);
      await Promise.all([api.close(), apiForEvents.close(), health.close()]);
    }
  }

  #newApi(): HttpKubeApi {
    const observer = requestObserver(this.#metrics);
    return new HttpKubeApi({
      server: this.#server,
      clock: systemClock,
      userAgent: `quorate-operator/${VERSION.quorate}`,
      rate: REQUEST_RATE,
      observer,
    });
  }

  #newEvents(api: KubeApi): Events {
    return new Events({
      api,
      clock: systemClock,
      random: Math.random,
      controller: 'quorate.dev/operator',
      instance: this.#identity,
      observer: eventsObserver(this.#metrics, this.#log),
    });
  }

  #startCaches(api: KubeApi): Promise<OperatorCaches> {
    return startCaches({
      api,
      clock: systemClock,
      random: Math.random,
      namespace: this.#config.namespace,
      observer: cacheObserver(this.#metrics, this.#log),
    });
  }

  get #lease(): ObjectName {
    const { leaseName: name, leaseNamespace } = this.#config;
    return { namespace: leaseNamespace ?? this.#server.namespace, name };
  }

  get #operatorName(): string {
    return `${this.#lease.namespace}/${this.#lease.name}`;
  }

  #startElection(): LeaderElection {
    return new LeaderElection({
      api: this.#newApi(),
      clock: systemClock,
      random: Math.random,
      lease: this.#lease,
      identity: this.#identity,
      onStarted: () => this.#lead(),
      onLost: (why) => {
        // No new work may start. In-flight writes are bounded by the leadership deadline.
        this.#log.write('error', 'lease_lost', { why });
        this.#log.flush();
        process.exit(LEASE_LOST);
      },
      observer: electionObserver(this.#metrics, this.#log),
    });
  }

  async #newOperator(
    api: KubeApi,
    caches: OperatorCaches,
    events: Events,
    image: string,
    leadership: Leadership,
  ): Promise<Operator> {
    const { namespace, workers, chartAlerts } = this.#config;
    return new Operator({
      api,
      caches,
      leadership,
      clock: systemClock,
      random: Math.random,
      log: this.#log,
      metrics: this.#metrics,
      events,
      image,
      operatorName: this.#operatorName,
      operatorNamespace: this.#server.namespace,
      namespace,
      workers,
      clusterDomain: await clusterDomain(),
      chartInstallsAlerts: chartAlerts,
    });
  }

  #lead(): void {
    this.#log.write('info', 'leading', { identity: this.#identity });
    this.#operator?.lead();
  }

  #serveHealth(): Promise<HealthServer> {
    const [, host = '', port = ''] = /^\[?(.*?)\]?:(\d+)$/.exec(this.#config.listen) ?? [];
    return startHealthServer(host, Number(port), {
      notReady: () => this.#notReady(),
      metrics: async () => {
        const { registry } = this.#metrics;
        this.#collect();
        return { contentType: registry.contentType, text: await registry.metrics() };
      },
    });
  }

  #collect(): void {
    if (this.#caches === null) return;
    collectClusters(this.#metrics, this.#caches, this.#leadership?.isLeader ?? false, this.#operatorName);
    collectCaches(this.#metrics, this.#caches.all, systemClock.nowMs());
    this.#metrics.queueOldestSeconds.set((this.#operator?.oldestWaitMs ?? 0) / 1000);
  }

  #notReady(): string | null {
    if (this.#caches === null) return 'the API server has not responded yet';
    const behind = this.#caches.all.find(({ hasSynced }) => !hasSynced);
    if (behind !== undefined) return `${behind.kind.plural} have not been listed yet`;
    const nowMs = systemClock.nowMs();
    const silent = this.#caches.all.find(({ lastContactMs }) => nowMs - lastContactMs > SILENCE_MS);
    return silent === undefined
      ? null
      : `the watch of ${silent.kind.plural} has received nothing from the API server for too long`;
  }

  /** Retries until the API server responds; null if the operator is stopped first. */
  async #untilReachable<T>(ask: () => Promise<T>): Promise<T | null> {
    while (!this.#signal.aborted) {
      try {
        // A hung API server must not delay shutdown.
        return await Promise.race([ask(), this.#stopped]);
      } catch (error) {
        if (error instanceof ConfigError) throw error;
        this.#log.write('warn', 'api_server_not_answering', { message: (error as Error).message });
        await pause(systemClock, START_AGAIN_MS, this.#signal);
      }
    }
    return null;
  }
}

/** @throws ConfigError */
async function findApiServer({ kubeconfig, context }: OperatorConfig, env: Environment): Promise<ApiServer> {
  try {
    const inside = kubeconfig === null && context === null ? inClusterApiServer() : null;
    if (inside !== null) return inside;
    const files = kubeconfig === null ? kubeconfigFiles(env) : [kubeconfig];
    return await kubeconfigApiServer({ files, ...(context === null ? {} : { context }) });
  } catch (error) {
    throw new ConfigError([`cannot locate the API server: ${(error as Error).message}`]);
  }
}

/** @throws ConfigError, KubeError */
async function ownImage(api: KubeApi, server: ApiServer, env: Environment): Promise<string> {
  const name = env['POD_NAME'];
  if (!name)
    throw new ConfigError(['--image is required when POD_NAME is not set: it is the default image of the clusters']);
  const namespace = env['POD_NAMESPACE'] || server.namespace;
  const containers = (await api.get(podKind, { namespace, name }))?.spec?.containers ?? [];
  const own = containers.find(({ name: container }) => container === 'operator') ?? containers[0];
  if (own?.image === undefined)
    throw new ConfigError([`cannot read the operator's image: pod ${namespace}/${name} not found; set --image`]);
  return own.image;
}
