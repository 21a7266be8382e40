/**
 * The API server of a kubeconfig: for `kubectl quorate`, for tests, and for an operator that runs outside the
 * Kubernetes cluster. Import this module on demand: it loads client-node.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { ApiServer, Tls } from './api-server.ts';
import type { Cluster } from './client-node.ts';
import { type ExecCredential, type ExecPlugin, execCredentials } from './exec-credential.ts';
import { impersonationHeaders } from './impersonation.ts';
import { type KubeconfigFile, type KubeconfigUser, readKubeconfigFile } from './kubeconfig-file.ts';
import { oidcToken } from './oidc.ts';
import { proxyTunnel } from './proxy-tunnel.ts';
import { requestOptions } from './request-options.ts';

export interface KubeconfigChoice {
  /**
   * The files to merge, as in KUBECONFIG. If several define the same name, the first file wins. Missing files are
   * skipped, but at least one must exist.
   */
  readonly files: readonly string[];
  /** The context to use; default: the current context. */
  readonly context?: string;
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
export async function kubeconfigApiServer({ files, context }: KubeconfigChoice): Promise<ApiServer> {
  const parts = await readAll(files);
  const contextName = context ?? parts.find((part) => part.currentContext !== null)?.currentContext;
  const chosen = find(
    'context',
    parts.flatMap((part) => part.contexts),
    contextName,
  );
  const cluster = find(
    'cluster',
    parts.flatMap((part) => part.clusters),
    chosen.cluster,
  );
  if (!/^https?:$/.test(URL.parse(cluster.server)?.protocol ?? '')) {
    throw new Error(`kubeconfig: cluster ${cluster.name}: server must be an https:// or http:// URL`);
  }
  const users = parts.flatMap((part) => part.users);
  const user = chosen.user === undefined ? anonymous : find('user', users, chosen.user);
  refuseUnsupported(user);
  const impersonation = impersonationHeaders(user.name, user.impersonation);
  const fromPlugin = await pluginOf(cluster, user);
  const fromProvider = user.authProvider && !user.exec ? oidcToken(user) : null;
  return {
    url: cluster.server,
    namespace: chosen.namespace ?? 'default',
    ...(cluster.proxyUrl ? { tunnel: await proxyTunnel(cluster, cluster.proxyUrl) } : {}),
    tls: async () => {
      const { clientCertificateData: cert, clientKeyData: key } = await fromPlugin(false);
      return { ...(await tlsOf(cluster, user)), ...withoutAbsent({ cert, key }) };
    },
    credentials: async (refresh) => {
      const token = (await storedToken(user)) ?? (await fromProvider?.()) ?? (await fromPlugin(refresh)).token;
      return { ...(token === undefined ? {} : { authorization: `Bearer ${token}` }), ...impersonation };
    },
  };
}

/** The anonymous user for a context that names no user, for example because a proxy adds the credentials. */
const anonymous: KubeconfigUser = { name: '', impersonation: {}, file: '' };

/** The token file takes precedence over the inline token. It is read every time, because the token may be rotated. */
async function storedToken({ tokenFile, token }: KubeconfigUser): Promise<string | undefined> {
  return tokenFile === undefined ? token : (await readFile(tokenFile, 'utf8')).trim();
}

async function tlsOf(cluster: Cluster, { certFile, certData, keyFile, keyData }: KubeconfigUser): Promise<Tls> {
  const options = await requestOptions(cluster, withoutAbsent({ certFile, certData, keyFile, keyData }));
  const { ca, cert, key, servername, rejectUnauthorized } = options as Tls;
  return withoutAbsent({ ca, cert, key, servername, rejectUnauthorized });
}

async function pluginOf(
  cluster: Cluster,
  user: KubeconfigUser,
): Promise<(refresh: boolean) => Promise<ExecCredential>> {
  if (!user.exec) return async () => ({});
  const { ca } = await tlsOf(cluster, anonymous);
  return execCredentials(user.exec as ExecPlugin, {
    directory: path.dirname(user.file),
    cluster: {
      server: cluster.server,
      ...withoutAbsent({
        'tls-server-name': cluster.tlsServerName,
        'insecure-skip-tls-verify': cluster.skipTLSVerify || undefined,
        'certificate-authority-data': ca?.toString('base64'),
        'proxy-url': cluster.proxyUrl,
      }),
    },
    env: process.env,
    isTerminal: process.stdin.isTTY === true,
  });
}

/** Reads the files as kubectl does. client-node would fail on a missing file, and on a name that two files define. */
async function readAll(files: readonly string[]): Promise<readonly KubeconfigFile[]> {
  const results = await Promise.allSettled(files.map(readKubeconfigFile));
  const failures = results.filter((result) => result.status === 'rejected').map(({ reason }) => reason as Error);
  const fatal = failures.find((error) => (error.cause as NodeJS.ErrnoException).code !== 'ENOENT');
  const parts = results.filter((result) => result.status === 'fulfilled').map(({ value }) => value);
  if (fatal !== undefined) throw fatal;
  if (parts.length === 0) {
    throw new Error(`no kubeconfig found at ${files.join(', ')}: set KUBECONFIG or --kubeconfig`);
  }
  return parts;
}

function find<T extends { readonly name: string }>(
  what: string,
  all: readonly T[],
  name: string | null | undefined,
): T {
  const found = all.find((one) => one.name === name);
  if (found === undefined) {
    throw new Error(`kubeconfig: ${what} ${JSON.stringify(name ?? '')} not found; set one with kubectl config`);
  }
  return found;
}

/** Rejects passwords, which Kubernetes no longer supports, and auth providers other than `oidc`, as kubectl does. */
function refuseUnsupported({ name, username, authProvider, exec }: KubeconfigUser): void {
  if (username) throw new Error(`kubeconfig: user ${name}: passwords are not supported; use a certificate`);
  if (authProvider && !exec && (authProvider as { readonly name?: string }).name !== 'oidc') {
    throw new Error(`kubeconfig: user ${name}: this auth-provider is not supported; use an exec plugin or oidc`);
  }
}

function withoutAbsent<T extends object>(given: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  const kept = Object.entries(given).filter(([, value]) => value !== undefined && value !== null);
  return Object.fromEntries(kept) as { [K in keyof T]: Exclude<T[K], undefined> };
}
