/** The commands that only the image passes. This runs before the memory flags are set, so it imports almost nothing. */
import { basename, join } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

/** Replaces a path to `etcd` and the image's default command, `auto`, with the command that they stand for. */
export function resolveCommand(
  args: readonly string[],
  env: Environment,
  exists: (path: string) => boolean,
): readonly string[] {
  const [first = '', ...rest] = args;
  if (!first.startsWith('-') && basename(first) === 'etcd') return ['etcd', ...rest];
  if (first === 'auto') return [isSetUpAsEtcd(env, exists) ? 'etcd' : 'node', ...rest];
  return args;
}

/** Whether the variables configure an etcd, and nothing suggests that the container relies on `quorate node`. */
function isSetUpAsEtcd(env: Environment, exists: (path: string) => boolean): boolean {
  if (!env['ETCD_LISTEN_CLIENT_URLS'] && !env['ETCD_CONFIG_FILE']) return false;
  // Bitnami's startup script enables authentication with this password. Without the script, the store would be open.
  if (env['ETCD_ROOT_PASSWORD'] || env['ETCD_ROOT_PASSWORD_FILE']) return false;
  const nodeSetting =
    /^QUORATE_(?:CONFIG|NAME|JOIN|INITIAL_CLUSTER|BOOTSTRAP_EXPECT|(?:LISTEN|ADVERTISE|\w+_TLS)_\w+)$/;
  if (Object.keys(env).some((name) => nodeSetting.test(name) && env[name])) return false;
  const mayShareDirectory = Boolean(env['ETCD_DATA_DIR'] || env['ETCD_CONFIG_FILE']);
  return mayShareDirectory || !exists(join(env['QUORATE_DATA_DIR'] ?? '', 'identity'));
}
