/**
 * The member process: assembles all components and runs them until a signal arrives. No other module depends on all of
 * the components.
 */

import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { join } from 'node:path';
import type { Environment, Flags } from '../platform/process/configuration.ts';
import { logOutputs } from '../platform/process/log-output.ts';
import { createLogger, type Logger } from '../platform/process/logging.ts';
import { SystemdNotifier } from '../platform/process/systemd.ts';
import { VERSION } from '../platform/process/version.ts';
import { systemClock } from '../platform/runtime/clock.ts';
import { installDnsFallback } from '../platform/runtime/dns-fallback.ts';
import type { Log } from '../platform/runtime/log.ts';
import { unexpandedPathProblem } from '../platform/text/unexpanded-path.ts';
import { documentText } from '../platform/text/utf8.ts';
import { untilRemoved } from './bootstrap/member-exit.ts';
import { openDirectory } from './bootstrap/open-data-directory.ts';
import type { Config } from './config/config.ts';
import { ignoredEtcdVariables } from './config/etcd/node-advice.ts';
import { parseConfig } from './config/parse-config.ts';
import { readRootPassword } from './config/root-password.ts';
import { settingVariables } from './config/settings.ts';
import { localRecord } from './data-directory/local-record.ts';
import { systemDisk } from './data-directory/system-disk.ts';
import { withSlowApplyLog } from './diagnostics/slow-log.ts';
import { type HealthServer, startHealthServer } from './http-api/health-server.ts';
import { Drain } from './http-api/server/drain.ts';
import { createMetrics, type Metrics } from './metrics/metrics.ts';
import { metricsObserver } from './metrics/observer.ts';
import { passesProbe } from './server/health/effects.ts';
import { LocalMember } from './server/member.ts';
import { SeenClientUrls } from './server/peers/seen-client-urls.ts';
import { type Addresses, peerEndpoints, resolveAddresses } from './startup/addresses.ts';
import { authTokens, withRekeying } from './startup/auth-tokens.ts';
import { type ClientPort, startClientPort } from './startup/client-port.ts';
import { ImportProbes } from './startup/import-probes.ts';
import { importSettings } from './startup/import-settings.ts';
import { lockOwnDirectory } from './startup/lock-own-directory.ts';
import { memberOptions, RECONNECT } from './startup/member-options.ts';
import { assertCanListen } from './startup/port-check.ts';
import { registeredPeerAddress } from './startup/registered-address.ts';
import { describeService } from './startup/service-status.ts';
import { shutDown } from './startup/shut-down.ts';
import { type Bootstrap, hasNoData, type StartContext, type StartMode, startModeOf } from './startup/start-mode.ts';
import { loadTls, type MemberTls, pollTlsFiles } from './startup/tls-files.ts';
import { trackMemoryLimit } from './startup/track-memory-limit.ts';
import { createTcpNetwork } from './transport/network.ts';
import type { TcpNetworkOptions } from './transport/options.ts';

const SEND_QUEUE_BYTES = 64 << 20;
const MAX_FRAME_BYTES = 128 << 20;
const HANDSHAKE_TIMEOUT_MS = 5000;
const KEEP_ALIVE_MS = 1000;
/** How long a Service may take to stop routing requests to a pod, on busy nodes. */
const DRAIN_MS = 2000;
const READY_POLL_MS = 20;

/** Hooks through which a command, such as `quorate etcd`, customizes the member's startup. */
export type MemberHooks = {
  /** Returns the file descriptors to log to. The default is standard error. */
  readonly openLogOutputs?: () => readonly number[];
  /** Called before anything else is logged. */
  readonly onStart: (log: Log) => void;
  /** Called once, when the member serves clients and has caught up with a leader. */
  readonly onReady?: (log: Log) => void;
};

/** Exit codes, for the process supervisor. */
const CLEAN_STOP = 0;
const FATAL = 70;

/** Reads the settings of `quorate node`. */
export function readConfig(flags: Flags, env: Environment): Config {
  return parseConfig(flags, env, readText, isInUse);
}

/** Runs the member of `quorate node`. */
export async function runMember(config: Config, env: Environment): Promise<number> {
  const onStart = (log: Log): void => {
    for (const ignored of ignoredEtcdVariables(env, settingVariables)) log('warn', 'etcd_variable_ignored', ignored);
  };
  return runConfiguredMember(config, { onStart });
}

/**
 * Runs until SIGTERM or SIGINT, then shuts down gracefully. A second signal terminates the process immediately.
 *
 * @returns the exit code
 * @throws DataDirectoryInUse; ConfigError for invalid settings, including an unusable address or data directory. In
 * both cases, nothing is left running.
 */
export async function runConfiguredMember(config: Config, hooks: MemberHooks): Promise<number> {
  // The first detached buffer makes V8 discard all optimized code that uses typed arrays. Trigger that before any load.
  new ArrayBuffer(1).transfer();
  installDnsFallback();
  const mode = startModeOf(config);
  const addresses = resolveAddresses(config, { hostname: hostname(), interfaces: networkInterfaces() });
  let member: LocalMember | undefined;
  const tokens = authTokens(config.authToken, config.simpleTokenTtlMs, () => member?.replica?.peers.clockLeadMs() ?? 0);
  const rootPassword = readRootPassword(process.env, readText);
  const logger = createLogger({
    level: config.logLevel,
    member: addresses.name,
    destination: logOutputs(hooks.openLogOutputs?.()),
    hasEtcdFields: mode.etcdFlags !== null,
  });
  const { log } = logger;
  hooks.onStart(log);
  const describe = () => describeService(member?.faults() ?? null);
  // Like etcd, `quorate etcd` reports only its readiness.
  const systemd = new SystemdNotifier(log, mode.etcdFlags === null ? describe : undefined);
  const lifetime = untilSignal(log);
  const resources = new AsyncDisposableStack();
  try {
    const completeTls = loadTls(config, log, addresses);
    const site = await prepareSite({ config, mode, addresses, logger, lifetime, systemd }, completeTls, resources);
    const bootstrap = await mode.prepareBootstrap(site);
    const network = await peerNetwork(site, bootstrap, () => member);
    const metrics = await memberMetrics(config);
    member = await startMember(site, metrics, network);
    return await serve(site, { member, bootstrap, network, metrics, tokens, rootPassword }, hooks);
  } catch (error) {
    if (member === undefined && lifetime.stopping.signal.aborted && (error as Error).name === 'AbortError')
      return CLEAN_STOP;
    throw error;
  } finally {
    await resources.disposeAsync();
    if (member !== undefined) log('info', 'stopped', {});
    await logger.drain();
  }
}

/** `ending` has the exit code, or the error that ends the process. */
type Lifetime = { readonly ending: PromiseWithResolvers<number>; readonly stopping: AbortController };

function untilSignal(log: Log): Lifetime {
  const lifetime = { ending: Promise.withResolvers<number>(), stopping: new AbortController() };
  const onSignal = (signal: NodeJS.Signals): void => {
    log('info', 'stopping', { signal });
    process.once(signal, () => process.exit(128));
    lifetime.stopping.abort();
    lifetime.ending.resolve(CLEAN_STOP);
  };
  process.once('SIGTERM', onSignal);
  process.once('SIGINT', onSignal);
  // `ending` is awaited only after the client port has opened, which can be later than its rejection.
  lifetime.ending.promise.catch(() => undefined);
  return lifetime;
}

type Launch = Pick<StartContext, 'config' | 'addresses'> & {
  readonly mode: StartMode;
  readonly logger: Logger;
  readonly lifetime: Lifetime;
  readonly systemd: SystemdNotifier;
};

/** What the process holds before the member starts. */
type Site = Launch &
  StartContext & { readonly drain: Drain; readonly health: HealthServer | null; readonly importProbes: ImportProbes };

/** Locks the directory, opens the health port, and imports etcd's data if there is any. */
async function prepareSite(
  launch: Launch,
  completeTls: () => Promise<MemberTls>,
  resources: AsyncDisposableStack,
): Promise<Site> {
  const {
    config,
    addresses,
    lifetime,
    mode: { directory },
    logger: { log },
  } = launch;
  const mistake = unexpandedPathProblem(config.dataDir);
  if (mistake !== null) log('warn', 'data_dir_suspicious', { data_dir: directory, why: `the setting ${mistake}` });
  resources.adopt(await lockOwnDirectory(directory, config), (lock) => lock.release());
  await assertCanListen(addresses);
  const tls = await completeTls();
  resources.adopt(pollTlsFiles(tls), (timer) => timer.cancel());
  const drain = new Drain();
  // Open the health port before reading any data, so that probes do not mistake a long start for a hung process.
  const health = resources.adopt(await startHealth(config, addresses, drain, log), (server) => server?.close());
  const importProbes = resources.adopt(new ImportProbes(), (probes) => probes.close());
  const site = {
    ...launch,
    tls,
    log,
    signal: lifetime.stopping.signal,
    fail: lifetime.ending.reject,
    drain,
    health,
    importProbes,
  };
  await importEtcd(site);
  if (!config.membership.advertisesRegisteredAddress) return site;
  const registered = await registeredPeerAddress(directory, config.logArchiveBytes, log);
  return { ...site, addresses: { ...addresses, advertisePeer: registered ?? addresses.advertisePeer } };
}

async function peerNetwork(
  site: Site,
  { inquiries }: Bootstrap,
  member: () => LocalMember | undefined,
): Promise<TcpNetworkOptions> {
  if (site.config.etcdImport === null) return { ...networkOptions(site), inquiries };
  const { lateMemberInquiries } = await import('./migration/import/late-members.ts');
  return { ...networkOptions(site), inquiries: lateMemberInquiries(site.mode.directory, member, inquiries) };
}

type Started = {
  readonly member: LocalMember;
  readonly bootstrap: Bootstrap;
  readonly network: TcpNetworkOptions;
  readonly metrics: Metrics;
  readonly tokens: ReturnType<typeof authTokens>;
  readonly rootPassword: string | null;
};

/** Bootstraps or joins if necessary, and serves clients until the process ends. Stops the member before it returns. */
async function serve(site: Site, started: Started, hooks: MemberHooks): Promise<number> {
  const { config, mode, addresses, log, signal, fail, importProbes } = site;
  const { member, bootstrap, network, metrics, rootPassword } = started;
  const { ending } = site.lifetime;
  const pressure = trackMemoryLimit(config, member, log);
  const tokens = withRekeying(started.tokens, member, { timeoutMs: config.requestTimeoutMs, log, signal });
  let port: ClientPort | null = null;
  try {
    if (config.membership.exitWhenRemoved) untilRemoved(member, log).then(() => ending.resolve(CLEAN_STOP), fail);
    const holdsCalls = bootstrap.port === 'Peer' && (importProbes.isOpen || hasNoData(member));
    const ready = Promise.withResolvers<void>();
    signal.addEventListener('abort', () => ready.resolve());
    const formed = bootstrap.port === 'Peer' ? bootstrap.run(member, network).catch(fail) : Promise.resolve();
    if (rootPassword !== null) {
      const { enableAuth } = await import('./bootstrap/enable-auth.ts');
      const exitCode = await Promise.race([ending.promise, enableAuth(member, rootPassword, bootstrap.port, site)]);
      if (exitCode !== undefined) return exitCode;
    }
    await importProbes.close();
    port = await startClientPort({
      ...site,
      ...site.tls,
      member,
      tokens,
      metrics,
      started: holdsCalls ? ready.promise : undefined,
    });
    log('info', 'serving', {
      version: VERSION.quorate,
      client: addresses.advertiseClientUrl,
      peer: addresses.advertisePeer,
      data_dir: mode.directory,
    });
    if (bootstrap.port === 'Client') bootstrap.run(member, network).catch(fail);
    const onReady = (): void => {
      ready.resolve();
      hooks.onReady?.(log);
      site.systemd.reportReady();
    };
    void formed.then(() => whenReady(member, signal, onReady));
    return await ending.promise;
  } finally {
    site.lifetime.stopping.abort();
    site.drain.begin();
    await shutDown(member, port, config.stopTimeoutMs).finally(() => pressure.cancel());
  }
}

function readText(file: string): string {
  return documentText(readFileSync(file), 'it');
}

/**
 * Whether a path is an existing file or a member's data directory. Such a path holds data, so the member must keep
 * using it, even if it was originally created by mistake.
 */
function isInUse(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true || existsSync(join(path, 'identity'));
}

/** @throws ConfigError if the data directory holds etcd data that the member cannot use */
async function importEtcd(site: Site): Promise<void> {
  const { config, addresses, log, signal, importProbes } = site;
  const [{ directory }, { clientTls }] = [site.mode, site.tls];
  const settings = importSettings(config, addresses, site.mode);
  if (settings === null) return;
  const clientCertificates = config.clientTls?.requireClientCert ? 'Require' : 'None';
  const { importEtcdData } = await import('./migration/import-etcd.ts');
  await importEtcdData({
    ...settings,
    network: networkOptions(site),
    onStart: () => importProbes.open(addresses.listeners, clientTls && { files: clientTls, clientCertificates }, log),
    freeBytes: () => systemDisk.freeBytes(directory),
    log,
    signal,
  });
  const { keepFenced } = await import('./migration/etcd-directory/fence.ts');
  void keepFenced(settings.dataDirectory, signal);
}

async function startMember(site: Site, metrics: Metrics, network: TcpNetworkOptions): Promise<LocalMember> {
  const { config, addresses, logger, log } = site;
  const { directory } = site.mode;
  const onFatal = (error: unknown): void => {
    // The disk failed or an invariant was violated, so nothing that this process does can be trusted anymore.
    log('error', 'fatal', { error: error instanceof Error ? (error.stack ?? error.message) : String(error) });
    logger.flush();
    process.exit(FATAL);
  };
  const options = memberOptions(config, addresses, VERSION.quorate);
  const member = await LocalMember.start({
    options: {
      ...options,
      isDraining: () => site.drain.isOn,
      seenClientUrls: await SeenClientUrls.open(localRecord(systemDisk, directory, 'client-urls')),
    },
    initialSnapshot: async (source, signal) => {
      const { initialSnapshot } = await import('./restore/initial-snapshot.ts');
      return initialSnapshot({ source, downloadTo: join(directory, 'restore.snapshot'), signal, log });
    },
    openDirectory: () =>
      openDirectory(directory, config.logArchiveBytes, {
        sendsRowsOnly: config.snapshotTransfer === 'rows',
        maxIndexBytes: options.admission.budgetBytes,
        log,
      }),
    createNetwork: () => createTcpNetwork(network),
    clock: systemClock,
    random: Math.random,
    observer: withSlowApplyLog({ ...metricsObserver(metrics), log }, config.slowApplyMs, systemClock),
    onFatal,
  });
  noteDamage(member, config.terminationLog);
  return member;
}

async function memberMetrics({ etcdMetrics: level, slowApplyMs }: Config): Promise<Metrics> {
  if (level === 'off') return createMetrics();
  const { createEtcdMetrics } = await import('./metrics/etcd/etcd-metrics.ts');
  return createMetrics(true, createEtcdMetrics({ level, version: VERSION, slowApplyMs }));
}

function networkOptions({ config, addresses, tls, log }: StartContext): TcpNetworkOptions {
  return {
    ...peerEndpoints(config, addresses),
    tls: tls.peerTls,
    sendQueueLimitBytes: SEND_QUEUE_BYTES,
    maxFrameBytes: MAX_FRAME_BYTES,
    snapshotBytesPerSecond:
      config.snapshotBytesPerSecond === 0 ? Number.POSITIVE_INFINITY : config.snapshotBytesPerSecond,
    reconnect: RECONNECT,
    handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS,
    keepAliveMs: KEEP_ALIVE_MS,
    clock: systemClock,
    random: Math.random,
    log,
  };
}

async function startHealth(
  config: Config,
  { listenHealth }: Addresses,
  drain: Drain,
  log: Log,
): Promise<HealthServer | null> {
  if (listenHealth === null) return null;
  return startHealthServer({
    listen: listenHealth,
    drain,
    prestopTimeoutMs: config.prestopTimeoutMs,
    prestopKey: config.prestopKey,
    drainMs: DRAIN_MS,
    onPrestop: (response) => log('info', 'prestop_completed', { ...response }),
  });
}

/**
 * Calls `onReady` once the member has caught up with a leader. Unlike /readyz, this disregards alarms, so that a
 * supervisor does not restart a member that needs repair.
 */
function whenReady(member: LocalMember, signal: AbortSignal, onReady: () => void): void {
  if (signal.aborted) return;
  if (passesProbe(member.faults(), 'startup')) onReady();
  else setTimeout(whenReady, READY_POLL_MS, member, signal, onReady).unref();
}

/** Writes detected data corruption to the termination log, so that Kubernetes shows it in the pod's status. */
function noteDamage(member: LocalMember, terminationLog: string): void {
  const note = (): void => {
    const { phase } = member;
    if (phase.state !== 'Parked' || phase.reason !== 'Damaged' || !existsSync(terminationLog)) return;
    writeFileSync(terminationLog, `${phase.reason}: ${phase.message}\n`);
  };
  note();
  member.onEvent(note);
}
