/**
 * The commands of the program `quorate`. A command's module is loaded only when it is asked for: `quorate get` must not
 * wait for what `quorate node` needs.
 */
import { Command } from 'commander';
import { VERSION } from '../node/process/version.ts';
import { type ErrorWords, reportError } from './report-error.ts';
import { UserError } from './user-error.ts';

type Definition = {
  readonly name: string;
  readonly summary: string;
  readonly group: string;
  readonly load: () => Promise<{ define: (command: Command) => void }>;
};

const KEYS = 'Keys and values:';
const CLUSTER = 'Cluster:';
const RUN = 'Run:';

const definitions: readonly Definition[] = [
  { name: 'up', summary: 'run a cluster on this machine', group: RUN, load: () => import('./commands/up.ts') },
  { name: 'node', summary: 'run one member', group: RUN, load: () => import('./commands/node.ts') },
  {
    name: 'operator',
    summary: 'look after RaftClusters on Kubernetes',
    group: RUN,
    load: () => import('./commands/operator.ts'),
  },
  { name: 'put', summary: 'write a key', group: KEYS, load: () => import('./commands/put.ts') },
  { name: 'get', summary: 'read a key, or many', group: KEYS, load: () => import('./commands/get.ts') },
  { name: 'del', summary: 'delete a key, or many', group: KEYS, load: () => import('./commands/del.ts') },
  { name: 'watch', summary: 'print changes as they happen', group: KEYS, load: () => import('./commands/watch.ts') },
  {
    name: 'blame',
    summary: 'who has written a key, and when',
    group: KEYS,
    load: () => import('./commands/blame.ts'),
  },
  { name: 'txn', summary: 'compare and write in one step', group: KEYS, load: () => import('./commands/txn.ts') },
  { name: 'lease', summary: 'keys that go away by themselves', group: KEYS, load: () => import('./commands/lease.ts') },
  {
    name: 'rewind',
    summary: 'put keys back as they were',
    group: KEYS,
    load: () => import('./commands/rewind.ts'),
  },
  { name: 'compact', summary: 'forget old revisions', group: KEYS, load: () => import('./commands/compact.ts') },
  {
    name: 'status',
    summary: 'every member with role, term and lag',
    group: CLUSTER,
    load: () => import('./commands/status.ts'),
  },
  { name: 'health', summary: 'whether one member lives', group: CLUSTER, load: () => import('./commands/health.ts') },
  {
    name: 'member',
    summary: 'list, add, promote, remove members',
    group: CLUSTER,
    load: () => import('./commands/member.ts'),
  },
  {
    name: 'transfer-leader',
    summary: 'hand leadership over',
    group: CLUSTER,
    load: () => import('./commands/transfer-leader.ts'),
  },
  {
    name: 'drill',
    summary: 'write while you break things, and prove that nothing is lost',
    group: CLUSTER,
    load: () => import('./commands/drill.ts'),
  },
  {
    name: 'auth',
    summary: 'let in users only, or everybody',
    group: CLUSTER,
    load: () => import('./commands/auth.ts'),
  },
  { name: 'user', summary: 'users and their roles', group: CLUSTER, load: () => import('./commands/user.ts') },
  {
    name: 'limit',
    summary: 'how much there may be below a prefix',
    group: CLUSTER,
    load: () => import('./commands/limit.ts'),
  },
  { name: 'role', summary: 'what users may do', group: CLUSTER, load: () => import('./commands/role.ts') },
  {
    name: 'recover',
    summary: 'go on from one member after a quorum is lost for good',
    group: CLUSTER,
    load: () => import('./commands/recover.ts'),
  },
  {
    name: 'backup',
    summary: 'backups that are read back and proved',
    group: CLUSTER,
    load: () => import('./commands/backup.ts'),
  },
  {
    name: 'follow',
    summary: 'follow an etcd, or another cluster, and take over from it',
    group: CLUSTER,
    load: () => import('./commands/follow.ts'),
  },
  {
    name: 'snapshot',
    summary: 'save and restore a single file',
    group: CLUSTER,
    load: () => import('./commands/snapshot.ts'),
  },
  {
    name: 'version',
    summary: 'versions of this program and the cluster',
    group: CLUSTER,
    load: () => import('./commands/version.ts'),
  },
];

const examples = `
Examples:
  quorate up                          three members on this machine
  quorate put greeting hello
  quorate get greeting
  quorate COMMAND --help              everything about a command, with examples`;

/** Runs one command line. What fails is told on standard error, and by the exit code that the process will have. */
export async function runQuorate(args: readonly string[]): Promise<void> {
  try {
    // Node has put U+FFFD where an argument was not UTF-8: the store would keep other bytes than the shell gave.
    const mangled = args.find((arg) => arg.includes('\ufffd'));
    if (mangled !== undefined) {
      throw new UserError(`'${mangled}' is not UTF-8 text: give such a value on standard input, such a key by HTTP`, 2);
    }
    // An empty variable counts as unset: that is how Compose files and manifests leave one out.
    for (const [name, value] of Object.entries(process.env)) {
      if (name.startsWith('QUORATE_') && value === '') delete process.env[name];
    }
    const wanted = args.find((arg) => definitions.some(({ name }) => name === arg));
    const program = await quorateProgram((name) => name === wanted);
    await program.parseAsync([...args], { from: 'user' });
  } catch (error) {
    reportError('quorate', error, words);
  }
}

/** @param isWanted whether a command is to be loaded with its arguments and options; of others only the name is known */
export async function quorateProgram(isWanted: (name: string) => boolean): Promise<Command> {
  const program = new Command('quorate')
    .description('A replicated key-value store.')
    .version(VERSION.quorate, '--version', 'version of this program')
    .helpCommand('help [COMMAND]', 'the same as COMMAND --help')
    .addHelpText('after', examples)
    .exitOverride()
    .configureOutput({ writeErr: (text) => void process.stderr.write(text.replace(/^error: /, 'quorate: ')) })
    .showHelpAfterError('(--help says what there is)');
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

const words: ErrorWords = {
  expected: new Set([
    'BackupError',
    'CompactedError',
    'ConfigError',
    'DataDirectoryInUse',
    'FollowError',
    'GrantConflict',
    'TlsFileError',
  ]),
  hintFor: ({ code, message }) => {
    if (code === 'unauthenticated') return 'give the right --user, --token-file, or --cert and --key';
    // Where something answers or is silent, the mistake is another one.
    const isNobodyThere = code === 'unreachable' && /^no member answered: .*: connection refused$/.test(message);
    return isNobodyThere ? 'is the cluster running? Start one with: quorate up' : null;
  },
};
