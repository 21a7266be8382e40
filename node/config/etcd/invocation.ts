/** Reads etcd's command line, variables and configuration file, with etcd's precedence. */

import type { Environment } from '../../../platform/process/configuration.ts';
import { UserError } from '../../../platform/text/user-error.ts';
import { suggestName } from '../suggest-name.ts';
import { readConfigFile } from './config-file.ts';
import { etcdFlags, spellings } from './flag-table.ts';
import { checked, Flags, type Given, type Source, type Warning } from './given-flags.ts';

export type Invocation =
  | { readonly kind: 'Help' }
  | { readonly kind: 'Version' }
  | { readonly kind: 'Run'; readonly flags: Flags; readonly warnings: readonly Warning[] };

/** @throws UserError with etcd's exit code */
export function parseInvocation(
  args: readonly string[],
  env: Environment,
  readFile: (file: string) => string,
): Invocation {
  const commandLine = parseArguments(args);
  if (commandLine === 'Help') return { kind: 'Help' };
  const { values } = new Flags(commandLine);
  if (values.version) return { kind: 'Version' };
  const file = values['config-file'] || env['ETCD_CONFIG_FILE'];
  const { given, warnings } = file ? fromFile(file, commandLine, env, readFile) : fromFlags(commandLine, env);
  const flags = new Flags(given);
  return { kind: 'Run', flags, warnings: [...warnings, ...ignoredFlags(flags)] };
}

function fromFlags(commandLine: readonly Given[], env: Environment): Source {
  const { given, warnings } = readVariables(env, commandLine);
  const all = [...given, ...commandLine];
  // etcd makes this check only for flags and variables, not for a file.
  const listen = all.find(({ name }) => name === 'listen-client-urls');
  if (listen !== undefined && !all.some(({ name }) => name === 'advertise-client-urls')) {
    throw new UserError(`--advertise-client-urls is required when ${listen.where} is set`);
  }
  return { given: all, warnings };
}

/** A configuration file replaces all flags and variables. */
function fromFile(
  file: string,
  commandLine: readonly Given[],
  env: Environment,
  readFile: (file: string) => string,
): Source {
  const { given, warnings } = readConfigFile(file, readFile);
  const replaced = [
    ...commandLine.filter(({ name }) => name !== 'config-file').map(({ where }) => where),
    ...Object.keys(env).filter((name) => name.startsWith('ETCD_') && name !== 'ETCD_CONFIG_FILE' && env[name]),
  ];
  if (replaced.length === 0) return { given, warnings };
  const fields = { flag: replaced.join(','), why: `As in etcd, ${file} replaces all flags and variables.` };
  return { given, warnings: [{ event: 'etcd_flag_ignored', fields }, ...warnings] };
}

/** Values are left out, because they can be secrets. */
function ignoredFlags({ given }: Flags): Warning[] {
  return [...given.values()]
    .filter(({ name }) => etcdFlags[name].handling === 'Ignored')
    .map(({ name, where }) => ({ event: 'etcd_flag_ignored', fields: { flag: where, why: etcdFlags[name].help } }));
}

/**
 * Parses etcd's command line, which has the syntax of Go's `flag` package.
 * @throws UserError with etcd's exit code: 2 for a bad flag, and 1 for an argument that is not a flag
 */
export function parseArguments(args: readonly string[]): readonly Given[] | 'Help' {
  if (args[0] === 'gateway' || args[0] === 'grpc-proxy') {
    throw new UserError(`Quorate has no ${args[0]}: run etcd's own, with the members as its endpoints`);
  }
  const given: Given[] = [];
  const rest = [...args];
  while (rest[0] !== undefined && /^-./s.test(rest[0])) {
    const argument = rest.shift()!;
    if (argument === '--') break;
    const [spelling = '', attached] = argument.replace(/^--?/, '').split(/=(.*)/s);
    if (spelling === 'h' || spelling === 'help') return 'Help';
    const name = spellings.get(spelling);
    if (name === undefined) throw unknownFlag(spelling);
    const text = attached ?? (etcdFlags[name].type.placeholder === null ? 'true' : rest.shift());
    if (text === undefined) throw new UserError(`flag needs an argument: --${spelling}`, 2);
    given.push(checked({ name, text, where: `--${spelling}` }, 2));
  }
  if (rest[0] !== undefined) throw notAFlag(rest[0], given.at(-1));
  return given;
}

/** The message starts like Go's, because scripts look for it to detect which flags a server has. */
function unknownFlag(spelling: string): UserError {
  const meant = suggestName(spelling, [...spellings.keys()], Math.min(3, Math.floor(spelling.length / 3)));
  const advice = meant === null ? 'use --help to list the flags' : `did you mean --${meant}?`;
  return new UserError(`flag provided but not defined: -${spelling}; ${advice}`, 2);
}

function notAFlag(argument: string, previous: Given | undefined): UserError {
  const followsBoolean = previous !== undefined && etcdFlags[previous.name].type.placeholder === null;
  const advice = followsBoolean
    ? `to set a value, write ${previous.where}=${argument}`
    : 'use --help to list the flags';
  return new UserError(`'${argument}' is not a valid flag; ${advice}`);
}

function etcdVariableOf(spelling: string): string {
  return `ETCD_${spelling.toUpperCase().replaceAll('-', '_')}`;
}

/**
 * Reads etcd's flags from `ETCD_*` environment variables.
 *
 * An empty variable counts as unset. An unknown one is only a warning, because Kubernetes sets variables such as
 * ETCD_PORT for a Service named etcd.
 *
 * @throws UserError if a value is invalid, or if a flag and a variable set the same option, which etcd also rejects
 */
export function readVariables(env: Environment, commandLine: readonly Given[]): Source {
  const known = new Map([...spellings].map(([spelling, name]) => [etcdVariableOf(spelling), name]));
  const given: Given[] = [];
  const unknown: string[] = [];
  for (const [variable, text] of Object.entries(env)) {
    if (!variable.startsWith('ETCD_') || !text) continue;
    // The member reads these itself (node/config/root-password.ts).
    if (/^ETCD_ROOT_PASSWORD(?:_FILE)?$/.test(variable)) continue;
    const name = known.get(variable);
    // Images and installation scripts use ETCD_VERSION for their own purposes.
    if (name === undefined || name === 'version') {
      unknown.push(variable);
      continue;
    }
    const flag = commandLine.find((one) => one.name === name);
    if (flag !== undefined) {
      throw new UserError(`${variable} is shadowed by the flag ${flag.where}: unset the variable or remove the flag`);
    }
    given.push(checked({ name, text, where: variable }, 1));
  }
  const fields = { variables: unknown.sort().join(',') };
  return { given, warnings: unknown.length === 0 ? [] : [{ event: 'etcd_variables_unrecognized', fields }] };
}
