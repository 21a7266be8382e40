/** The options that `quorate import`, `rewind` and `revert` share. */
import type { Command } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import type { ConnectionOptions } from '../connection.ts';
import { separateFailureFromDrift } from './exit-code.ts';
import { addExclusion } from './scope.ts';

export type SyncOptions = ConnectionOptions & {
  exclude?: readonly string[];
  diff?: true;
  yes?: true;
  dryRun?: true;
  exitCode?: true;
};

export function addSyncOptions(command: Command): Command {
  return command
    .option('--exclude <KEY>', 'leave this key, and all keys that start with it, unchanged; repeatable', addExclusion)
    .option('--diff', 'show the old and the new value of each change; for JSON, only the changed paths')
    .option('--dry-run', 'list what would change, but change no key')
    .option('--exit-code', 'with --dry-run, exit with 1 if a key would change, and with 3 after a failure')
    .option('--yes', 'skip the confirmation prompt')
    .hook('preAction', () => {
      const { dryRun, exitCode } = command.opts<SyncOptions>();
      if (exitCode && !dryRun) throw new UserError('--exit-code requires --dry-run', 2);
      if (exitCode) separateFailureFromDrift();
    });
}
