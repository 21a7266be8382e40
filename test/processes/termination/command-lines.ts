/** Generates a command line for every command of both programs from their command definitions. */
import type { Argument, Command } from 'commander';
import { quorateProgram } from '../../../cli/program.ts';
import { pluginProgram } from '../../../kubectl/program.ts';
import type { CommandLine } from './run-commands.ts';

/** The resources that command lines refer to. Each command gets its own directory. */
export type Place = {
  readonly port: number;
  readonly directory: string;
  /** Paths of a snapshot file, a transaction file and a file to import. */
  readonly snapshot: string;
  readonly transaction: string;
  readonly keys: string;
  readonly kubeconfig: string;
  /** A file with the admin token. */
  readonly tokenFile: string;
};

export type KnownCommand = {
  readonly name: string;
  readonly asksServer: boolean;
  readonly lineAt: (place: Place) => CommandLine;
};

/** A short request timeout keeps the tests with a hanging server fast. */
const TIMEOUT = '100ms';

/** Argument values by their name in the help. All others are 1, which is a valid key, lease, member and revision. */
const byName: Readonly<Record<string, (place: Place) => string>> = {
  NAME: () => 'db',
  URL: ({ port }) => `http://127.0.0.1:${port}`,
  SOURCE: ({ port }) => `http://127.0.0.1:${port}`,
  FILE: ({ directory }) => `${directory}/file`,
  DIR: ({ directory }) => `${directory}/pki`,
  '--data-dir': ({ directory }) => `${directory}/data`,
  '--from': ({ directory }) => `${directory}/backups`,
  '--to': ({ directory }) => `${directory}/backups`,
  '--out': ({ directory }) => `${directory}/restored`,
};

/** Command-specific arguments, which replace the generated ones. */
const byCommand: Readonly<Record<string, (place: Place) => readonly string[]>> = {
  'quorate txn': ({ transaction }) => [transaction],
  'quorate import': ({ keys }) => [keys],
  'quorate cert init': ({ directory }) => [`${directory}/pki`, 'm1=127.0.0.1'],
  'quorate cert member': ({ directory }) => [`${directory}/pki`, 'm2=127.0.0.2'],
  'quorate cert replace-ca': ({ directory }) => [`${directory}/pki`, 'trust'],
  'quorate completion': () => ['bash'],
  'quorate limit set': () => ['1', '--keys=1'],
  'quorate drill': ({ directory }) => ['--for=100ms', `--report-file=${directory}/report`],
  'quorate revert': () => ['1', '1', '--yes'],
  'quorate rewind': () => ['1', '--to=1', '--yes'],
  'quorate snapshot status': ({ snapshot }) => [snapshot],
  'quorate snapshot salvage': ({ directory }) => [`${directory}/salvaged`, `--data-dir=${directory}/data`],
  'quorate snapshot restore': ({ snapshot, directory }) => [snapshot, `--data-dir=${directory}/data`],
  'quorate top': () => ['--seconds=1'],
  'quorate profile': ({ directory }) => ['--seconds=1', `--file=${directory}/profile`],
  'kubectl quorate top': () => ['db', '--seconds=1'],
  'kubectl quorate profile': ({ directory }) => ['db', '--seconds=1', `--file=${directory}/profile`],
  'kubectl quorate logs': () => ['db', '--follow'],
};

export async function knownCommands(): Promise<readonly KnownCommand[]> {
  return [await quorateProgram(() => true), pluginProgram()].flatMap((program) => leavesOf(program, []));
}

function leavesOf(command: Command, path: readonly string[]): readonly KnownCommand[] {
  if (command.commands.length > 0) return command.commands.flatMap((one) => leavesOf(one, [...path, one.name()]));
  const program = rootOf(command).name() === 'quorate' ? 'quorate' : 'kubectl quorate';
  const name = `${program} ${path.join(' ')}`;
  const lineAt = (place: Place): CommandLine => {
    const args = byCommand[name]?.(place) ?? argumentsOf(command, place);
    return { program, args: [...path, ...args, ...connectionOf(command, program, place)] };
  };
  const asksServer =
    program !== 'quorate' ||
    command.options.some(({ long }) => long === '--endpoints') ||
    command.registeredArguments.some((argument) => argument.name() === 'URL');
  return [{ name, asksServer, lineAt }];
}

function rootOf(command: Command): Command {
  return command.parent === null ? command : rootOf(command.parent);
}

function argumentsOf(command: Command, place: Place): readonly string[] {
  const given = (name: string): string => byName[name]?.(place) ?? '1';
  return [
    ...command.registeredArguments.map((argument: Argument) => given(argument.name())),
    ...command.options.filter(({ mandatory }) => mandatory).map(({ long }) => `${long}=${given(long!)}`),
  ];
}

function connectionOf(command: Command, program: CommandLine['program'], place: Place): readonly string[] {
  if (program !== 'quorate') return [`--kubeconfig=${place.kubeconfig}`, `--request-timeout=${TIMEOUT}`];
  if (!command.options.some(({ long }) => long === '--endpoints')) return [];
  return [`--endpoints=http://127.0.0.1:${place.port}`, `--timeout=${TIMEOUT}`, `--token-file=${place.tokenFile}`];
}
