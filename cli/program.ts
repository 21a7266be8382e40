/**
 * The commands of `quorate`. Each is loaded on demand, so that `quorate get` does not load what `quorate node` needs.
 */

import { Command } from 'commander';
import { ConnectionRefusedError } from '../client/errors.ts';
import { writeStandardError } from '../platform/process/journal.ts';
import { VERSION } from '../platform/process/version.ts';
import { hideCredentials } from '../platform/runtime/url-secrets.ts';
import { UserError } from '../platform/text/user-error.ts';
import { explainBindingError } from './binding-error.ts';
import { completeWord, resolveWords, typedWords } from './command-line.ts';
import { printLines } from './terminal/output.ts';
import { type ErrorTexts, omitExcessArguments, reportError } from './terminal/report-error.ts';
import { addUsageAdvice } from './usage-advice.ts';

type Definition = {
  readonly name: string;
  readonly summary: string;
  readonly group: string;
  readonly load: () => Promise<{ define: (command: Command) => void }>;
};

const KEYS = 'Keys and values:';
const CLUSTER = 'Cluster:';
const ACCESS = 'Access and quotas:';
const RECOVERY = 'Backup and recovery:';
const RUN = 'Run:';

const definitions: readonly Definition[] = [
  { name: 'up', summary: 'run a local cluster on this machine', group: RUN, load: () => import('./commands/up.ts') },
  { name: 'node', summary: 'run one cluster member', group: RUN, load: () => import('./commands/node.ts') },
  {
    name: 'etcd',
    summary: "run one cluster member with etcd's flags",
    group: RUN,
    load: () => import('./commands/etcd.ts'),
  },
  {
    name: 'operator',
    summary: 'run the Kubernetes operator for RaftClusters',
    group: RUN,
    load: () => import('./commands/operator.ts'),
  },
  {
    name: 'completion',
    summary: 'print a completion script for bash, zsh or fish',
    group: RUN,
    load: () => import('./commands/completion.ts'),
  },
  { name: 'put', summary: 'write a key', group: KEYS, load: () => import('./commands/put.ts') },
  { name: 'get', summary: 'read a key or a prefix', group: KEYS, load: () => import('./commands/get.ts') },
  { name: 'ls', summary: 'list one level of keys', group: KEYS, load: () => import('./commands/ls.ts') },
  { name: 'del', summary: 'delete a key or a prefix', group: KEYS, load: () => import('./commands/del.ts') },
  { name: 'increment', summary: 'add to a counter', group: KEYS, load: () => import('./commands/increment.ts') },
  { name: 'watch', summary: 'watch keys for changes', group: KEYS, load: () => import('./commands/watch.ts') },
  {
    name: 'blame',
    summary: 'show who changed a key and when',
    group: KEYS,
    load: () => import('./commands/blame.ts'),
  },
  { name: 'txn', summary: 'run an atomic transaction', group: KEYS, load: () => import('./commands/txn.ts') },
  {
    name: 'lease',
    summary: 'manage leases, which expire keys automatically',
    group: KEYS,
    load: () => import('./commands/lease.ts'),
  },
  {
    name: 'rewind',
    summary: 'return keys to an earlier revision or time',
    group: KEYS,
    load: () => import('./commands/rewind.ts'),
  },
  {
    name: 'revert',
    summary: 'undo the changes of given revisions',
    group: KEYS,
    load: () => import('./commands/revert.ts'),
  },
  {
    name: 'export',
    summary: 'write the keys of a prefix as JSON',
    group: KEYS,
    load: () => import('./commands/export.ts'),
  },
  {
    name: 'import',
    summary: 'load keys from JSON, YAML, .env, .properties or an export',
    group: KEYS,
    load: () => import('./commands/import.ts'),
  },
  {
    name: 'compact',
    summary: 'compact the history by discarding old revisions',
    group: KEYS,
    load: () => import('./commands/compact.ts'),
  },
  {
    name: 'status',
    summary: 'show the role, term and lag of every member',
    group: CLUSTER,
    load: () => import('./commands/status.ts'),
  },
  {
    name: 'top',
    summary: 'show the clients and key prefixes that cause the most load',
    group: CLUSTER,
    load: () => import('./commands/top.ts'),
  },
  {
    name: 'profile',
    summary: 'record a CPU profile of a member',
    group: CLUSTER,
    load: () => import('./commands/profile.ts'),
  },
  {
    name: 'health',
    summary: 'check whether a member is alive',
    group: CLUSTER,
    load: () => import('./commands/health.ts'),
  },
  {
    name: 'member',
    summary: 'list, add, promote and remove members',
    group: CLUSTER,
    load: () => import('./commands/member.ts'),
  },
  {
    name: 'transfer-leader',
    summary: 'transfer leadership to another member',
    group: CLUSTER,
    load: () => import('./commands/transfer-leader.ts'),
  },
  { name: 'alarm', summary: 'list and disarm alarms', group: CLUSTER, load: () => import('./commands/alarm.ts') },
  {
    name: 'drill',
    summary: 'verify that no data is lost while you inject faults',
    group: CLUSTER,
    load: () => import('./commands/drill.ts'),
  },
  {
    name: 'cert',
    summary: 'issue, renew and revoke TLS certificates',
    group: ACCESS,
    load: () => import('./commands/cert.ts'),
  },
  {
    name: 'auth',
    summary: 'enable or disable authentication',
    group: ACCESS,
    load: () => import('./commands/auth.ts'),
  },
  { name: 'user', summary: 'manage users', group: ACCESS, load: () => import('./commands/user.ts') },
  {
    name: 'limit',
    summary: 'manage per-prefix quotas',
    group: ACCESS,
    load: () => import('./commands/limit.ts'),
  },
  {
    name: 'role',
    summary: 'manage roles and their permissions',
    group: ACCESS,
    load: () => import('./commands/role.ts'),
  },
  {
    name: 'recover',
    summary: 'recover from permanent quorum loss',
    group: RECOVERY,
    load: () => import('./commands/recover.ts'),
  },
  {
    name: 'backup',
    summary: 'manage verified backups and point-in-time recovery',
    group: RECOVERY,
    load: () => import('./commands/backup.ts'),
  },
  {
    name: 'follow',
    summary: 'replicate from etcd or another cluster, for migration or as a standby',
    group: RECOVERY,
    load: () => import('./commands/follow.ts'),
  },
  {
    name: 'snapshot',
    summary: 'save, verify and restore snapshot files',
    group: RECOVERY,
    load: () => import('./commands/snapshot.ts'),
  },
  {
    name: 'version',
    summary: 'show the versions of this program and of the cluster',
    group: CLUSTER,
    load: () => import('./commands/version.ts'),
  },
];

const examples = `
Examples:
  quorate up                          start three members on this machine
  quorate put greeting hello
  quorate get greeting
  quorate COMMAND --help              show the options and examples of a command`;

/** Runs one command line. Errors go to standard error and set the exit code. */
export async function runQuorate(args: readonly string[]): Promise<void> {
  try {
    // Node replaces invalid UTF-8 in arguments with U+FFFD, so the store would not receive the bytes that the user
    // passed.
    const mangled = args.find((arg) => arg.includes('\ufffd'));
    if (mangled !== undefined) {
      throw new UserError(
        `'${mangled}' is not valid UTF-8: pass binary values on standard input, and use the HTTP API for binary keys`,
        2,
      );
    }
    // An empty variable counts as unset, because that is how Compose files and manifests omit one. The
    // variables that name the cluster stay, because connection.ts must not take an empty one for the default cluster.
    for (const [name, value] of Object.entries(process.env)) {
      if (/^QUORATE_(?!ENDPOINTS$|CONNECTION$)/.test(name) && value === '') delete process.env[name];
    }
    if (args[0] === 'etcd') return await (await import('./etcd/run.ts')).runEtcd(args.slice(1));
    const isCompleting = args[0] === '__complete';
    const words = isCompleting ? args.slice(1) : args;
    const { path, rest } = resolveWords(await quorateProgram(() => false), isCompleting ? typedWords(words) : words);
    const wanted = path[0] ?? rest.find((word) => definitions.some(({ name }) => name === word));
    const program: Command = await quorateProgram(
      (name) => name === wanted,
      (message) => addUsageAdvice(message, resolveWords(program, words)),
    );
    if (isCompleting) {
      const { candidates, acceptsPath } = completeWord(program, words);
      printLines(candidates.map((candidate) => candidate.join('\t')));
      if (!acceptsPath && candidates.length === 0) process.exitCode = 1;
    } else await program.parseAsync(resolveWords(program, words).args, { from: 'user' });
  } catch (error) {
    // A usage error can end the parsing before it reaches the flag.
    const wantsJson = args.find((arg) => arg === '--json' || arg === '--') === '--json';
    reportError('quorate', explainBindingError(error) ?? error, errorTexts, wantsJson);
  }
}

/**
 * @param isWanted whether to load a command's arguments and options; commands that are not loaded only appear in the
 * help
 */
export async function quorateProgram(
  isWanted: (name: string) => boolean,
  explainError = (message: string): string => message,
): Promise<Command> {
  const program = new Command('quorate')
    .description('A replicated key-value store with the etcd v3 API.')
    .version(VERSION.quorate, '--version', 'print the version of this program')
    .helpCommand('help [COMMAND]', 'show help for a command')
    .addHelpText('after', examples)
    .exitOverride()
    .configureOutput({
      outputError: (message, write) => write(hideCredentials(explainError(omitExcessArguments(message)))),
      writeErr: (text) => writeStandardError('error', text.replace(/^error: /, 'quorate: ')),
    })
    .showHelpAfterError('(use --help for usage)');
  for (const { name, summary, group, load } of definitions) {
    const command = program
      .command(name)
      .summary(summary)
      .description(sentence(summary))
      .helpGroup(group)
      .helpCommand(false);
    if (isWanted(name)) (await load()).define(command);
  }
  return program;
}

function sentence(summary: string): string {
  return `${summary[0]!.toUpperCase()}${summary.slice(1)}.`;
}

const errorTexts: ErrorTexts = {
  expected: new Set([
    'BackupError',
    'CompactedError',
    'ConfigError',
    'ConnectionFileError',
    'DataDirectoryInUse',
    'FollowError',
    'GrantConflict',
    'TlsFileError',
  ]),
  hintFor: (error) => {
    if (error.code === 'unauthenticated') return 'check --user, --token-file, or --cert and --key';
    // Suggest starting a cluster only if the connection was refused, because that would not fix any other failure.
    return error instanceof ConnectionRefusedError ? 'is the cluster running? Start one with: quorate up' : null;
  },
};
