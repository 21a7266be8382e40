/**
 * The member process: assembles all components and runs them until a signal arrives. No other module depends on all of
 * the components.
 */

import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { watchMemoryPressure } from './admission/memory-pressure.ts';
import { untilRemoved } from './bootstrap/member-exit.ts';
import { openDirectory } from './bootstrap/open-data-directory.ts';
import { publishMember } from './bootstrap/publish-member.ts';
import type { Config } from './config/config.ts';
import { memberDirectoryIn } from './config/etcd/data-layout.ts';
import { ignoredEtcdVariables } from './config/etcd/node-advice.ts';
import { ConfigError, type Environment, type Flags, parseConfig } from './config/parse-config.ts';
import { readRootPassword } from './config/root-password.ts';
import { settingVariables } from './config/settings.ts';
import { unexpandedPathProblem } from './config/unexpanded-path.ts';
import { localRecord } from './data-directory/local-record.ts';
import { systemDisk } from './data-directory/system-disk.ts';
import { withSlowApplyLog } from './diagnostics/slow-log.ts';
import { type HealthServer, startHealthServer } from './http-api/health-server.ts';
import { Drain } from './http-api/server/drain.ts';
import type { HttpServer } from './http-api/server/http-server.ts';
import { createMetrics, type Metrics } from './metrics/metrics.ts';
import { metricsObserver } from './metrics/observer.ts';
import { logOutputs } from './process/log-output.ts';
import { createLogger, type Logger } from './process/logging.ts';
import { processMemory } from './process/process-memory.ts';
import { processResources } from './process/resources.ts';
import { clientCredentials, loadTls, type MemberTls } from './process/tls-files.ts';
import { transportLog } from './process/transport-log.ts';
import { VERSION } from './process/version.ts';
import { systemClock } from './runtime/clock.ts';
import { LocalMember } from './server/member.ts';
import type { Observer } from './server/observer.ts';
import { SeenClientUrls } from './server/peers/seen-client-urls.ts';
import { type Addresses, resolveAddresses } from './startup/addresses.ts';
import { authTokens, withRekeying } from './startup/auth-tokens.ts';
import { startClientPort } from './startup/client-port.ts';
import { ImportProbes } from './startup/import-probes.ts';
import { importSettings } from './startup/import-settings.ts';
import { lockOwnDirectory } from './startup/lock-own-directory.ts';
import { memberOptions, RECONNECT } from './startup/member-options.ts';
import { peerEndpoints } from './startup/peer-endpoints.ts';
import { assertCanListen } from './startup/port-check.ts';
import { registeredPeerAddress } from './startup/registered-address.ts';
import { BY_MEMBER } from './store/auth/proposer.ts';
import { documentText } from './text/utf8.ts';
import { createTcpNetwork } from './transport/network.ts';
import type { TcpNetworkOptions } from './transport/options.ts';
import type { ReloadingTls } from './transport/tls.ts';

const SEND_QUEUE_BYTES = 64 << 20;
const MAX_FRAME_BYTES = 128 << 20;
const HANDSHAKE_TIMEOUT_MS = 5000;
const KEEP_ALIVE_MS = 1000;
/** How long a Service may take to stop routing requests to a pod, on busy nodes. */
const DRAIN_MS = 2000;
/**
 * Timeout for the leadership transfer at shutdown. With a quorum it takes milliseconds; without one it cannot succeed.
 */
const HAND_OVER_TIMEOUT_MS = 2000;
/** How long a stopping member keeps serving accepted requests before it stops participating in the cluster. */
const FINISH_REQUESTS_MS = 1000;
const READY_POLL_MS = 20;

export type Log = Observer['log'];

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

/** Runs a member with the settings of `quorate node`. */
export async function runMember(flags: Flags, env: Environment): Promise<number> {
  const config = parseConfig(flags, env, readText, isInUse);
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
  let addresses = resolveAddresses(config, { hostname: hostname(), interfaces: networkInterfaces() });
  const clockLeadMs = (): number => member.replica?.peers.clockLeadMs() ?? 0;
  const configuredTokens = authTokens(config.authToken, config.simpleTokenTtlMs, clockLeadMs);
  const rootPassword = readRootPassword(process.env, readText);
  const destination = logOutputs(hooks.openLogOutputs?.());
  const logger = createLogger({
    level: config.logLevel,
    member: addresses.name,
    destination,
    hasEtcdFields: config.formation.kind === 'Peers',
  });
  hooks.onStart(logger.log);
  const completeTls = loadTls(config, logger.log);
  const ending = Promise.withResolvers<number>();
  const forming = new AbortController();
  const onSignal = (signal: NodeJS.Signals): void => {
    logger.log('info', 'stopping', { signal });
    process.once(signal, () => process.exit(128));
    forming.abort();
    ending.resolve(CLEAN_STOP);
  };
  process.once('SIGTERM', onSignal);
  process.once('SIGINT', onSignal);

  const dataDirectory =
    config.formation.kind === 'Peers' ? memberDirectoryIn(resolve(config.dataDir)) : resolve(config.dataDir);
  const mistake = unexpandedPathProblem(config.dataDir);
  if (mistake !== null)
    logger.log('warn', 'data_dir_suspicious', { data_dir: dataDirectory, why: `the setting ${mistake}` });
  const lock = await lockOwnDirectory(dataDirectory, config);
  let tls: MemberTls;
  let health: HealthServer | null = null;
  const drain = new Drain();
  const importProbes = new ImportProbes();
  const release = async (): Promise<void> => {
    await importProbes.close();
    await health?.close();
    await lock.release();
  };
  try {
    await assertCanListen(addresses);
    tls = await completeTls();
    // Open the health port before reading any data, so that probes do not mistake a long start for a hung process.
    health = await startHealth(config, addresses, drain, logger.log);
    await importEtcd({ config, addresses, directory: dataDirectory, logger }, tls, importProbes, forming.signal);
    if (config.membership.advertisesRegisteredAddress) {
      const registered = await registeredPeerAddress(dataDirectory, config.logArchiveBytes, logger.log);
      addresses = { ...addresses, advertisePeer: registered ?? addresses.advertisePeer };
    }
  } catch (error) {
    await release();
    if (forming.signal.aborted && (error as Error).name === 'AbortError') return CLEAN_STOP;
    throw error;
  }
  const { peerTls, clientTls } = tls;
  const { formation } = addresses;
  const metrics = await memberMetrics(config);
  const onFatal = (error: unknown): void => {
    // The disk failed or an invariant was violated, so nothing that this process does can be trusted anymore.
    logger.log('error', 'fatal', { error: error instanceof Error ? (error.stack ?? error.message) : String(error) });
    logger.flush();
    process.exit(FATAL);
  };
  const peerBootstrapper =
    formation.kind === 'Peers'
      ? new (await import('./bootstrap/peer-bootstrap.ts')).PeerBootstrapper(formation, logger.log)
      : undefined;
  const inquiries =
    config.etcdImport === null
      ? peerBootstrapper
      : (await import('./migration/import/late-members.ts')).lateMemberInquiries(
          dataDirectory,
          () => member,
          peerBootstrapper,
        );
  const network = { ...networkOptions(config, addresses, peerTls, logger.log), inquiries };
  let member: LocalMember;
  try {
    if (peerBootstrapper !== undefined) {
      const { forceNewCluster } = await import('./bootstrap/force-new-cluster.ts');
      const open = () => openDirectory(dataDirectory, config.logArchiveBytes, { log: logger.log });
      await forceNewCluster({
        isSet: config.membership.forceNewCluster,
        path: dataDirectory,
        peerAddress: addresses.advertisePeer,
        open,
        log: logger.log,
      });
    }
    member = await startMember({ config, addresses, directory: dataDirectory, logger, metrics, network, onFatal });
  } catch (error) {
    await release();
    throw error;
  }
  const { memoryBytes } = processResources(config.memoryLimitBytes);
  const pressure = watchMemoryPressure(processMemory, memoryBytes, systemClock, (isUnderPressure) => {
    member.admission.memory.isUnderPressure = isUnderPressure;
  });
  const tokens = withRekeying(configuredTokens, member, config.requestTimeoutMs);
  let server: Pick<HttpServer, 'close'> | null = null;
  try {
    if (config.membership.exitWhenRemoved) {
      untilRemoved(member, logger.log).then(() => ending.resolve(CLEAN_STOP), ending.reject);
    }
    const isNew = importProbes.isOpen || (member.phase.state === 'Parked' && member.phase.reason === 'NoData');
    const started = Promise.withResolvers<void>();
    forming.signal.addEventListener('abort', () => started.resolve());
    const formed = peerBootstrapper?.run(member, network, forming.signal).catch(ending.reject);
    const attributes = { name: addresses.name, clientUrls: [addresses.advertiseClientUrl, ...config.otherClientUrls] };
    formed?.then(() => publishMember(member, attributes, logger.log, forming.signal)).catch(ending.reject);
    // `ending` is awaited only after the client port has opened, which can be later than its rejection.
    ending.promise.catch(() => undefined);
    if (rootPassword !== null) {
      const { enableAuth } = await import('./bootstrap/enable-auth.ts');
      const exitCode = await Promise.race([
        ending.promise,
        enableAuth(member, rootPassword, config, logger.log, forming.signal),
      ]);
      if (exitCode !== undefined) return exitCode;
    }
    await importProbes.close();
    server = await startClientPort({
      config,
      addresses,
      member,
      tokens,
      log: logger.log,
      metrics,
      drain,
      health,
      peerTls,
      clientTls,
      started: isNew && formed !== undefined ? started.promise : undefined,
    });
    logger.log('info', 'serving', {
      client: addresses.advertiseClientUrl,
      peer: addresses.advertisePeer,
      data_dir: dataDirectory,
    });
    if (
      formed === undefined &&
      member.phase.state === 'Parked' &&
      member.phase.reason === 'NoData' &&
      addresses.formation.kind !== 'Wait'
    ) {
      autoBootstrap(config, addresses, clientTls, logger.log, forming.signal).catch(ending.reject);
    }
    const onReady = (): void => {
      started.resolve();
      // If this fails, the next login or token repeats it.
      tokens.prepare?.().catch(() => undefined);
      hooks.onReady?.(logger.log);
    };
    void Promise.resolve(formed).then(() => whenReady(member, forming.signal, onReady));
    return await ending.promise;
  } finally {
    forming.abort();
    drain.begin();
    await handOver(member);
    const closed = server?.close(config.stopTimeoutMs);
    // Let accepted requests finish while the member is still running. Stopping the member then ends requests that wait
    // for other clients, such as lock requests.
    await Promise.race([closed, sleep(FINISH_REQUESTS_MS, undefined, { ref: false })]);
    await member.stop();
    pressure.cancel();
    await closed;
    await release();
    logger.log('info', 'stopped', {});
    logger.flush();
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
async function importEtcd(
  { config, addresses, directory, logger: { log } }: Pick<MemberParts, 'config' | 'addresses' | 'directory' | 'logger'>,
  { peerTls, clientTls }: MemberTls,
  probes: ImportProbes,
  signal: AbortSignal,
): Promise<void> {
  const settings = importSettings(config, addresses, directory);
  if (settings === null) return;
  const clientCertificates = config.clientTls?.requireClientCert ? 'Require' : 'None';
  const { importEtcdData } = await import('./migration/import-etcd.ts');
  return importEtcdData({
    ...settings,
    network: networkOptions(config, addresses, peerTls, log),
    onStart: () => probes.open(addresses.listeners, clientTls && { files: clientTls, clientCertificates }, log),
    freeBytes: () => systemDisk.freeBytes(directory),
    log,
    signal,
  });
}

type MemberParts = {
  readonly config: Config;
  readonly addresses: Addresses;
  readonly directory: string;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly network: TcpNetworkOptions;
  readonly onFatal: (error: unknown) => void;
};

async function startMember(parts: MemberParts): Promise<LocalMember> {
  const { config, addresses, directory, logger, metrics, network, onFatal } = parts;
  const { log } = logger;
  const options = memberOptions(config, addresses, VERSION.quorate);
  const member = await LocalMember.start({
    options: {
      ...options,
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

function networkOptions(config: Config, addresses: Addresses, tls: ReloadingTls | null, log: Log): TcpNetworkOptions {
  return {
    ...peerEndpoints(config, addresses),
    tls,
    sendQueueLimitBytes: SEND_QUEUE_BYTES,
    maxFrameBytes: MAX_FRAME_BYTES,
    snapshotBytesPerSecond:
      config.snapshotBytesPerSecond === 0 ? Number.POSITIVE_INFINITY : config.snapshotBytesPerSecond,
    reconnect: RECONNECT,
    handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS,
    keepAliveMs: KEEP_ALIVE_MS,
    clock: systemClock,
    random: Math.random,
    log: transportLog(log),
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
  const { phase } = member;
  if (phase.state === 'Member' && phase.replica.hasCaughtUp && !phase.replica.leader.isLost) onReady();
  else setTimeout(whenReady, READY_POLL_MS, member, signal, onReady).unref();
}

/** Transfers leadership while all ports still serve, so that clients of a stopping leader see only a leader change. */
async function handOver(member: LocalMember): Promise<void> {
  const { replica } = member;
  if (replica === null || !replica.leader.isSelf || (replica.state.membership?.voters.length ?? 0) < 2) return;
  // Stop even if the transfer fails. `stop` tries once more in its remaining time.
  await member
    .transferLeader(null, { timeoutMs: HAND_OVER_TIMEOUT_MS, mayForward: false, proposer: BY_MEMBER })
    .catch(() => undefined);
}

/** @throws ConfigError if the bootstrap settings are invalid, so that the process supervisor notices */
async function autoBootstrap(
  config: Config,
  addresses: Addresses,
  clientTls: ReloadingTls | null,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  try {
    // Load the module lazily, because the client and its fetch account for a fifth of an idle member's memory.
    const { bootstrapOrJoin } = await import('./bootstrap/auto-bootstrap.ts');
    const fetch =
      clientTls === null ? undefined : (await import('../client/tls.ts')).tlsFetch(() => clientCredentials(clientTls));
    await bootstrapOrJoin({
      formation: addresses.formation,
      self: addresses.advertiseClientUrl,
      token:
        config.adminTokenFile === null
          ? undefined
          : documentText(readFileSync(config.adminTokenFile), config.adminTokenFile).split('\n')[0]?.trim(),
      fetch,
      log,
      signal,
      onProgress: (progress) => log('info', 'joining', progress),
    });
  } catch (error) {
    if (signal.aborted) return;
    if (error instanceof ConfigError) throw error;
    log('error', 'bootstrap_failed', { message: error instanceof Error ? error.message : String(error) });
  }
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
