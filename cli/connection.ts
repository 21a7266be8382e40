/** The connection options of all client commands, and the client that they configure. */
import { statSync } from 'node:fs';
import { type Command, Option } from 'commander';
import type { Client } from '../client/client.ts';
import type { ClientOptions, Secret } from '../client/options.ts';
import type { ClientTls } from '../client/tls.ts';
import { UserError } from '../platform/text/user-error.ts';
import { describeExpiry } from './certificate-expiry.ts';
import { describeIgnoredVariables, findOtherClusterVariable } from './etcdctl-equivalents.ts';
import { askPassword, readPassword } from './password.ts';
import { readDocument } from './terminal/input.ts';
import { printWarning } from './terminal/output.ts';
import { parseDurationMs, parseEndpointsOrAddresses, parseUser, type User } from './terminal/values.ts';

/** The client URLs of the first three members of `quorate up`. */
export const defaultEndpoints: readonly string[] = [2379, 2381, 2383].map((port) => `http://127.0.0.1:${port}`);

export type ConnectionOptions = {
  endpoints: string[];
  timeout: number;
  /** Whether the user set `timeout`. The default does not end a transfer that makes progress. */
  isTimeoutGiven?: boolean;
  json?: true;
  user?: User;
  passwordFile?: string;
  tokenFile?: string;
  ca?: string;
  cert?: string;
  key?: string;
};

/**
 * @param timeout the command's default for --timeout
 * @param isOffline whether the parsed flags ask for no connection, so that its settings must not fail the command
 */
export function addConnectionOptions(command: Command, timeout = '5s', isOffline = (): boolean => false): Command {
  const options = [
    clusterOption(
      '--connection <FILE>',
      'connection file with the endpoints and credentials, as written by quorate cert; other flags override it',
      'QUORATE_CONNECTION',
    ),
    clusterOption(
      '--endpoints <URL,...>',
      'client URLs of the members, or HOST:PORT; the command fails over between them',
      'QUORATE_ENDPOINTS',
    )
      .argParser(parseEndpointsOrAddresses)
      .default([...defaultEndpoints], 'the endpoints of quorate up'),
    new Option('--timeout <TIME>', 'timeout for the command, including retries; the default excludes data transfers')
      .argParser(parseDurationMs)
      .default(parseDurationMs(timeout), timeout),
    new Option(
      '--user <NAME[:PASSWORD]>',
      'act as this user, also with a client certificate; prompts for a missing password',
    )
      .env('QUORATE_USER')
      .argParser(parseUser),
    new Option('--password-file <FILE>', "file with the user's password; - for standard input").env(
      'QUORATE_PASSWORD_FILE',
    ),
    new Option('--token-file <FILE>', 'file with the admin token, as an alternative to --user').env(
      'QUORATE_TOKEN_FILE',
    ),
    new Option('--ca <FILE>', 'CA certificates to trust for https (PEM)').env('QUORATE_CA'),
    new Option('--cert <FILE>', 'client certificate (PEM)').env('QUORATE_CERT'),
    new Option('--key <FILE>', 'private key of the client certificate (PEM)').env('QUORATE_KEY'),
    new Option('--json', 'print JSON'),
  ];
  for (const option of options) command.addOption(option.helpGroup('Connection and output:'));
  return command.hook('preAction', async (_, acting) => {
    if (isOffline()) return;
    await applyConnectionFile(acting);
    const isGiven = (option: string) => (acting.getOptionValueSource(option) ?? 'default') !== 'default';
    const doubt = WORK_WITHOUT_NAMED_CLUSTER.has(acting.name()) ? null : findDoubtAboutCluster(acting);
    if (doubt !== null) throw new UserError(doubt, 2);
    for (const warning of describeIgnoredVariables(process.env, isGiven)) printWarning(warning);
    acting.setOptionValue('isTimeoutGiven', isGiven('timeout'));
    preferCommandLine(acting);
    addSchemes(acting);
  });
}

const CLUSTER_VARIABLES = ['QUORATE_ENDPOINTS', 'QUORATE_CONNECTION'] as const;

/** A container's health check means the local member, and `version` also reports on the program itself. */
const WORK_WITHOUT_NAMED_CLUSTER: ReadonlySet<string> = new Set(['health', 'version']);

/** An empty variable sets nothing. It is an error only if nothing else names the cluster. */
function clusterOption(flags: string, description: string, variable: (typeof CLUSTER_VARIABLES)[number]): Option {
  const option = new Option(flags, description);
  return process.env[variable] === '' ? option : option.env(variable);
}

/** Explains why the command would connect to the default cluster by mistake; null if nothing suggests that. */
export function findDoubtAboutCluster(command: Command): string | null {
  if (command.getOptionValueSource('endpoints') !== 'default') return null;
  const empty = CLUSTER_VARIABLES.find((name) => process.env[name] === '');
  if (empty !== undefined) return `${empty} is empty: set it, or unset it to connect to ${defaultEndpoints[0]}`;
  const variable = findOtherClusterVariable(process.env, defaultEndpoints);
  if (variable === null) return null;
  return (
    `${variable} is set, but quorate does not read it, and would connect to ${defaultEndpoints[0]}: ` +
    'choose the cluster with QUORATE_ENDPOINTS or --endpoints'
  );
}

/** The options that a connection file can set. */
const FILE_OPTIONS = ['endpoints', 'ca', 'cert', 'key', 'user', 'passwordFile', 'tokenFile'] as const;

/**
 * Flags override the file, but variables never do: a leftover one would send the command to another cluster, or run it
 * as another user. `--connection` discards them, and with QUORATE_CONNECTION, a conflict is an error.
 */
async function applyConnectionFile(command: Command): Promise<void> {
  const { connection } = command.opts<{ connection?: string }>();
  if (connection === undefined) return;
  const file = (await import('../client/node/connection-file.ts')).readConnectionFile(connection);
  for (const name of FILE_OPTIONS.filter((one) => command.getOptionValueSource(one) === 'env')) {
    if (command.getOptionValueSource('connection') === 'cli')
      command.setOptionValueWithSource(name, undefined, 'default');
    else if (file[name] !== undefined) {
      const { envVar } = command.options.find((option) => option.attributeName() === name)!;
      throw new UserError(
        `${envVar} conflicts with ${connection} in QUORATE_CONNECTION: unset one of the variables`,
        2,
      );
    }
  }
  const { user, passwordFile, tokenFile } = command.opts<ConnectionOptions>();
  const hasOtherIdentity = user !== undefined || tokenFile !== undefined;
  const values = {
    ...file,
    user: hasOtherIdentity || file.user === undefined ? undefined : { name: file.user, password: null },
    passwordFile: hasOtherIdentity ? undefined : file.passwordFile,
    tokenFile: hasOtherIdentity || passwordFile !== undefined ? undefined : file.tokenFile,
  };
  for (const name of FILE_OPTIONS) {
    if (values[name] !== undefined && command.getOptionValueSource(name) !== 'cli')
      command.setOptionValueWithSource(name, values[name], 'config');
  }
}

/** As in etcdctl, `HOST:PORT` means TLS if the command has certificates. */
function addSchemes(command: Command): void {
  const { endpoints, ca, cert } = command.opts<Partial<ConnectionOptions>>();
  if (endpoints === undefined || endpoints.every((endpoint) => endpoint.includes('://'))) return;
  const scheme = (ca ?? cert) === undefined ? 'http' : 'https';
  const urls = endpoints.map((endpoint) => (endpoint.includes('://') ? endpoint : `${scheme}://${endpoint}`));
  command.setOptionValueWithSource('endpoints', urls, command.getOptionValueSource('endpoints'));
}

/** The mutually exclusive ways to authenticate. */
const identities: readonly (readonly (keyof ConnectionOptions)[])[] = [['user', 'passwordFile'], ['tokenFile']];

/** Ignores credentials from the environment if the command line authenticates in another way. */
function preferCommandLine(command: Command): void {
  const isFrom = (source: 'cli' | 'env', name: keyof ConnectionOptions): boolean =>
    command.getOptionValueSource(name) === source;
  const typed = identities.find((names) => names.some((name) => isFrom('cli', name)));
  if (typed === undefined) return;
  for (const name of identities.flat())
    if (!typed.includes(name) && isFrom('env', name)) command.setOptionValue(name, undefined);
  // QUORATE_USER may contain a password as well as the name. --password-file overrides that password.
  const { user } = command.opts<ConnectionOptions>();
  if (user !== undefined && isFrom('env', 'user') && isFrom('cli', 'passwordFile'))
    command.setOptionValueWithSource('user', { ...user, password: null }, 'env');
}

export async function connect(
  options: ConnectionOptions,
  more: Pick<ClientOptions, 'allowStandby'> = {},
): Promise<Client> {
  const { createClient } = await import('../client/client.ts');
  return createClient({ ...(await clientOptions(options)), ...more });
}

export async function clientOptions(options: ConnectionOptions): Promise<ClientOptions> {
  const { endpoints, timeout: timeoutMs } = options;
  const { memberFetch } = await import('./member-fetch.ts');
  const fetch = await memberFetch(await certificatesOf(options));
  return {
    endpoints,
    timeoutMs,
    timeoutExcludesTransfers: options.isTimeoutGiven !== true,
    ...(await credentials(options)),
    fetch,
    onRetry: announceRetries(timeoutMs),
    onStandbyRead: announceStandby(),
  };
}

async function credentials({
  user,
  passwordFile,
  tokenFile,
}: ConnectionOptions): Promise<Pick<ClientOptions, 'user' | 'password' | 'token'>> {
  if (user !== undefined)
    return { user: user.name, password: user.password ?? (await passwordOf(user.name, passwordFile)) };
  if (tokenFile === undefined) {
    if (passwordFile !== undefined) throw new UserError('--password-file requires --user', 2);
    return {};
  }
  // The file is read again when members reject the token, because a pod's token is rotated.
  return { token: tokenFile === '-' ? await readToken(tokenFile) : () => readToken(tokenFile) };
}

/** A regular file is read again for each login, because a command such as `quorate watch` can outlive a password. */
async function passwordOf(name: string, file: string | undefined): Promise<Secret> {
  if (file === undefined) return askPassword(`password for ${name}`, 'use --password-file');
  const password = await readPassword(file);
  return file !== '-' && statSync(file).isFile() ? () => readPassword(file) : password;
}

/**
 * Returns a function that rereads the certificates for each connection, because `quorate backup follow` can outlive a
 * certificate. The files are also validated up front, because a bad file would later look like an unreachable member.
 */
async function certificatesOf({ endpoints, ca, cert, key }: ConnectionOptions): Promise<(() => ClientTls) | null> {
  if ((cert === undefined) !== (key === undefined)) throw new UserError('--cert and --key must be used together', 2);
  if (cert === undefined && ca === undefined) return null;
  const { readCaCertificates, readMaterial } = await import('../node/transport/tls/pem-files.ts');
  const usesTls = endpoints.some((endpoint) => endpoint.startsWith('https:'));
  const read = (): ClientTls => {
    if (cert === undefined || key === undefined) return { ca: readCaCertificates(ca!).toString() };
    const { material, chain } = readMaterial({ certPath: cert, keyPath: key, caPath: ca ?? null });
    if (usesTls) warnOnce(describeExpiry(cert, chain[0]!, Date.now()));
    return { ca: material.ca?.toString(), cert: material.cert.toString(), key: material.key.toString() };
  };
  const certificates = read();
  // A pipe can be read only once.
  const areFiles = [ca, cert, key].every((path) => path === undefined || statSync(path).isFile());
  return areFiles ? read : () => certificates;
}

let lastWarning: string | null = null;

function warnOnce(warning: string | null): void {
  if (warning !== null && warning !== lastWarning) printWarning(warning);
  lastWarning = warning;
}

/** Explains once why a command is waiting. It stays quiet during a quick failover. */
function announceRetries(timeoutMs: number): (error: Error) => void {
  const startMs = performance.now();
  let isAnnounced = false;
  return (error) => {
    if (isAnnounced || performance.now() - startMs < 1_000 || !process.stderr.isTTY) return;
    isAnnounced = true;
    process.stderr.write(`quorate: ${error.message}; retrying for up to ${timeoutMs / 1000} s\n`);
  };
}

function announceStandby(): (endpoint: string) => void {
  let isAnnounced = false;
  return (endpoint) => {
    if (!isAnnounced)
      printWarning(
        `reading from ${endpoint}, which belongs to a standby or a former primary: the data may be outdated`,
      );
    isAnnounced = true;
  };
}

/** Reads the token from the first line. A member's token file can hold several, with the newest first. */
export async function readToken(file: string): Promise<string> {
  const token = (await readDocument(file)).split('\n')[0]!.trim();
  if (!/^[\x21-\x7e]+$/.test(token))
    throw new UserError(`${file}: the first line must be a token of printable ASCII characters without spaces`);
  return token;
}
