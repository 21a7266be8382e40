/** Combines etcd's command line, variables and configuration file, with etcd's precedence. */

import type { Environment } from '../../process/configuration.ts';
import { UserError } from '../../text/user-error.ts';
import { parseArguments } from './arguments.ts';
import { readConfigFile } from './config-file.ts';
import { etcdFlags } from './flag-table.ts';
import { Flags, type Given, type Source, type Warning } from './given-flags.ts';
import { readVariables } from './variables.ts';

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
