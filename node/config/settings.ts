/**
 * The single definition of every member setting. The flags, environment variables, file keys, help text and
 * docs/reference/configuration.md are all generated from this schema.
 */
import * as z from 'zod';
import {
  bool,
  durationMs,
  durationOrHoursMs,
  filePath,
  hostAndPort,
  hostNames,
  integer,
  namedAddresses,
  namedUrls,
  oneOf,
  sizeBytes,
  type TextType,
  textMatching,
  url,
  urls,
} from '../../platform/text/values.ts';
import { MAX_TXN_OPERATIONS } from '../store/commands/txn-size.ts';
import { authToken } from './auth-token-setting.ts';

export type About = {
  readonly group: Group;
  /** The flag name without the leading dashes. It is also the file key, and determines the environment variable. */
  readonly flag: string;
  /** The value's placeholder in the help; null for a boolean flag, whose value is optional. */
  readonly placeholder: string | null;
  /** The default as a user would write it; null if there is none. */
  readonly fallback: string | null;
  readonly help: string;
};

export type Group =
  'Identity and addresses' | 'Bootstrap and joining' | 'Timing' | 'Limits' | 'Disk' | 'Security' | 'Operation';

const about: z.core.$ZodRegistry<About> = z.registry<About>();

const logLevels = ['debug', 'info', 'warn', 'error', 'silent'] as const;

type HelpText = { readonly help: string; readonly placeholder?: string | null };

function always<T>(type: TextType<T>, group: Group, flag: string, fallback: string, helpText: HelpText): TextType<T> {
  return type.clone().register(about, { group, flag, fallback, placeholder: 'VALUE', ...helpText });
}

/** An optional setting, which is null unless set. */
function maybe<T>(type: TextType<T>, group: Group, flag: string, helpText: HelpText): z.ZodType<T | null> {
  return type.nullable().register(about, { group, flag, fallback: null, placeholder: 'VALUE', ...helpText });
}

const name = textMatching(
  /^(?:[\w.-]|\{\{[^{}]+\}\}){1,128}$/,
  'letters, digits, ".", "_" and "-", or a template such as {{hostname}}',
);

const prestopKey = textMatching(/^[\w-]{8,128}$/, '8 to 128 letters, digits, "_" and "-"');

const shape = {
  name: always(name, 'Identity and addresses', 'name', '{{hostname}}', {
    placeholder: 'NAME',
    help: 'Name of this member. It must be unique in the cluster.',
  }),
  dataDir: always(filePath, 'Identity and addresses', 'data-dir', 'quorate-data', {
    placeholder: 'DIR',
    help: 'Data directory for the Raft log, the key-value store and the identity of this member.',
  }),
  listenClient: always(hostAndPort, 'Identity and addresses', 'listen-client', '127.0.0.1:2379', {
    placeholder: 'HOST:PORT',
    help: 'Address to listen on for client traffic.',
  }),
  listenPeer: always(hostAndPort, 'Identity and addresses', 'listen-peer', '127.0.0.1:2380', {
    placeholder: 'HOST:PORT',
    help: 'Address to listen on for peer traffic.',
  }),
  listenHealth: maybe(hostAndPort, 'Identity and addresses', 'listen-health', {
    placeholder: 'HOST:PORT',
    help:
      'Additional address that serves /livez, /readyz, /metrics and /prestop over plain HTTP, for probes and ' +
      'monitoring without a client certificate.',
  }),
  advertiseClientUrl: maybe(url, 'Identity and addresses', 'advertise-client-url', {
    placeholder: 'URL',
    help: 'Client URL that this member advertises. Derived from --listen-client if not set.',
  }),
  advertisePeer: maybe(hostAndPort, 'Identity and addresses', 'advertise-peer', {
    placeholder: 'HOST:PORT',
    help: 'Peer address that this member advertises. Peers resolve it again for each connection. Defaults to --listen-peer.',
  }),

  initialCluster: maybe(namedUrls, 'Bootstrap and joining', 'initial-cluster', {
    placeholder: 'NAME=URL,…',
    help:
      'Bootstrap a new cluster with exactly these members, given by name and client URL. All of them must be ' +
      'reachable, have no data and use the same list.',
  }),
  bootstrapExpect: maybe(integer(1, 7), 'Bootstrap and joining', 'bootstrap-expect', {
    placeholder: 'COUNT',
    help: 'Bootstrap a new cluster once this many members without data have found each other through --join. With 1, --join is optional.',
  }),
  join: maybe(urls, 'Bootstrap and joining', 'join', {
    placeholder: 'URL,…',
    help:
      'Client URLs of a running cluster to join, initially as a learner. With --bootstrap-expect, the client ' +
      'URLs of the initial members.',
  }),
  replace: maybe(integer(1, 2 ** 53 - 1), 'Bootstrap and joining', 'replace', {
    placeholder: 'ID',
    help:
      'ID of a member that has lost its data and that this member replaces. Requires --join. The old member is ' +
      'removed first.',
  }),
  importEtcd: maybe(filePath, 'Bootstrap and joining', 'import-etcd', {
    placeholder: 'DIR',
    help:
      'Data directory of a stopped etcd member. A member without data imports the etcd cluster together with the ' +
      'other members. DIR may be --data-dir or a directory in it.',
  }),
  importEtcdPeers: maybe(namedAddresses, 'Bootstrap and joining', 'import-etcd-peers', {
    placeholder: 'NAME=HOST:PORT,…',
    help: "The --name and --advertise-peer of all members that use --import-etcd. Defaults to etcd's peer addresses.",
  }),

  heartbeatIntervalMs: always(durationMs('5ms', '10s'), 'Timing', 'heartbeat-interval', '100ms', {
    placeholder: 'TIME',
    help: 'Interval between leader heartbeats.',
  }),
  electionTimeoutMs: always(durationMs('50ms', '60s'), 'Timing', 'election-timeout', '1s', {
    placeholder: 'TIME',
    help:
      'Time without a leader after which a follower starts an election. Must be at least 3 heartbeat intervals. ' +
      'Use the same value on all members.',
  }),
  slowLeaderHandover: always(oneOf(['on', 'off'] as const), 'Timing', 'slow-leader-handover', 'on', {
    placeholder: 'on|off',
    help: 'Whether a leader that stays slow, distant or cut off from a voter transfers leadership to a better voter.',
  }),
  requestTimeoutMs: always(durationMs('100ms', '10m'), 'Timing', 'request-timeout', '5s', {
    placeholder: 'TIME',
    help: 'Default request timeout. A request can override it with ?timeout=.',
  }),
  watchProgressIntervalMs: always(durationMs('100ms', '1h'), 'Timing', 'watch-progress-notify-interval', '5s', {
    placeholder: 'TIME',
    help:
      'Interval between progress notifications on idle etcd watches that set progress_notify. etcd defaults to ' +
      '10m, but watch caches such as that of kube-apiserver need an interval of a few seconds.',
  }),
  stopTimeoutMs: always(durationMs('0', '10m'), 'Timing', 'stop-timeout', '10s', {
    placeholder: 'TIME',
    help:
      'Maximum duration of a graceful shutdown, which transfers leadership, finishes accepted requests and ' +
      'closes the store.',
  }),
  prestopTimeoutMs: always(durationMs('0', '10m'), 'Timing', 'prestop-timeout', '30s', {
    placeholder: 'TIME',
    help:
      'Maximum time that the preStop hook (/prestop on --listen-health) waits while quorum depends on this member. ' +
      'The termination grace period of the pod must be longer than this timeout plus --stop-timeout.',
  }),
  prestopKey: maybe(prestopKey, 'Timing', 'prestop-key', {
    placeholder: 'KEY',
    help:
      'Secret that protects the preStop hook on --listen-health by changing its path from /prestop to /prestop/KEY. ' +
      'The hook marks the member unready, so without a key, any client that can reach the port can take the member ' +
      'out of its Services.',
  }),

  memoryLimitBytes: maybe(sizeBytes('128MiB', '16TiB'), 'Limits', 'memory-limit', {
    placeholder: 'SIZE',
    help:
      "Memory that the member may use. Defaults to the lowest limit of its cgroups, or else the machine's memory. Set it " +
      'if the container cannot see the limit of a parent cgroup. It determines the memory budget for ' +
      'clients and, unless it is set in a configuration file, the heap size.',
  }),
  cacheBytes: maybe(sizeBytes('4MiB', '1TiB'), 'Limits', 'cache-size', {
    placeholder: 'SIZE',
    help:
      'Memory for the range cache, at most half of the memory limit. Defaults to an eighth of the limit, up to 128MiB. ' +
      'quorate status reports the size that holds the whole store.',
  }),
  maxRequestBytes: always(sizeBytes('1KiB', '64MiB'), 'Limits', 'max-request-size', '1.5MiB', {
    placeholder: 'SIZE',
    help: 'Maximum size of a value or transaction. Larger requests fail with HTTP 413.',
  }),
  maxTxnOperations: always(integer(1, MAX_TXN_OPERATIONS), 'Limits', 'max-txn-operations', '128', {
    placeholder: 'COUNT',
    help: 'Maximum number of operations in a transaction, counted separately for the comparisons and for each branch.',
  }),
  maxProposalsInFlight: always(integer(1, 1_000_000), 'Limits', 'max-writes-in-flight', '10000', {
    placeholder: 'COUNT',
    help: 'Maximum number of pending writes on this member. Further writes fail with HTTP 429.',
  }),
  maxProposalBytesInFlight: always(sizeBytes('64KiB', '4GiB'), 'Limits', 'max-writes-in-flight-size', '64MiB', {
    placeholder: 'SIZE',
    help: 'Maximum total size of the pending writes on this member. Further writes fail with HTTP 429.',
  }),
  maxUncommittedBytes: always(sizeBytes('64KiB', '4GiB'), 'Limits', 'max-uncommitted-size', '64MiB', {
    placeholder: 'SIZE',
    help:
      'Maximum size of uncommitted entries on the leader. The same limit applies to committed entries that are not yet ' +
      'applied. Further writes fail with HTTP 429.',
  }),
  maxEntriesBytesPerMessage: always(sizeBytes('4KiB', '64MiB'), 'Limits', 'max-append-size', '1MiB', {
    placeholder: 'SIZE',
    help: 'Maximum size of the entries in one append message from the leader.',
  }),
  maxInflightMessages: always(integer(1, 100_000), 'Limits', 'max-appends-in-flight', '256', {
    placeholder: 'COUNT',
    help: 'Maximum number of unacknowledged append messages per follower.',
  }),
  maxInflightBytes: always(sizeBytes('64KiB', '4GiB'), 'Limits', 'max-appends-in-flight-size', '32MiB', {
    placeholder: 'SIZE',
    help: 'Maximum total size of the unacknowledged append messages per follower.',
  }),
  watcherQueueBytes: always(sizeBytes('64KiB', '1GiB'), 'Limits', 'watcher-queue-size', '1MiB', {
    placeholder: 'SIZE',
    help: 'Maximum size of the events buffered for one slow watcher. Beyond it, the watcher is served from history.',
  }),
  snapshotBytesPerSecond: always(sizeBytes('0', '100GB'), 'Limits', 'snapshot-rate', '64MiB', {
    placeholder: 'SIZE',
    help: 'Rate limit for sending a snapshot to another member, in bytes per second. 0 disables the limit.',
  }),
  snapshotTransfer: always(oneOf(['files', 'rows'] as const), 'Limits', 'snapshot-transfer', 'files', {
    placeholder: 'METHOD',
    help:
      'How this member sends snapshots to other members. "files": as RocksDB files, with a fallback to rows. ' +
      '"rows": always key by key, which is slower. A member can receive both.',
  }),

  maxLogBytes: always(sizeBytes('1MiB', '64GiB'), 'Disk', 'max-log-size', '16MiB', {
    placeholder: 'SIZE',
    help: 'Size at which the Raft log is truncated. The leader retains more for a member that lags or is unavailable.',
  }),
  logTailBytes: always(sizeBytes('0', '64GiB'), 'Disk', 'log-tail-size', '4MiB', {
    placeholder: 'SIZE',
    help:
      'Amount of the Raft log to retain after truncation, so that a slow follower can catch up without a ' +
      'snapshot. Must be below --max-log-size.',
  }),
  logArchiveBytes: maybe(sizeBytes('0', '16TiB'), 'Disk', 'log-archive-size', {
    placeholder: 'SIZE',
    help:
      'Amount of old Raft log to keep on disk, so that quorate backup follow can catch up. It is deleted first when ' +
      'disk space is low. Defaults to 1GiB once an archiver has read the log of this member, and to 0 before.',
  }),
  minFreeBytes: always(sizeBytes('0', '1TiB'), 'Disk', 'min-free-space', '256MiB', {
    placeholder: 'SIZE',
    help:
      'Free disk space below which writes that grow the store fail with HTTP 507. Keep it at 64MiB or more, ' +
      'because files are preallocated, and a full disk terminates the member.',
  }),
  resumeFreeBytes: always(sizeBytes('0', '1TiB'), 'Disk', 'resume-free-space', '384MiB', {
    placeholder: 'SIZE',
    help: 'Free disk space above which writes are accepted again. Must not be below --min-free-space.',
  }),
  historyRetentionMs: always(durationOrHoursMs('0', '3650d'), 'Disk', 'auto-compaction-retention', '1h', {
    placeholder: 'TIME',
    help: 'Retention period of old revisions for historical reads and watches. A number without a unit means hours, as in etcd. 0 disables auto-compaction.',
  }),
  historyRetentionRevisions: maybe(integer(1, 1_000_000_000), 'Disk', 'auto-compaction-revisions', {
    placeholder: 'COUNT',
    help: "Compact all but this many revisions every five minutes, like etcd's revision mode. It overrides --auto-compaction-retention.",
  }),
  scrubIntervalMs: always(durationMs('1s', '3650d'), 'Disk', 'scrub-interval', '24h', {
    placeholder: 'TIME',
    help: 'Interval between scrubs. A scrub verifies the checksums of each member in the background, and raises the CORRUPT alarm if the members have different keys.',
  }),

  peerTlsCert: maybe(filePath, 'Security', 'peer-tls-cert', {
    placeholder: 'FILE',
    help: 'TLS certificate (PEM) for peer connections. Certificate files are reloaded when they change.',
  }),
  peerTlsKey: maybe(filePath, 'Security', 'peer-tls-key', {
    placeholder: 'FILE',
    help: 'Private key (PEM) for --peer-tls-cert.',
  }),
  peerTlsCa: maybe(filePath, 'Security', 'peer-tls-ca', {
    placeholder: 'FILE',
    help: 'CA certificates (PEM) for verifying peer certificates.',
  }),
  peerTlsCrl: maybe(filePath, 'Security', 'peer-tls-crl', {
    placeholder: 'FILE',
    help:
      'Certificate revocation list (PEM or DER) for peer certificates. The member rejects the listed certificates, ' +
      'and closes their connections.',
  }),
  clientTlsCert: maybe(filePath, 'Security', 'client-tls-cert', {
    placeholder: 'FILE',
    help: 'TLS certificate (PEM) for client connections. Enables HTTPS on the client port.',
  }),
  clientTlsKey: maybe(filePath, 'Security', 'client-tls-key', {
    placeholder: 'FILE',
    help: 'Private key (PEM) for --client-tls-cert.',
  }),
  clientTlsCa: maybe(filePath, 'Security', 'client-tls-ca', {
    placeholder: 'FILE',
    help:
      'CA certificates (PEM) for verifying client certificates. A verified certificate grants administrative ' +
      'access, unless its subject contains OU=quorate-user, which marks it as a user certificate. See also ' +
      '--admin-certificates.',
  }),
  clientTlsCrl: maybe(filePath, 'Security', 'client-tls-crl', {
    placeholder: 'FILE',
    help:
      'Certificate revocation list (PEM or DER) for client certificates. The member rejects the listed certificates, ' +
      'also if certificates are optional, and closes their connections.',
  }),
  clientTlsRequireClientCert: maybe(bool, 'Security', 'client-tls-require-client-cert', {
    placeholder: null,
    help:
      'Reject connections that have no certificate issued by --client-tls-ca. If it is not set, such clients can ' +
      'connect, but get no keys while authentication is disabled. If it is false, they get full access to keys then.',
  }),
  adminCertificates: always(oneOf(['root', 'any', 'auto'] as const), 'Security', 'admin-certificates', 'root', {
    placeholder: 'POLICY',
    help:
      'Which client certificates may make administrative HTTP calls while authentication is enabled. "root": the ' +
      'common name must be a user with the root role, as in etcd. "any": every certificate without ' +
      'OU=quorate-user. "auto" is the same as "root".',
  }),
  adminTokenFile: maybe(filePath, 'Security', 'admin-token-file', {
    placeholder: 'FILE',
    help: 'File that contains the token required for administrative calls. It is reloaded when it changes.',
  }),
  requireAuth: always(bool, 'Security', 'require-auth', 'false', {
    placeholder: null,
    help:
      'Reject clients while authentication is disabled, so that a new cluster is never open. Use it with ' +
      '--admin-token-file or --client-tls-ca: administrative calls still work, including those that enable ' +
      'authentication.',
  }),
  browserHosts: maybe(hostNames, 'Security', 'browser-hosts', {
    placeholder: 'NAME,…',
    help:
      'Host names that browsers may use besides IP addresses and local names, or * for all. It protects against ' +
      'DNS rebinding. If it is not set, the names are restricted only over plain HTTP while authentication is disabled.',
  }),
  authToken: always(authToken, 'Security', 'auth-token', 'simple', {
    placeholder: 'KIND',
    help:
      'Type of the tokens that users get when they log in: simple or jwt. Use the same type on all members. simple ' +
      'tokens are signed with a key that the cluster manages. jwt tokens are signed with your own keys, configured ' +
      'as in etcd: jwt,sign-method=METHOD,pub-key=FILE,priv-key=FILE,ttl=TIME. METHOD is an algorithm such as ' +
      'RS256, ES256, EdDSA or HS256. TIME is the token lifetime (default 5m). A member that has only pub-key ' +
      'verifies tokens but does not issue them.',
  }),

  logLevel: always(oneOf(logLevels), 'Operation', 'log-level', 'info', {
    placeholder: 'LEVEL',
    help: 'Minimum log level. Logs are written to standard error as JSON.',
  }),
  slowRequestMs: always(durationMs('0s', '24h'), 'Operation', 'warning-unary-request-duration', '300ms', {
    placeholder: 'TIME',
    help: 'Log requests that take at least this long, with their client and keys. 0s disables these lines.',
  }),
  slowApplyMs: always(durationMs('0s', '24h'), 'Operation', 'warning-apply-duration', '100ms', {
    placeholder: 'TIME',
    help: 'Log batches of Raft log entries that take at least this long to apply. 0s disables these lines.',
  }),
  etcdMetrics: always(oneOf(['off', 'basic', 'extensive'] as const), 'Operation', 'etcd-metrics', 'off', {
    placeholder: 'LEVEL',
    help:
      "Whether /metrics also serves etcd's metrics, for existing etcd alerts and dashboards: off, basic or " +
      "extensive. As with etcd's --metrics, extensive adds histograms of gRPC latency.",
  }),
  terminationLog: always(filePath, 'Operation', 'termination-log', '/dev/termination-log', {
    placeholder: 'FILE',
    help:
      'File in which the member reports damaged data, for Kubernetes to show as the termination message. The member ' +
      'writes to the file only if it already exists.',
  }),
};

/** The individually validated settings. config.ts validates their combinations. */
export type Settings = { readonly [Name in keyof typeof shape]: z.output<(typeof shape)[Name]> };

export type SettingName = keyof Settings;

export const settings: z.ZodType<Settings> = z.strictObject(shape);

export const settingNames: readonly SettingName[] = Object.keys(shape) as SettingName[];

export function aboutSetting(setting: SettingName): About {
  return about.get(shape[setting])!;
}

/** The `--config` flag, which must be resolved before all others. */
export const configFile: About = {
  group: 'Operation',
  flag: 'config',
  placeholder: 'FILE',
  fallback: null,
  help: 'YAML file with settings, keyed by flag name. Flags override environment variables, which override the file.',
};

/** The environment variable of a flag. */
export function variableOf(flag: string): string {
  return `QUORATE_${flag.toUpperCase().replaceAll('-', '_')}`;
}

export const settingVariables: readonly string[] = [...settingNames.map(aboutSetting), configFile].map(({ flag }) =>
  variableOf(flag),
);
