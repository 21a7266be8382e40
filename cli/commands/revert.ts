/** `quorate revert` */
import type { Command } from 'commander';
import { CompactedError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { SelectionFlags } from '../arguments/keys.ts';
import { addConnectionOptions } from '../connection.ts';
import { connectRunner } from '../key-sync/connect-runner.ts';
import { parseRevisions, type Revisions } from '../key-sync/revisions.ts';
import { selectScope } from '../key-sync/scope.ts';
import { addSyncOptions, type SyncOptions } from '../key-sync/sync-options.ts';
import { revertKeys } from '../revert/revert-keys.ts';

export function define(command: Command): void {
  command
    .argument('<REVISIONS>', 'the revisions to undo: 412, 412-420 or 412,420-431', parseRevisions)
    .argument('[KEY]', 'the key, or the prefix if --prefix is set')
    .option('--prefix', 'undo their changes to all keys that start with KEY')
    .option('--all', 'undo their changes to all keys');
  addConnectionOptions(addSyncOptions(command))
    .addHelpText(
      'after',
      `
Returns each key that those revisions changed to its state before them, and leaves all other keys alone. It lists the
changes as quorate rewind does, and asks for confirmation.

If another revision has changed such a key since, the command lists it as conflict, and changes nothing. A key that is
excluded, or already has its old state, is no conflict. After an interruption, repeat the command.

Examples:
  quorate blame config/ --prefix   find the revision of the mistake
  quorate revert 412 config/ --prefix --diff
  quorate revert 412,420-431 --all --exclude config/color`,
    )
    .action(revert);
}

async function revert(
  revisions: Revisions,
  key: string | undefined,
  options: SyncOptions & SelectionFlags,
): Promise<void> {
  const scope = selectScope(key, options);
  try {
    await revertKeys(revisions, { connection: await connectRunner(options), scope, options });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_SQLITE_ERROR')
      throw new UserError(`cannot keep the keys in a temporary file: ${(error as Error).message}; set TMPDIR`);
    if (!(error instanceof CompactedError)) throw error;
    const { first } = revisions[0]!;
    throw new UserError(
      `cannot revert revision ${first}, because the history before revision ${error.compactedRevision} is compacted: ` +
        `to restore the keys from backups, use quorate rewind --to ${Math.max(1, first - 1)} --from DESTINATION`,
      1,
      error.code,
    );
  }
}
