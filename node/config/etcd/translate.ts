/** Translates etcd's flags into a member's configuration. It does no I/O itself. */
import { isAbsolute, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Environment } from '../../../platform/process/configuration.ts';
import { UserError } from '../../../platform/text/user-error.ts';
import { type AutoCompaction, etcdAutoCompaction, etcdBackendQuota } from '../api-policies.ts';
import { authToken } from '../auth-token-setting.ts';
import type { Config } from '../config.ts';
import { nestedDataDirectories } from './data-layout.ts';
import { etcdFlags } from './flag-table.ts';
import { duration } from './flag-types.ts';
import type { Flags, Given, Warning } from './given-flags.ts';
import { baseConfig } from './own-settings.ts';
import { translateBootstrap } from './translate-bootstrap.ts';
import { translateNetwork } from './translate-network.ts';

export type Machine = {
  /** The address on the default route, or null if there is none. */
  readonly defaultHost: string | null;
  /** Whether a directory has the data of a Quorate or etcd member. */
  readonly hasData: (directory: string) => boolean;
  readonly exists: (path: string) => boolean;
  /** The size of the file system that holds a directory, or will hold it. */
  readonly volumeBytes: (directory: string) => number;
};

export type Translation = { readonly config: Config; readonly warnings: readonly Warning[] };

/** @throws UserError or ConfigError that names the invalid setting */
export function translate(flags: Flags, env: Environment, machine: Machine): Translation {
  const { values } = flags;
  const base = baseConfig(env);
  const name = values.name || 'default';
  const dataDir = values['data-dir'] || `${name}.etcd`;
  rejectMissedData(flags, dataDir, env, machine);
  const leftovers = leftoverWarnings(flags, machine.hasData(dataDir));
  const network = translateNetwork(flags, dataDir, machine.defaultHost);
  const forceNewCluster = values['force-new-cluster'];
  const config: Config = {
    ...base,
    ...network.config,
    ...timing(flags),
    ...limits(flags, base),
    ...authentication(flags),
    ...diskReserve(base, env, machine.volumeBytes(dataDir)),
    // Like etcd, leave time for an election.
    requestTimeoutMs: base.requestTimeoutMs + (env['QUORATE_REQUEST_TIMEOUT'] ? 0 : 2 * values['election-timeout']),
    name,
    dataDir,
    bootstrapMode: translateBootstrap(flags, {
      name,
      peerUrls: network.peerUrls,
      hasPeerTls: network.config.peerTls !== null,
      hasData: machine.hasData(dataDir),
    }),
    membership: {
      forceNewCluster,
      strictReconfigCheck: values['strict-reconfig-check'],
      maxLearners: values['max-learners'],
      exitWhenRemoved: true,
      advertisesRegisteredAddress: !flags.given.has('initial-advertise-peer-urls'),
    },
    etcdImport: {
      dataDirectory: dataDir,
      peers: null,
      walDirectory: values['wal-dir'] || null,
      servesV2: values['enable-v2'],
    },
    autoCompaction: autoCompaction(flags),
    scrubIntervalMs: values['corrupt-check-time'] > 0 ? values['corrupt-check-time'] : base.scrubIntervalMs,
    grpcGateway: values['enable-grpc-gateway'],
    // etcd treats any other value as basic.
    etcdMetrics: values.metrics === 'extensive' ? 'extensive' : 'basic',
    logLevel: logLevel(flags),
    // In etcd, 0 selects the default.
    slowRequestMs: values['warning-unary-request-duration'] || base.slowRequestMs,
    slowApplyMs: values['warning-apply-duration'] || base.slowApplyMs,
  };
  return { config, warnings: [...leftovers, ...network.warnings, ...cappedLimits(flags)] };
}

/** The working directories of etcd's images. */
const ETCD_WORKING_DIRECTORIES = ['/var/lib/etcd', '/'];

const BITNAMI_VOLUME = '/bitnami/etcd';

/** Fails if the member would start empty beside the data, or outside the volume, that it was evidently meant to use. */
function rejectMissedData(flags: Flags, dataDir: string, env: Environment, { hasData, exists }: Machine): void {
  if (hasData(dataDir)) return;
  // Both of Quorate's images set this variable to the default image's working directory. A change of image moves a
  // relative path.
  const imageDirectory = env['QUORATE_DATA_DIR'];
  const workingDirectories =
    imageDirectory && !isAbsolute(dataDir) ? [...ETCD_WORKING_DIRECTORIES, imageDirectory] : [];
  const moved = workingDirectories.map((directory) => join(directory, dataDir));
  const found = [...moved, ...nestedDataDirectories(dataDir), `${BITNAMI_VOLUME}/data`].find(hasData);
  const setting = flags.where('data-dir');
  if (found !== undefined) throw new UserError(`${dataDir} has no data, but ${found} does: set ${setting} to ${found}`);
  if (flags.values['data-dir'] === '' && exists(BITNAMI_VOLUME)) {
    throw new UserError(
      `the default data directory ${dataDir} is outside the volume ${BITNAMI_VOLUME}: set ETCD_DATA_DIR to ` +
        `${BITNAMI_VOLUME}/data, which Bitnami's image uses`,
    );
  }
}

/** With a smaller reserve, RocksDB's flushes and the Raft log can fill the volume before writes are rejected. */
const MIN_RESERVE_BYTES = 64 << 20;

/** etcd runs on volumes that are smaller than the default reserve, so that shrinks to a quarter of the volume. */
function diskReserve(
  { minFreeBytes, resumeFreeBytes }: Config,
  env: Environment,
  volumeBytes: number,
): Partial<Config> {
  if (env['QUORATE_MIN_FREE_SPACE'] || env['QUORATE_RESUME_FREE_SPACE']) return {};
  const scale = Math.min(1, Math.max(MIN_RESERVE_BYTES, volumeBytes / 4) / minFreeBytes);
  return { minFreeBytes: Math.round(scale * minFreeBytes), resumeFreeBytes: Math.round(scale * resumeFreeBytes) };
}

const MIN_HEARTBEAT_MS = 5;
const MAX_ELECTION_MS = 50_000;
const MIN_PROGRESS_MS = 100;
/** The maximum timer delay. Node.js fires a timer with a longer delay immediately. */
const MAX_TIMER_MS = 2 ** 31 - 1;

function timing(flags: Flags): Pick<Config, 'heartbeatIntervalMs' | 'electionTimeoutMs' | 'watchProgressIntervalMs'> {
  const { 'heartbeat-interval': heartbeatIntervalMs, 'election-timeout': electionTimeoutMs } = flags.values;
  if (heartbeatIntervalMs < MIN_HEARTBEAT_MS) {
    throw flags.invalid('heartbeat-interval', `must be at least ${MIN_HEARTBEAT_MS} (milliseconds)`);
  }
  if (electionTimeoutMs < 5 * heartbeatIntervalMs) {
    const heartbeat = `${flags.where('heartbeat-interval')} (${heartbeatIntervalMs})`;
    throw flags.invalid('election-timeout', `must be at least 5 times ${heartbeat}`);
  }
  if (electionTimeoutMs > MAX_ELECTION_MS) {
    throw flags.invalid('election-timeout', `must be at most ${MAX_ELECTION_MS} (milliseconds)`);
  }
  const given = flags.values['watch-progress-notify-interval'];
  const progressMs = given > 0 ? Math.round(given) : 10 * 60_000;
  const watchProgressIntervalMs = Math.min(MAX_TIMER_MS, Math.max(MIN_PROGRESS_MS, progressMs));
  return { heartbeatIntervalMs, electionTimeoutMs, watchProgressIntervalMs };
}

/** Deployments often set these limits far above their needs, so a higher value is capped instead of refused. */
const CAPS = { 'max-request-bytes': 64 << 20, 'max-txn-ops': 65_536 } as const;

function limits({ values, given }: Flags, base: Config): Partial<Config> {
  const maxRequestBytes = Math.min(values['max-request-bytes'], CAPS['max-request-bytes']);
  return {
    maxRequestBytes,
    // Each of these three limits must be at least the maximum request size.
    maxProposalBytesInFlight: Math.max(base.maxProposalBytesInFlight, maxRequestBytes),
    maxUncommittedBytes: Math.max(base.maxUncommittedBytes, maxRequestBytes),
    maxInflightBytes: Math.max(base.maxInflightBytes, maxRequestBytes),
    maxTxnOperations: Math.min(values['max-txn-ops'], CAPS['max-txn-ops']),
    maxConcurrentStreams: given.has('max-concurrent-streams') ? values['max-concurrent-streams'] || null : null,
    backendQuotaBytes: etcdBackendQuota(values['quota-backend-bytes']),
  };
}

function cappedLimits(flags: Flags): Warning[] {
  return (['max-request-bytes', 'max-txn-ops'] as const)
    .filter((name) => flags.values[name] > CAPS[name])
    .map((name) => ({ event: 'etcd_flag_capped', fields: { flag: flags.where(name), limit: String(CAPS[name]) } }));
}

function authentication(
  flags: Flags,
): Pick<Config, 'authToken' | 'simpleTokenTtlMs' | 'bcryptCost' | 'anonymousStatus'> {
  const { 'auth-token': kind, 'auth-token-ttl': ttlSeconds, 'bcrypt-cost': cost } = flags.values;
  const token = authToken.safeParse(kind);
  if (!token.success) throw flags.invalid('auth-token', token.error.issues[0]!.message);
  return {
    authToken: token.data,
    // etcd replaces these values with its defaults if they are out of range.
    simpleTokenTtlMs: (ttlSeconds || 300) * 1000,
    bcryptCost: cost >= 4 && cost <= 31 ? cost : 10,
    anonymousStatus: false,
  };
}

function autoCompaction(flags: Flags): AutoCompaction {
  const mode = flags.values['auto-compaction-mode'] || 'periodic';
  const text = flags.values['auto-compaction-retention'] || '0';
  if (mode !== 'periodic' && mode !== 'revision') {
    throw flags.invalid('auto-compaction-mode', 'must be periodic or revision');
  }
  if (/^\+?\d+$/.test(text)) return etcdAutoCompaction(mode, Number(text) * (mode === 'periodic' ? 3_600_000 : 1));
  const ms = duration.parse(text);
  if (ms === undefined || ms < 0) {
    throw flags.invalid('auto-compaction-retention', 'must be a whole number, or a duration such as 30m or 1h');
  }
  // In revision mode, etcd takes the nanoseconds of a duration as the number of revisions.
  return etcdAutoCompaction(mode, Math.ceil(mode === 'periodic' ? ms : ms * 1e6));
}

function logLevel(flags: Flags): Config['logLevel'] {
  const level = flags.values['log-level'].toLowerCase() || 'info';
  if (level === 'debug' || level === 'info' || level === 'warn' || level === 'error') return level;
  if (level === 'warning') return 'warn';
  if (level === 'dpanic' || level === 'panic' || level === 'fatal') return 'error';
  throw flags.invalid('log-level', 'must be debug, info, warn, error, panic or fatal');
}

/**
 * Decides whether a setting for a feature that Quorate lacks prevents the start, or is a leftover that etcd ignores too.
 * @throws UserError that lists the refused settings that are not leftovers
 */
function leftoverWarnings({ given, values }: Flags, hasData: boolean): Warning[] {
  const refused = [...given.values()].filter(({ name, text }) => {
    const { handling, type, fallback } = etcdFlags[name];
    return handling === 'Refused' && text !== '' && !isDeepStrictEqual(values[name], type.parse(fallback));
  });
  const problems = refused
    .filter((one) => !isLeftover(one, hasData))
    .map(({ name, text, where }) => `${where}: '${text}' is not supported. ${etcdFlags[name].help}`);
  if (problems.length > 0) throw new UserError(problems.join('\n'));
  return refused.map((one) => {
    const { help } = etcdFlags[one.name];
    // The migration succeeds, and only the first replacement from the same template would reveal the problem.
    const why = isLeftover(one, false) ? help : `A new or replaced member cannot start with this setting. ${help}`;
    return { event: 'etcd_flag_ignored', fields: { flag: one.where, why } };
  });
}

function isLeftover({ name, where }: Given, hasData: boolean): boolean {
  // etcd 3.6 rejects these as flags, but ignores them as variables and in its file.
  if (name === 'enable-v2' || name === 'experimental-enable-v2v3') return where !== `--${name}`;
  // Discovery and the proxy mode apply only to a first start.
  return hasData;
}
