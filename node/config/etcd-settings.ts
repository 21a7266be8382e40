/** etcd's settings that Quorate does not have, with their replacements, for users who bring an etcd configuration. */

const NOT_NEEDED = 'remove it, Quorate does not need it';
const JOIN = 'use --initial-cluster for a new cluster, or --join with client URLs for an existing one';
const CLIENT_TLS = 'use --client-tls-cert, --client-tls-key, --client-tls-ca and --client-tls-require-client-cert';
const PEER_TLS = 'use --peer-tls-cert, --peer-tls-key and --peer-tls-ca';
const LOGGING = 'remove it, Quorate writes JSON logs to standard error';
const DISCOVERY = 'use --join with --bootstrap-expect';

const replacements: ReadonlyMap<string, string> = new Map([
  ['listen-client-urls', 'use --listen-client HOST:PORT'],
  ['listen-client-http-urls', 'use --listen-client HOST:PORT, which serves both gRPC and HTTP'],
  ['listen-peer-urls', 'use --listen-peer HOST:PORT'],
  ['listen-metrics-urls', 'use --listen-health HOST:PORT'],
  ['advertise-client-urls', 'use --advertise-client-url'],
  ['initial-advertise-peer-urls', 'use --advertise-peer HOST:PORT'],
  ['initial-cluster-state', JOIN],
  ['initial-cluster-token', NOT_NEEDED],
  ['discovery', DISCOVERY],
  ['discovery-srv', DISCOVERY],
  ['force-new-cluster', 'use quorate recover'],
  ['strict-reconfig-check', NOT_NEEDED],
  ['pre-vote', 'remove it, pre-vote is always on'],
  ['wal-dir', 'remove it, the Raft log is always in --data-dir'],
  ['snapshot-count', 'remove it, Quorate truncates the Raft log by size (--max-log-size)'],
  ['max-snapshots', NOT_NEEDED],
  ['max-wals', NOT_NEEDED],
  ['quota-backend-bytes', 'remove it, only free disk space limits the store (--min-free-space)'],
  ['auto-compaction-mode', 'remove it, compaction is always periodic (--auto-compaction-retention)'],
  ['max-request-bytes', 'use --max-request-size'],
  ['max-txn-ops', 'use --max-txn-operations'],
  ['experimental-watch-progress-notify-interval', 'use --watch-progress-notify-interval'],
  ['client-transport-security', CLIENT_TLS],
  ['cert-file', 'use --client-tls-cert'],
  ['key-file', 'use --client-tls-key'],
  ['trusted-ca-file', 'use --client-tls-ca'],
  ['client-cert-auth', 'use --client-tls-require-client-cert'],
  ['auto-tls', CLIENT_TLS],
  ['peer-transport-security', PEER_TLS],
  ['peer-cert-file', 'use --peer-tls-cert'],
  ['peer-key-file', 'use --peer-tls-key'],
  ['peer-trusted-ca-file', 'use --peer-tls-ca'],
  ['peer-client-cert-auth', 'remove it, peer TLS always verifies both sides'],
  ['peer-auto-tls', PEER_TLS],
  ['auth-token-ttl', 'use the ttl option of --auth-token jwt'],
  ['config-file', "use --config, with Quorate's setting names"],
  ['logger', LOGGING],
  ['log-outputs', LOGGING],
]);

/** Returns advice for an etcd flag, given without its dashes. Null if the flag is not in the table. */
export function etcdSettingAdvice(flag: string): string | null {
  return replacements.get(flag) ?? null;
}

/**
 * The `ETCD_*` variables that would configure an etcd, each with advice. They are not errors: Kubernetes and scripts
 * set such variables for other programs. Values are left out because they can hold secrets.
 *
 * @param ownVariables Quorate's environment variables
 */
export function ignoredEtcdVariables(
  env: Readonly<Record<string, string | undefined>>,
  ownVariables: readonly string[],
): { readonly variable: string; readonly advice: string }[] {
  return Object.keys(env).flatMap((variable) => {
    if (!variable.startsWith('ETCD_') || !env[variable]) return [];
    const name = variable.slice('ETCD_'.length);
    const own = `QUORATE_${name}`;
    const advice = ownVariables.includes(own)
      ? `use ${own}`
      : etcdSettingAdvice(name.toLowerCase().replaceAll('_', '-'));
    return advice === null ? [] : [{ variable, advice }];
  });
}
