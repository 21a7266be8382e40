/**
 * Every flag of etcd 3.5, 3.6 and 3.7, and what Quorate does with it. The parser, `--help` and
 * docs/reference/etcd-flags.md are generated from this table. A flag that restricts access is never ignored.
 */
import { DEFAULT_CLUSTER_TOKEN } from '../membership.ts';
import type { FlagType } from './flag-types.ts';
import { bool, duration, featureGates, file, int, list, obsolete, oneOf, text, uint, urls } from './flag-types.ts';

export type EtcdFlag<T = unknown> = {
  readonly type: FlagType<T>;
  /** The default, as a user would write it. It is etcd's, except for the flags that admit web pages. */
  readonly fallback: string;
  /**
   * Mapped: translated into the member's configuration. Ignored: logged, and without effect. Refused: any value but the
   * default prevents the start, unless etcd would ignore it (translate.ts).
   */
  readonly handling: 'Mapped' | 'Ignored' | 'Refused';
  /** The effect of a mapped flag, or the reason for ignoring or refusing one. */
  readonly help: string;
  /** Advice for a user who passes the flag to `quorate node`, which has its own settings. */
  readonly nodeAdvice: string | null;
};

const row =
  (handling: EtcdFlag['handling']) =>
  <T>(type: FlagType<T>, fallback: string, help: string, nodeAdvice: string | null = null): EtcdFlag<T> => ({
    type,
    fallback,
    handling,
    help,
    nodeAdvice,
  });
const mapped = row('Mapped');
const ignored = row('Ignored');
const refused = row('Refused');

const BBOLT = 'Quorate stores its data in RocksDB, not in bbolt.';
const LOG_SIZE = 'Quorate truncates the Raft log by size. See QUORATE_MAX_LOG_SIZE and QUORATE_LOG_TAIL_SIZE.';
const COMPACTION = 'Quorate paces compaction automatically.';
const CORRUPTION = 'Quorate always verifies checksums, and compares the members after each compaction.';
const KEEPALIVE = 'Quorate uses fixed keepalive settings.';
const SOCKETS = 'Quorate always sets SO_REUSEADDR, and never shares a port with another process.';
const TRACING = 'Quorate does not export traces.';
const ROTATION = 'Quorate does not rotate log files. Use logrotate with copytruncate.';
const LEASES = 'Quorate has no settings for lease checkpoints.';
const DOWNGRADE = "Quorate does not use etcd's downgrade protocol.";
const MLOCK = 'Quorate does not lock its memory.';
const NO_DISCOVERY = 'Quorate has no discovery. List the members in --initial-cluster.';
const DISCOVERY_ONLY = 'It applies only to discovery, which Quorate does not have.';
const NO_V2 = 'Quorate serves only the v3 API, like etcd 3.6. Move your clients to v3, and remove the setting.';
const PROXY_ONLY = 'It applies only to the v2 proxy, which Quorate does not have.';
const OBSOLETE = 'etcd ignores it too.';

const NOT_NEEDED = 'remove it, Quorate does not need it';
const JSON_LOGS = 'remove it, Quorate writes JSON logs to standard error';
const USE_JOIN = 'use --join with --bootstrap-expect';

const current = {
  // Member
  'config-file': mapped(
    file,
    '',
    'YAML configuration file. If set, all other flags and ETCD_* variables are ignored.',
    "use --config, with Quorate's setting names",
  ),
  version: mapped(bool, 'false', 'Print the versions of Quorate and of the etcd API that it serves, and exit.'),
  name: mapped(text('NAME'), 'default', 'Name of this member.'),
  'data-dir': mapped(text('DIR'), '', 'Data directory. Defaults to NAME.etcd in the working directory.'),
  'wal-dir': mapped(
    text('DIR'),
    '',
    "Directory of etcd's WAL, for the import. Quorate keeps its Raft log in --data-dir.",
    'remove it, the Raft log is always in --data-dir',
  ),
  'heartbeat-interval': mapped(uint, '100', 'Interval between leader heartbeats, in milliseconds.'),
  'election-timeout': mapped(uint, '1000', 'Time without a leader before an election starts, in milliseconds.'),
  'initial-election-tick-advance': ignored(bool, 'true', 'Quorate has no setting for the first election.'),
  'pre-vote': ignored(bool, 'true', 'Pre-vote is always on.', 'remove it, pre-vote is always on'),
  'raft-read-timeout': ignored(duration, '5s', KEEPALIVE),
  'raft-write-timeout': ignored(duration, '5s', KEEPALIVE),

  // Addresses
  'listen-client-urls': mapped(
    urls,
    'http://localhost:2379',
    'URLs to listen on for client traffic.',
    'use --listen-client HOST:PORT',
  ),
  'listen-client-http-urls': mapped(
    urls,
    '',
    'URLs to listen on for HTTP. --listen-client-urls then serves only gRPC.',
    'use --listen-client HOST:PORT, which serves both gRPC and HTTP',
  ),
  'listen-peer-urls': mapped(
    urls,
    'http://localhost:2380',
    'URLs to listen on for peer traffic.',
    'use --listen-peer HOST:PORT',
  ),
  'listen-metrics-urls': mapped(
    urls,
    '',
    'Additional URLs that serve only metrics and health checks.',
    'use --listen-health HOST:PORT',
  ),
  'advertise-client-urls': mapped(
    urls,
    'http://localhost:2379',
    'Client URLs that this member advertises.',
    'use --advertise-client-url',
  ),
  'initial-advertise-peer-urls': mapped(
    urls,
    'http://localhost:2380',
    'Peer URLs that this member advertises.',
    'use --advertise-peer HOST:PORT',
  ),
  'socket-reuse-address': ignored(bool, 'false', SOCKETS),
  'socket-reuse-port': ignored(bool, 'false', SOCKETS),
  'grpc-keepalive-interval': ignored(duration, '2h', KEEPALIVE),
  'grpc-keepalive-min-time': ignored(duration, '5s', KEEPALIVE),
  'grpc-keepalive-timeout': ignored(duration, '20s', KEEPALIVE),

  // Bootstrap and membership
  'initial-cluster': mapped(text('NAME=URL,…'), '', 'Initial members and their peer URLs. Defaults to this member.'),
  'initial-cluster-state': mapped(
    oneOf('new', 'existing'),
    'new',
    'Whether to bootstrap a cluster or to join one.',
    'use --initial-cluster for a new cluster, or --join with client URLs for an existing one',
  ),
  'initial-cluster-token': mapped(
    text('TOKEN'),
    DEFAULT_CLUSTER_TOKEN,
    'Token that all initial members must share.',
    NOT_NEEDED,
  ),
  'force-new-cluster': mapped(
    bool,
    'false',
    'Keep the data, and make this member the only member of its cluster.',
    'use quorate recover',
  ),
  'strict-reconfig-check': mapped(
    bool,
    'true',
    'Reject membership changes that could cause a loss of quorum.',
    NOT_NEEDED,
  ),
  'max-learners': mapped(int, '1', 'Maximum number of learners.'),
  discovery: refused(text('URL'), '', NO_DISCOVERY, USE_JOIN),
  'discovery-endpoints': refused(list, '', NO_DISCOVERY),
  'discovery-token': refused(text('TOKEN'), '', NO_DISCOVERY),
  'discovery-srv': refused(text('DOMAIN'), '', NO_DISCOVERY, USE_JOIN),
  'discovery-srv-name': refused(text('NAME'), '', NO_DISCOVERY),
  'discovery-cacert': ignored(file, '', DISCOVERY_ONLY),
  'discovery-cert': ignored(file, '', DISCOVERY_ONLY),
  'discovery-dial-timeout': ignored(duration, '2s', DISCOVERY_ONLY),
  'discovery-fallback': ignored(oneOf('exit', 'proxy'), 'exit', DISCOVERY_ONLY),
  'discovery-insecure-skip-tls-verify': ignored(bool, 'false', DISCOVERY_ONLY),
  'discovery-insecure-transport': ignored(bool, 'true', DISCOVERY_ONLY),
  'discovery-keepalive-time': ignored(duration, '2s', DISCOVERY_ONLY),
  'discovery-keepalive-timeout': ignored(duration, '6s', DISCOVERY_ONLY),
  'discovery-key': ignored(file, '', DISCOVERY_ONLY),
  'discovery-password': ignored(text('PASSWORD'), '', DISCOVERY_ONLY),
  'discovery-proxy': ignored(text('URL'), '', DISCOVERY_ONLY),
  'discovery-request-timeout': ignored(duration, '5s', DISCOVERY_ONLY),
  'discovery-user': ignored(text('NAME'), '', DISCOVERY_ONLY),

  // TLS
  'cert-file': mapped(file, '', 'Certificate for https client URLs.', 'use --client-tls-cert'),
  'key-file': mapped(file, '', 'Private key for --cert-file.', 'use --client-tls-key'),
  'trusted-ca-file': mapped(
    file,
    '',
    'CA certificates for verifying clients, which must then present a certificate.',
    'use --client-tls-ca',
  ),
  'client-cert-auth': mapped(
    bool,
    'false',
    'Require a client certificate, and use its common name as the user name.',
    'use --client-tls-require-client-cert',
  ),
  'client-cert-file': mapped(file, '', 'Certificate for calls to client URLs. Defaults to --cert-file.'),
  'client-key-file': mapped(file, '', 'Private key for --client-cert-file.'),
  'client-crl-file': mapped(file, '', 'Revocation list for client certificates.'),
  'client-cert-allowed-hostname': mapped(list, '', 'Host names, one of which a client certificate must be valid for.'),
  'auto-tls': mapped(
    bool,
    'false',
    'Generate a self-signed certificate for https client URLs.',
    'use --client-tls-cert, --client-tls-key, --client-tls-ca and --client-tls-require-client-cert',
  ),
  'peer-cert-file': mapped(file, '', 'Certificate for https peer URLs.', 'use --peer-tls-cert'),
  'peer-key-file': mapped(file, '', 'Private key for --peer-cert-file.', 'use --peer-tls-key'),
  'peer-trusted-ca-file': mapped(file, '', 'CA certificates for verifying peers.', 'use --peer-tls-ca'),
  'peer-client-cert-auth': mapped(
    bool,
    'false',
    'Require a peer certificate issued by --peer-trusted-ca-file.',
    'remove it, peer TLS always verifies both sides',
  ),
  'peer-client-cert-file': mapped(file, '', 'Certificate for connections to peers. Defaults to --peer-cert-file.'),
  'peer-client-key-file': mapped(file, '', 'Private key for --peer-client-cert-file.'),
  'peer-crl-file': mapped(file, '', 'Revocation list for peer certificates.'),
  'peer-cert-allowed-cn': mapped(list, '', 'Common names, one of which a peer certificate must have.'),
  'peer-cert-allowed-hostname': mapped(list, '', 'Host names, one of which a peer certificate must be valid for.'),
  'peer-skip-client-san-verification': mapped(
    bool,
    'false',
    "Accept a certificate that does not name the peer's address.",
  ),
  'peer-auto-tls': mapped(
    bool,
    'false',
    'Generate a self-signed certificate for https peer URLs.',
    'use --peer-tls-cert, --peer-tls-key and --peer-tls-ca',
  ),
  'self-signed-cert-validity': mapped(uint, '1', 'Lifetime of generated certificates, in years.'),
  'cipher-suites': mapped(list, '', 'Allowed cipher suites for TLS 1.2, by their IANA names.'),
  'tls-min-version': mapped(text('VERSION'), 'TLS1.2', 'Oldest allowed TLS version: TLS1.2 or TLS1.3.'),
  'tls-max-version': mapped(text('VERSION'), '', 'Newest allowed TLS version: TLS1.2 or TLS1.3.'),

  // Access
  cors: mapped(
    list,
    '',
    'Origins whose pages may call the JSON gateway, or * for all. Defaults to all only while authentication is enabled.',
  ),
  'host-whitelist': mapped(
    list,
    '',
    'Allowed values of the Host header in plain HTTP requests, or * for all. By default, only browsers are restricted, while authentication is disabled.',
  ),
  'enable-grpc-gateway': mapped(
    bool,
    'true',
    'Serve the JSON gateway under /v3. If false, the HTTP API under /v1 and the console are off too.',
  ),
  'auth-token': mapped(text('KIND'), 'simple', 'Type of authentication tokens: simple, or jwt with its options.'),
  'auth-token-ttl': mapped(
    uint,
    '300',
    'Time after which an unused simple token expires, in seconds.',
    'use the ttl option of --auth-token jwt',
  ),
  'bcrypt-cost': mapped(uint, '10', 'Cost of bcrypt password hashes, from 4 to 31.'),

  // Limits
  'max-request-bytes': mapped(
    uint,
    '1572864',
    'Maximum size of a request, in bytes. Capped at 64 MiB.',
    'use --max-request-size',
  ),
  'max-txn-ops': mapped(
    uint,
    '128',
    'Maximum number of operations in a transaction. Capped at 65536.',
    'use --max-txn-operations',
  ),
  'max-concurrent-streams': mapped(
    uint,
    '4294967295',
    'Maximum number of streams per connection. It can only lower the built-in limit.',
  ),
  'quota-backend-bytes': mapped(
    int,
    '0',
    'Database size that raises the NOSPACE alarm. 0 means 2 GiB, and -1 no quota.',
    'remove it, only free disk space limits the store (--min-free-space)',
  ),
  'watch-progress-notify-interval': mapped(
    duration,
    '10m',
    'Interval between progress notifications on idle watches.',
    'use --watch-progress-notify-interval',
  ),

  // Storage
  'auto-compaction-mode': mapped(
    text('periodic|revision'),
    'periodic',
    'Unit of --auto-compaction-retention.',
    'remove it, compaction is always periodic (--auto-compaction-retention)',
  ),
  'auto-compaction-retention': mapped(
    text('AMOUNT'),
    '0',
    'History to retain: a duration, a number of hours, or a number of revisions. 0 disables auto-compaction.',
  ),
  'compaction-batch-limit': ignored(int, '1000', COMPACTION),
  'compaction-sleep-interval': ignored(duration, '10ms', COMPACTION),
  'snapshot-count': ignored(
    uint,
    '10000',
    LOG_SIZE,
    'remove it, Quorate truncates the Raft log by size (--max-log-size)',
  ),
  'snapshot-catchup-entries': ignored(uint, '5000', LOG_SIZE),
  'max-snapshots': ignored(uint, '5', LOG_SIZE, NOT_NEEDED),
  'max-wals': ignored(uint, '5', LOG_SIZE, NOT_NEEDED),
  'backend-batch-interval': ignored(duration, '0', BBOLT),
  'backend-batch-limit': ignored(int, '0', BBOLT),
  'backend-bbolt-freelist-type': ignored(text('TYPE'), 'map', BBOLT),
  'bootstrap-defrag-threshold-megabytes': ignored(uint, '0', BBOLT),
  'memory-mlock': ignored(bool, 'false', MLOCK),
  'unsafe-no-fsync': ignored(bool, 'false', 'Quorate always syncs the Raft log to disk.'),
  'corrupt-check-time': mapped(duration, '0', 'Interval between comparisons of all keys on all members. 0 means 24h.'),
  'compact-hash-check-time': ignored(duration, '1m', CORRUPTION),
  'downgrade-check-time': ignored(duration, '5s', DOWNGRADE),
  'feature-gates': mapped(
    featureGates,
    '',
    'SetMemberLocalAddr makes peer connections come from the advertised IP address. The other gates have no effect.',
  ),

  // Observability
  'log-level': mapped(text('LEVEL'), 'info', 'Minimum log level: debug, info, warn, error, panic or fatal.'),
  'log-outputs': mapped(
    list,
    'default',
    'Log destinations: stderr, stdout or files. The default is stderr.',
    JSON_LOGS,
  ),
  'log-format': ignored(text('FORMAT'), 'json', 'Quorate always logs JSON.'),
  logger: ignored(text('NAME'), 'zap', 'Quorate always logs JSON.', JSON_LOGS),
  'enable-log-rotation': ignored(bool, 'false', ROTATION),
  'log-rotation-config-json': ignored(text('JSON'), '', ROTATION),
  'warning-apply-duration': mapped(duration, '100ms', 'Log batches of entries that take this long to apply.'),
  'warning-unary-request-duration': mapped(duration, '300ms', 'Log requests that take this long.'),
  metrics: mapped(text('basic|extensive'), 'basic', 'extensive adds histograms of gRPC latency.'),
  'enable-pprof': ignored(bool, 'false', 'Quorate has no pprof endpoints. Use quorate profile.'),
  'enable-distributed-tracing': ignored(bool, 'false', TRACING),
  'distributed-tracing-address': ignored(text('ADDRESS'), 'localhost:4317', TRACING),
  'distributed-tracing-instance-id': ignored(text('ID'), '', TRACING),
  'distributed-tracing-sampling-rate': ignored(int, '0', TRACING),
  'distributed-tracing-service-name': ignored(text('NAME'), 'etcd', TRACING),

  // The v2 API
  'enable-v2': refused(bool, 'false', NO_V2),
  'experimental-enable-v2v3': refused(text('PREFIX'), '', NO_V2),
  'v2-deprecation': ignored(text('STAGE'), 'write-only', 'Quorate has no v2 store.'),
  proxy: refused(oneOf('off', 'readonly', 'on'), 'off', 'Quorate has no v2 proxy. Connect clients to the members.'),
  'proxy-dial-timeout': ignored(uint, '1000', PROXY_ONLY),
  'proxy-failure-wait': ignored(uint, '5000', PROXY_ONLY),
  'proxy-read-timeout': ignored(uint, '0', PROXY_ONLY),
  'proxy-refresh-interval': ignored(uint, '30000', PROXY_ONLY),
  'proxy-write-timeout': ignored(uint, '5000', PROXY_ONLY),

  // Flags that became feature gates
  'experimental-compact-hash-check-enabled': ignored(bool, 'false', CORRUPTION),
  'experimental-enable-lease-checkpoint': ignored(bool, 'false', LEASES),
  'experimental-enable-lease-checkpoint-persist': ignored(bool, 'false', LEASES),
  'experimental-initial-corrupt-check': ignored(bool, 'false', CORRUPTION),
  'experimental-stop-grpc-service-on-defrag': ignored(bool, 'false', 'Defragmentation does not block requests.'),
  'experimental-txn-mode-write-with-shared-buffer': ignored(bool, 'true', BBOLT),

  // Flags of etcd 0.4 and of etcd's test builds
  'cluster-active-size': ignored(obsolete, '', OBSOLETE),
  'cluster-remove-delay': ignored(obsolete, '', OBSOLETE),
  'cluster-sync-interval': ignored(obsolete, '', OBSOLETE),
  config: ignored(obsolete, '', OBSOLETE),
  force: ignored(obsolete, '', OBSOLETE),
  'max-result-buffer': ignored(obsolete, '', OBSOLETE),
  'max-retry-attempts': ignored(obsolete, '', OBSOLETE),
  'peer-election-timeout': ignored(obsolete, '', OBSOLETE),
  'peer-heartbeat-interval': ignored(obsolete, '', OBSOLETE),
  'retry-interval': ignored(obsolete, '', OBSOLETE),
  snapshot: ignored(obsolete, '', OBSOLETE),
  'test.coverprofile': ignored(obsolete, '', OBSOLETE),
  'test.outputdir': ignored(obsolete, '', OBSOLETE),
  v: ignored(obsolete, '', OBSOLETE),
  vv: ignored(obsolete, '', OBSOLETE),
};

export type FlagName = keyof typeof current;

/** The value of every flag, whether given or default. */
export type FlagValues = { readonly [Name in FlagName]: (typeof current)[Name] extends EtcdFlag<infer T> ? T : never };

export const etcdFlags: Readonly<Record<FlagName, EtcdFlag>> = current;

export const flagNames: readonly FlagName[] = Object.keys(current) as FlagName[];

/** The flags that etcd 3.5 or 3.6 also accepts with the prefix `experimental-`. */
export const onceExperimental: readonly FlagName[] = [
  'bootstrap-defrag-threshold-megabytes',
  'compact-hash-check-time',
  'compaction-batch-limit',
  'compaction-sleep-interval',
  'corrupt-check-time',
  'distributed-tracing-address',
  'distributed-tracing-instance-id',
  'distributed-tracing-sampling-rate',
  'distributed-tracing-service-name',
  'downgrade-check-time',
  'enable-distributed-tracing',
  'memory-mlock',
  'peer-skip-client-san-verification',
  'snapshot-catchup-entries',
  'warning-apply-duration',
  'warning-unary-request-duration',
  'watch-progress-notify-interval',
];

/** Maps every spelling that etcd accepts to the flag's current name. */
export const spellings: ReadonlyMap<string, FlagName> = new Map([
  ...flagNames.map((name) => [name, name] as const),
  ...onceExperimental.map((name) => [`experimental-${name}`, name] as const),
]);
