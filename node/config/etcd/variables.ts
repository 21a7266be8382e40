/** Reads etcd's flags from `ETCD_*` environment variables. */

import type { Environment } from '../../process/configuration.ts';
import { UserError } from '../../text/user-error.ts';
import { spellings } from './flag-table.ts';
import { checked, type Given, type Source } from './given-flags.ts';

function etcdVariableOf(spelling: string): string {
  return `ETCD_${spelling.toUpperCase().replaceAll('-', '_')}`;
}

/**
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
