/** The equivalents of etcdctl's commands, flags and variables. They are only suggested, never applied. */

const USE_ETCDCTL = 'run it with etcdctl, which works with Quorate';

function table(rows: readonly (readonly [names: string, advice: string])[]): ReadonlyMap<string, string> {
  return new Map(rows.flatMap(([names, advice]) => names.split(', ').map((name) => [name, advice] as const)));
}

/** Includes the commands of etcdctl v2, Consul and NATS. */
export const commandAdvice: ReadonlyMap<string, string> = table([
  ['endpoint, cluster-health', 'use quorate status'],
  ['compaction', 'use quorate compact'],
  ['move-leader', 'use quorate transfer-leader'],
  ['make-mirror', 'use quorate follow, or quorate export and quorate import'],
  ['lease timetolive', 'use quorate lease status'],
  ['set, update', 'use quorate put'],
  ['mk', 'use quorate put --if-absent'],
  ['rm, delete', 'use quorate del'],
  ['kv', "omit 'kv', as in quorate get, put, del, ls, export or import"],
  ['history, kv history', 'use quorate blame KEY'],
  ['rmdir', 'use quorate del --prefix'],
  ['options', 'use quorate COMMAND --help'],
  ['downgrade', 'see the upgrade guide for rollbacks'],
  ['lock, elect, defrag, check, endpoint hashkv, member update', USE_ETCDCTL],
]);

/** A flag that follows the name of a command applies only to that command. */
export const flagAdvice: ReadonlyMap<string, string> = table([
  ['-w, --write-out, --hex', 'use --json, or omit it for text'],
  ['--cacert', 'use --ca'],
  ['--command-timeout, --dial-timeout', 'use --timeout'],
  ['--password, --auth-jwt-token', 'use --user NAME:PASSWORD, or --user with --password-file'],
  ['--insecure-skip-tls-verify', "use --ca with the members' CA certificate"],
  ['--insecure-transport', 'use http:// or https:// in --endpoints'],
  ['-d, --discovery-srv, --discovery-srv-name, --insecure-discovery', 'list the members in --endpoints'],
  ['--debug, --keepalive-time, --keepalive-timeout, --max-recv-bytes, --max-request-bytes', 'omit it'],
  ['get --stream, del --range, compact --physical, lease --keys, status --cluster', 'omit it'],
  ['health --cluster', 'use quorate status'],
  ['get --rev, export --rev', 'use --revision'],
  ['watch --rev', 'use --start-revision'],
  ['-recurse, --recurse, --recursive', 'use get, del or watch with --prefix'],
  ['--prev-kv', 'use --prev'],
  ['get --print-value-only', 'omit it: get KEY prints only the value. With --prefix, pipe the output to cut -f2'],
  ['get --count-only', 'use --prefix --count'],
  ['get --consistency', 'use --serializable, or omit it for a linearizable read'],
  ['--from-key', `use --prefix, or ${USE_ETCDCTL}`],
  ['txn -i, txn --interactive', 'pass the transaction as JSON'],
  ['user --interactive, user --new-user-password', 'use NAME:PASSWORD or --new-password-file'],
  ['user --detail', 'use quorate role get for the permissions of a role'],
  ['member --peer-urls', `for a quorate node member, pass its client URL; otherwise ${USE_ETCDCTL}`],
  ['--order, --sort-by, --min-create-rev, --max-create-rev, --min-mod-rev, --max-mod-rev', USE_ETCDCTL],
  ['--ignore-lease, --ignore-value, --progress-notify, watch -i, watch --interactive', USE_ETCDCTL],
]);

/** Each variable, its equivalent, and the options that show that the user has already made the choice. */
const variables = [
  ['ETCDCTL_ENDPOINTS', 'QUORATE_ENDPOINTS', ['endpoints']],
  ['ETCDCTL_DISCOVERY_SRV', 'QUORATE_ENDPOINTS', ['endpoints']],
  ['ETCDCTL_USER', 'QUORATE_USER', ['user', 'tokenFile', 'cert']],
  ['ETCDCTL_PASSWORD', 'QUORATE_PASSWORD_FILE', ['user', 'tokenFile', 'cert']],
  ['ETCDCTL_CACERT', 'QUORATE_CA', ['ca']],
  ['ETCDCTL_CERT', 'QUORATE_CERT', ['cert']],
  ['ETCDCTL_KEY', 'QUORATE_KEY', ['key']],
  ['ETCDCTL_COMMAND_TIMEOUT', '--timeout', ['timeout']],
  ['ETCDCTL_WRITE_OUT', '--json', ['json']],
] as const;

/**
 * Returns the variable that points etcdctl at another cluster than the one at `endpoints`, or null. The scheme does not
 * count, because one port belongs to one cluster.
 */
export function findOtherClusterVariable(env: NodeJS.ProcessEnv, endpoints: readonly string[]): string | null {
  if (env['ETCDCTL_DISCOVERY_SRV']) return 'ETCDCTL_DISCOVERY_SRV';
  const addressOf = (url: string) =>
    url
      .trim()
      .replace(/^\w+:\/\/|\/+$/g, '')
      .replace(/^localhost:/i, '127.0.0.1:');
  const known = endpoints.map(addressOf);
  const named = (env['ETCDCTL_ENDPOINTS'] ?? '').split(',').map(addressOf);
  return named.every((address) => address === '' || known.includes(address)) ? null : 'ETCDCTL_ENDPOINTS';
}

/** Obeying the variables would redirect scripts that use etcdctl for one cluster and quorate for another. */
export function describeIgnoredVariables(env: NodeJS.ProcessEnv, isGiven: (option: string) => boolean): string[] {
  return variables
    .filter(([name, , options]) => env[name] && !options.some(isGiven))
    .map(([name, equivalent]) => `quorate ignores ${name}: use ${equivalent}`);
}
