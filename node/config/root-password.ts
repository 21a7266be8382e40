/** The root password in the variables of Bitnami's etcd image. */

import { ConfigError, type Environment } from '../../platform/process/configuration.ts';
import { reasonOf } from '../../platform/text/file-error-reason.ts';

/** @throws ConfigError if the password's file is unreadable or empty */
export function readRootPassword(env: Environment, readFile: (file: string) => string): string | null {
  const file = env['ETCD_ROOT_PASSWORD_FILE'];
  if (!file) return env['ETCD_ROOT_PASSWORD'] || null;
  let password: string;
  try {
    password = readFile(file).replace(/[\r\n]+$/, '');
  } catch (error) {
    throw new ConfigError([`ETCD_ROOT_PASSWORD_FILE: cannot read ${file}: ${reasonOf(error)}`]);
  }
  if (password !== '') return password;
  throw new ConfigError([`ETCD_ROOT_PASSWORD_FILE: ${file} is empty: write the password to it, or unset the variable`]);
}
