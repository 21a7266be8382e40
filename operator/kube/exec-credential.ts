/**
 * Gets credentials from a kubeconfig's `exec` plugin. As in client-go, the plugin receives KUBERNETES_EXEC_INFO, may
 * prompt on the terminal, and runs again only when its credential has expired or was rejected. client-node's
 * ExecAuth passes neither the variable nor the terminal, so it also hides the plugin's messages, such as a login URL.
 */
import { spawn } from 'node:child_process';
import path from 'node:path';
import { bufferFromFileOrString, type Cluster } from '@kubernetes/client-node';

/** The field `exec` of a user in a kubeconfig. */
export interface ExecPlugin {
  readonly apiVersion?: string;
  readonly command: string;
  readonly args?: readonly string[] | null;
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null;
  /** The message to show if the plugin is not installed. */
  readonly installHint?: string;
  readonly provideClusterInfo?: boolean;
  readonly interactiveMode?: 'Never' | 'IfAvailable' | 'Always';
}

export interface ExecCredential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/** Returns the program to run for a plugin's command. @throws Error if the plugin is not allowed */
export type PluginPolicy = (program: string) => string;

const defaultApiVersion = 'client.authentication.k8s.io/v1';

/**
 * Returns a function that yields the current credential, or a new one if `refresh` is true. The function's error
 * messages are meant for users.
 * @param directory the kubeconfig's directory, against which a command that contains a slash is resolved
 */
export function execCredentials(
  plugin: ExecPlugin,
  cluster: Cluster,
  directory: string,
  policy: PluginPolicy,
): (refresh: boolean) => Promise<ExecCredential> {
  const program = policy(/[/\\]/.test(plugin.command) ? path.resolve(directory, plugin.command) : plugin.command);
  let current: ExecCredential | null = null;
  let running: Promise<ExecCredential> | null = null;
  return async (refresh) => {
    if (current !== null && !refresh && !hasExpired(current)) return current;
    current = null;
    // Concurrent requests, including rejected ones, share one run of the plugin, because it may prompt for a password.
    running ??= run(plugin, cluster, program)
      .then((credential) => {
        current = credential;
        return credential;
      })
      .finally(() => {
        running = null;
      });
    return running;
  };
}

function hasExpired({ expirationTimestamp }: ExecCredential): boolean {
  return expirationTimestamp !== undefined && Date.parse(expirationTimestamp) <= Date.now();
}

async function run(plugin: ExecPlugin, cluster: Cluster, program: string): Promise<ExecCredential> {
  const { apiVersion = defaultApiVersion, interactiveMode = 'IfAvailable' } = plugin;
  const isInteractive = interactiveMode !== 'Never' && process.stdin.isTTY === true;
  if (interactiveMode === 'Always' && !isInteractive)
    throw new Error(`kubeconfig: exec plugin ${plugin.command} requires a terminal, but standard input is not one`);
  const spec = { interactive: isInteractive, ...(plugin.provideClusterInfo ? { cluster: clusterInfo(cluster) } : {}) };
  const info = JSON.stringify({ apiVersion, kind: 'ExecCredential', spec });
  const given = Object.fromEntries((plugin.env ?? []).map(({ name, value }) => [name, value]));
  const env = { ...process.env, ...given, KUBERNETES_EXEC_INFO: info };
  const output = await outputOf(plugin, program, env, isInteractive);
  let status: ExecCredential | undefined;
  try {
    status = (JSON.parse(output) as { readonly status?: ExecCredential } | null)?.status;
  } catch {
    // Reported below without the output, which may contain part of a secret.
  }
  if (status?.token === undefined && status?.clientCertificateData === undefined)
    throw new Error(`kubeconfig: exec plugin ${plugin.command} printed no credential`);
  return status;
}

function clusterInfo(cluster: Cluster): object {
  return {
    server: cluster.server,
    'tls-server-name': cluster.tlsServerName,
    'insecure-skip-tls-verify': cluster.skipTLSVerify || undefined,
    'certificate-authority-data': bufferFromFileOrString(cluster.caFile, cluster.caData)?.toString('base64'),
    'proxy-url': cluster.proxyUrl,
  };
}

function outputOf(
  { command, args, installHint }: ExecPlugin,
  program: string,
  env: NodeJS.ProcessEnv,
  isInteractive: boolean,
): Promise<string> {
  return new Promise((resolve, reject) => {
    // Pass the plugin's messages, such as a login URL, straight to the user.
    const child = spawn(program, [...(args ?? [])], {
      env,
      stdio: [isInteractive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    });
    const chunks: Buffer[] = [];
    child.stdout!.on('data', (chunk: Buffer) => chunks.push(chunk));
    child.on('error', (error: NodeJS.ErrnoException) => {
      const why = error.code === 'ENOENT' ? 'is not installed' : `cannot be run: ${error.message}`;
      const hint = installHint === undefined || installHint === '' ? '' : `. ${installHint.trim()}`;
      reject(new Error(`kubeconfig: exec plugin ${command} ${why}${hint}`));
    });
    child.on('close', (code, signal) => {
      if (code === 0) resolve(Buffer.concat(chunks).toString('utf8'));
      else reject(new Error(`kubeconfig: exec plugin ${command} failed (${signal ?? `exit code ${code}`})`));
    });
  });
}
