/** `quorate rewind` */
import type { Command } from 'commander';
import { CompactedError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { SelectionFlags } from '../arguments/keys.ts';
import { addBackupSourceOptions, type TimelineOptions } from '../backup/options.ts';
import { addConnectionOptions } from '../connection.ts';
import { connectRunner } from '../key-sync/connect-runner.ts';
import { rangeOf, readRevision, selectScope } from '../key-sync/scope.ts';
import { type Sync, syncKeys } from '../key-sync/sync-keys.ts';
import { addSyncOptions, type SyncOptions } from '../key-sync/sync-options.ts';
import { type Moment, parseTarget } from '../moment.ts';
import { markEffects, type Rewind, rewindSource } from '../rewind/past-state.ts';
import { revisionOf } from '../rewind/revision-of.ts';

type Options = SyncOptions & SelectionFlags & Partial<TimelineOptions> & { to: Moment | 'latest'; onlyDeleted?: true };

export function define(command: Command): void {
  command
    .argument('[KEY]', 'the key, or the prefix if --prefix is set')
    .option('--prefix', 'rewind all keys that start with KEY')
    .option('--all', 'rewind all keys')
    .requiredOption(
      '--to <REVISION|TIME>',
      'revision or time to return to: 14:05 (today), 2026-12-18T14:05:00Z, or 10m (ago); with --from, also latest',
      parseTarget,
    )
    .option('--only-deleted', 'only recreate deleted keys, and leave all existing keys unchanged');
  addSyncOptions(command);
  addBackupSourceOptions(command);
  addConnectionOptions(command)
    .addHelpText(
      'after',
      `
Lists the differences between that state and the present, one key per line, and asks for confirmation:

  restore  the key was deleted and will be recreated
  revert   the key was modified and will get its old value
  delete   the key did not exist then and will be deleted
  expired  the key's lease has ended, so the key is left unchanged
  skipped  the key is left unchanged: it belongs to a lock or an election, or it is new, has a lease and was not named

Watchers see the changes as ordinary writes. The changes are split into several transactions if they are too large for
one, or if a quota requires it. A transaction fails if one of its keys changed after the preview. The command ends by
printing its own undo. After an interruption, repeat the command with the target revision that it printed.
To undo one write and keep the later ones, use quorate revert.

The history reaches back to the last compaction. For an older state, use --from, which unpacks the whole backup in TMPDIR.
A write that was acknowledged before a time is never undone. If a change is too close to the time to tell, the command
lists the candidate revisions instead.

Examples:
  quorate blame orders/ --prefix   find the revision of the mistake
  quorate rewind orders/ --prefix --to 412
  quorate rewind orders/ --prefix --to 10m --diff
  quorate rewind orders/ --prefix --to 412 --only-deleted
  quorate rewind greeting --to 2026-12-18T14:05:00Z --from s3://backups/quorate`,
    )
    .action(rewind);
}

async function rewind(key: string | undefined, options: Options): Promise<void> {
  const scope = selectScope(key, options);
  const { from, to } = options;
  const connect = async (): Promise<Sync> => ({ connection: await connectRunner(options), scope, options });
  if (from !== undefined) return rewindFromBackups(await connect(), { ...options, from });
  const { clusterId, timeline, encryptionKeyFile, s3Endpoint } = options;
  if (to === 'latest' || (clusterId ?? timeline ?? encryptionKeyFile ?? s3Endpoint) !== undefined)
    throw new UserError('--to latest and the options for backups require --from DESTINATION', 2);
  return rewindFromHistory(await connect(), to, options);
}

async function rewindFromHistory(sync: Sync, to: Moment, options: Options): Promise<void> {
  const { client } = sync.connection;
  try {
    const job = await begin(sync, options);
    const revision =
      typeof to === 'number' ? to : await revisionOf(client, to, sync.scope, (changes) => markEffects(job, changes));
    const read = () => client.range({ ...rangeOf(sync.scope), revision });
    await syncKeys(rewindSource(job, { revision, target: `revision ${revision}`, read }), sync);
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error;
    throw new UserError(`${error.message}; to read an older state from backups, add --from DESTINATION`, 1, error.code);
  }
}

async function rewindFromBackups(sync: Sync, options: Options & TimelineOptions): Promise<void> {
  const { client } = sync.connection;
  const { withBackupState } = await import('../rewind/backup-state.ts');
  await withBackupState(client, sync.scope, options, async ({ revision, flags, read }) => {
    const target = `revision ${revision} of the backups (${flags})`;
    await syncKeys(rewindSource(await begin(sync, options), { revision, target, read }), sync);
  });
}

async function begin({ connection: { client }, scope }: Sync, { onlyDeleted }: Options): Promise<Rewind> {
  return { client, scope, onlyDeleted: onlyDeleted === true, presentRevision: await readRevision(client, scope) };
}
