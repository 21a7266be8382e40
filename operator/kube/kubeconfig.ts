/**
 * The API server of a kubeconfig: for `kubectl quorate`, for tests, and for an operator that runs outside the Kubernetes
 * cluster.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { ApiServer } from './api-server.ts';
import { type ExecCredential, execCredentials } from './exec-credential.ts';
import { impersonationHeaders } from './impersonation.ts';
import {
  type KubeconfigCluster,
  type KubeconfigFile,
  type KubeconfigUser,
  readKubeconfigFile,
} from './kubeconfig-file.ts';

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
  const users = parts.flatMap((part) => part.users);
  const user = chosen.user === undefined ? anonymous : find('user', users, chosen.user);
  refuseUnsupported(cluster, user);
  const impersonation = impersonationHeaders(user.name, user.impersonation);
  const { exec } = user;
  const fromPlugin: (refresh: boolean) => Promise<ExecCredential> =
    exec === null
      ? async () => ({})
      : execCredentials(exec, {
          directory: user.directory,
          cluster: {
            server: cluster.server,
            ...withoutAbsent({
              'tls-server-name': cluster.tlsServerName,
              'insecure-skip-tls-verify': cluster.skipTlsVerify || undefined,
              'certificate-authority-data': (await fileOrData(cluster.caFile, cluster.caData))?.toString('base64'),
            }),
          },
          env: process.env,
          isTerminal: process.stdin.isTTY === true,
        });
  return {
    url: cluster.server,
    namespace: chosen.namespace ?? 'default',
    tls: async () => {
      const given = await fromPlugin(false);
      return withoutAbsent({
        ca: await fileOrData(cluster.caFile, cluster.caData),
        cert: given.clientCertificateData ?? (await fileOrData(user.certFile, user.certData)),
        key: given.clientKeyData ?? (await fileOrData(user.keyFile, user.keyData)),
        servername: cluster.tlsServerName,
        rejectUnauthorized: cluster.skipTlsVerify ? false : undefined,
      });
    },
    credentials: async (refresh) => {
      const token = await tokenOf(user, () => fromPlugin(refresh));
      return {
        ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
        ...impersonation,
      };
    },
  };
}

/** The anonymous user for a context that names no user, for example because a proxy adds the credentials. */
const anonymous: KubeconfigUser = { name: '', exec: null, hasAuthProvider: false, impersonation: {}, directory: '.' };

/** The token file takes precedence over the inline token. It is read every time, because the token may be rotated. */
async function tokenOf(user: KubeconfigUser, fromPlugin: () => Promise<ExecCredential>): Promise<string | undefined> {
  if (user.tokenFile !== undefined) return (await readFile(user.tokenFile, 'utf8')).trim();
  return user.token ?? (await fromPlugin()).token;
}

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

function refuseUnsupported(cluster: KubeconfigCluster, user: KubeconfigUser): void {
  if (cluster.proxyUrl) throw new Error(`kubeconfig: cluster ${cluster.name}: proxy-url is not supported`);
  if (user.username) throw new Error(`kubeconfig: user ${user.name}: passwords are not supported; use a certificate`);
  if (user.hasAuthProvider && user.exec === null) {
    throw new Error(`kubeconfig: user ${user.name}: auth-provider is not supported; use an exec plugin`);
  }
}

async function fileOrData(file: string | undefined, base64: string | undefined): Promise<Buffer | undefined> {
  if (file) return readFile(file);
  return base64 ? Buffer.from(base64, 'base64') : undefined;
}

function withoutAbsent<T extends object>(given: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  const kept = Object.entries(given).filter(([, value]) => value !== undefined && value !== null);
  return Object.fromEntries(kept) as { [K in keyof T]: Exclude<T[K], undefined> };
}
