/** The options that `quorate rewind` and `quorate import` share. */
import type { Command } from 'commander';
import type { ConnectionOptions } from '../connection.ts';
import { addExclusion } from './scope.ts';

export type SyncOptions = ConnectionOptions & {
  exclude?: readonly string[];
  diff?: true;
  yes?: true;
  dryRun?: true;
};

export function addSyncOptions(command: Command): Command {
  return command
    .option('--exclude <KEY>', 'leave this key, and all keys that start with it, unchanged; repeatable', addExclusion)
    .option('--diff', 'show the old and the new value of each change')
    .option('--yes', 'skip the confirmation prompt');
}

/** Not `--timeout` and `--json`, which do not decide where the undo acts. */
const CONNECTION_FLAGS = ['connection', 'endpoints', 'user', 'password-file', 'token-file', 'ca', 'cert', 'key'];

/** The exclusions, and the typed flags that select the cluster and the user, without a password. */
export function undoFlagsOf(command: Command): readonly string[] {
  const { exclude = [], user, endpoints } = command.opts<SyncOptions>();
  const connection = command.options
    .filter((option) => CONNECTION_FLAGS.includes(option.name()))
    .filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
    .map((option) => {
      const name = option.name();
      if (name === 'user') return `--user=${user!.name}`;
      return `--${name}=${name === 'endpoints' ? endpoints.join(',') : (command.getOptionValue(option.attributeName()) as string)}`;
    });
  return [...exclude.map((key) => `--exclude=${key}`), ...connection];
}
