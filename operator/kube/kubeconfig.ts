/**
 * The API server of a kubeconfig: for `kubectl quorate`, for tests, and for an operator that runs outside the
 * Kubernetes cluster. This module selects the entries, and client-node loads them. client-node's own merging fails on a
 * missing or empty file, on a name that two files define, and on an invalid entry that is not in use.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type Cluster, KubeConfig, type User } from '@kubernetes/client-node';
import { parse } from 'yaml';
import { documentText } from '../../platform/text/utf8.ts';
import { type ApiServer, apiServerOf } from './api-server.ts';
import { type ExecPlugin, execCredentials, type PluginPolicy } from './exec-credential.ts';
import { impersonationHeaders } from './impersonation.ts';
import { oidcToken } from './oidc.ts';
import { proxyTunnel } from './proxy-tunnel.ts';

type Fields = Readonly<Record<string, unknown>>;

/** A kubeconfig file, or one of its entries. */
type Source = { readonly file: string; readonly fields: Fields };
type Entry = Source & { readonly config: KubeConfig };

/** The fields of an entry that Quorate uses and that are not strings. */
const structuredFields = new Set(['insecure-skip-tls-verify', 'exec', 'auth-provider', 'as-groups', 'as-user-extra']);

export interface KubeconfigChoice {
  /**
   * The files to merge, as in KUBECONFIG. If several define the same name, the first file wins. Missing files are
   * skipped, but at least one must exist.
   */
  readonly files: readonly string[];
  /** The context to use; default: the current context. */
  readonly context?: string;
  /** By default, any exec plugin may run. */
  readonly pluginPolicy?: PluginPolicy;
}

/** The files listed in KUBECONFIG, or else `~/.kube/config`. */
export function kubeconfigFiles(env: Readonly<Record<string, string | undefined>>): readonly string[] {
  const files = (env['KUBECONFIG'] ?? '').split(path.delimiter).filter((file) => file !== '');
  return files.length > 0 ? files : [path.join(env['HOME'] ?? '/', '.kube', 'config')];
}

/**
 * Throws Error if a file is missing or invalid, if context, cluster or user is not defined, or if the kubeconfig uses a
 * feature that is not supported. The message is meant for users.
 */
export async function kubeconfigApiServer(choice: KubeconfigChoice): Promise<ApiServer> {
  const { files, context, pluginPolicy = (program) => program } = choice;
  const sources = (await Promise.all(files.map(read))).filter((source) => source !== null);
  if (sources.length === 0)
    throw new Error(`no kubeconfig found at ${files.join(', ')}: set KUBECONFIG or --kubeconfig`);
  const contextName = context ?? sources.map(({ fields }) => fields['current-context']).find(Boolean) ?? '';
  const chosen = load(sources, 'context', contextName as string).config.contexts[0]!;
  const cluster = load(sources, 'cluster', chosen.cluster).config.clusters[0]!;
  const protocol = URL.parse(cluster.server)?.protocol;
  if (protocol !== 'https:' && protocol !== 'http:') {
    throw new Error(`kubeconfig: cluster ${cluster.name}: server must be an https:// or http:// URL`);
  }
  // A context may name no user, for example because a proxy adds the credentials.
  const user = chosen.user ? load(sources, 'user', chosen.user) : null;
  const impersonation = impersonationHeaders(chosen.user, user?.fields ?? {});
  // Like kubectl, never send credentials over plain HTTP.
  const userOf =
    user !== null && protocol === 'https:' ? loginOf(user, cluster, pluginPolicy) : async () => ({ name: '' });
  const server = apiServerOf(cluster, chosen.namespace ?? 'default', userOf);
  return {
    ...server,
    ...(cluster.proxyUrl ? { tunnel: await proxyTunnel(cluster, cluster.proxyUrl) } : {}),
    credentials: async (refresh) => ({ ...(await server.credentials(refresh)), ...impersonation }),
  };
}

/** Returns null if the file is missing. */
async function read(file: string): Promise<Source | null> {
  try {
    return { file, fields: (parse(documentText(await readFile(file), 'it')) as Fields | null) ?? {} };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw new Error(`kubeconfig ${file}: ${(error as Error).message}`, { cause: error });
  }
}

/** Loads the first entry with this name, and resolves its paths against the directory of its file. */
function load(sources: readonly Source[], type: 'context' | 'cluster' | 'user', name: string): Entry {
  for (const { file, fields: content } of sources) {
    const entry = ([content[`${type}s`]].flat() as (Fields | null)[]).find((one) => one?.['name'] === name);
    if (!entry) continue;
    // Drop empty and mistyped fields, so that client-node reports them as missing, and `token-file`, as kubectl does.
    const fields = Object.fromEntries(
      Object.entries(entry[type] ?? {}).filter(([key, value]) =>
        structuredFields.has(key) ? value !== null : typeof value === 'string' && value !== '' && key !== 'token-file',
      ),
    );
    const config = new KubeConfig();
    try {
      config.loadFromString(JSON.stringify({ [`${type}s`]: [{ name, [type]: fields }] }));
    } catch (error) {
      const problem = (error as Error).message.replace(`${type}s[0].${type}.`, '');
      throw new Error(`kubeconfig ${file}: ${type} ${name}: ${problem}`, { cause: error });
    }
    config.makePathsAbsolute(path.resolve(path.dirname(file)));
    return { file, fields, config };
  }
  throw new Error(`kubeconfig: ${type} ${JSON.stringify(name)} not found; set one with kubectl config`);
}

/** Returns a function that yields the user with the credentials of its token file, exec plugin or OIDC provider. */
function loginOf(
  { file, fields, config }: Entry,
  cluster: Cluster,
  policy: PluginPolicy,
): (refresh: boolean) => Promise<User> {
  const { exec, authProvider, ...stored } = config.users[0]!;
  const { name } = stored;
  if (stored.username) throw new Error(`kubeconfig: user ${name}: passwords are not supported; use a certificate`);
  if (authProvider && !exec && authProvider.name !== 'oidc') {
    throw new Error(`kubeconfig: user ${name}: this auth-provider is not supported; use an exec plugin or oidc`);
  }
  const directory = path.dirname(file);
  const tokenFile = fields['tokenFile'] as string | undefined;
  const hasCertificate = (stored.certData ?? stored.certFile) && (stored.keyData ?? stored.keyFile);
  // As in kubectl, static credentials take precedence over the plugin, which need not even be installed.
  const usesPlugin = exec && !(tokenFile || stored.token || hasCertificate);
  const fromPlugin = usesPlugin ? execCredentials(exec as ExecPlugin, cluster, directory, policy) : null;
  const fromProvider = authProvider && !exec ? oidcToken({ name, file }, authProvider.config ?? {}) : null;
  return async (refresh) => {
    const { token, clientCertificateData: cert, clientKeyData: key = '' } = (await fromPlugin?.(refresh)) ?? {};
    const storedToken = tokenFile
      ? documentText(await readFile(path.resolve(directory, tokenFile)), tokenFile).trim()
      : stored.token;
    return {
      ...(cert
        ? { name, certData: Buffer.from(cert).toString('base64'), keyData: Buffer.from(key).toString('base64') }
        : stored),
      token: storedToken ?? token ?? (await fromProvider?.()) ?? '',
    };
  };
}
