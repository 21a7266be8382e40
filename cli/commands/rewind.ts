/** `quorate rewind` */
import type { Command } from 'commander';
import type { Client } from '../../client/client.ts';
import { CompactedError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { addBackupSourceOptions, type TimelineOptions } from '../backup/options.ts';
import { addConnectionOptions } from '../connection.ts';
import { mergeStates, type Pair, type Wanted } from '../key-sync/changes.ts';
import { connectRunner } from '../key-sync/connect-runner.ts';
import { findIdleExclusion, rangeOf, type Scope } from '../key-sync/scope.ts';
import { type Source, type Sync, syncKeys } from '../key-sync/sync-keys.ts';
import { addSyncOptions, type SyncOptions, undoFlagsOf } from '../key-sync/sync-options.ts';
import { type Moment, parseTarget } from '../moment.ts';
import { revisionOf } from '../rewind/revision-of.ts';
import { printWarning } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';

type Options = SyncOptions & Partial<TimelineOptions> & { prefix?: true; to: Moment | 'latest'; onlyDeleted?: true };

export function define(command: Command): void {
  command
    .argument('[KEY]', 'the key, or the prefix if --prefix is set (default: all keys)')
    .option('--prefix', 'rewind all keys that start with KEY')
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
  skipped  the key belongs to a lock or an election, and is left unchanged

Watchers see the changes as ordinary writes. The changes are split into several transactions if they are too large for
one, or if a quota requires it. A transaction fails if one of its keys changed after the preview. Before the first write,
the command prints its own undo. After an interruption, repeat the command with the revision that it printed.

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
    .action((key: string | undefined, options: Options) => rewind(key, options, undoFlagsOf(command)));
}

async function rewind(key: string | undefined, options: Options, undoFlags: readonly string[]): Promise<void> {
  const scope = scopeOf(key, options);
  const { from, to } = options;
  const connect = async (): Promise<Sync> => ({ connection: await connectRunner(options), scope, options, undoFlags });
  if (from !== undefined) return rewindFromBackups(await connect(), { ...options, from });
  const { clusterId, timeline, encryptionKeyFile, s3Endpoint } = options;
  if (to === 'latest' || (clusterId ?? timeline ?? encryptionKeyFile ?? s3Endpoint) !== undefined)
    throw new UserError('--to latest and the options for backups require --from DESTINATION', 2);
  return rewindFromHistory(await connect(), to, options);
}

function scopeOf(key: string | undefined, { prefix, exclude = [] }: Options): Scope {
  if (key === '') throw new UserError('the key is empty: to rewind all keys, omit it and use --prefix', 2);
  if (key === undefined && prefix === undefined) throw new UserError('specify a key, or use --prefix for all keys', 2);
  return { key: Buffer.from(key ?? ''), isPrefix: prefix === true, excluded: exclude };
}

async function rewindFromHistory(sync: Sync, to: Moment, options: Options): Promise<void> {
  const { client } = sync.connection;
  try {
    const revision = typeof to === 'number' ? to : await revisionOf(client, to, sync.scope);
    const read = () => client.range({ ...rangeOf(sync.scope), revision });
    await syncKeys(sourceOf(client, sync.scope, { revision, target: `revision ${revision}`, read }, options), sync);
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error;
    throw new UserError(`${error.message}; to read an older state from backups, add --from DESTINATION`, 1, error.code);
  }
}

async function rewindFromBackups(sync: Sync, options: Options & TimelineOptions): Promise<void> {
  const { client } = sync.connection;
  const { withBackupState } = await import('../rewind/backup-state.ts');
  await withBackupState(client, sync.scope, options, ({ revision, flags, read }) => {
    const target = `revision ${revision} of the backups (${flags})`;
    return syncKeys(sourceOf(client, sync.scope, { revision, target, read }, options), sync);
  });
}

type PastState = { readonly revision: number; readonly target: string; readonly read: () => AsyncIterable<Wanted> };

function sourceOf(client: Client, scope: Scope, { revision, target, read }: PastState, options: Options): Source {
  const idle = findIdleExclusion(scope);
  if (idle !== undefined) printWarning(`--exclude ${printable(idle)} matches none of the selected keys`);
  return {
    target: `rewind to ${target}`,
    async *pairsAt(shownRevision): AsyncGenerator<Pair> {
      for await (const pair of mergeStates(read(), client.range({ ...rangeOf(scope), revision: shownRevision })))
        if (!options.onlyDeleted || pair.present === null) yield pair;
    },
    deletesLeasedKeys: true,
    verbs: { Create: 'restore', Update: 'revert' },
    // These mistakes could make the user conclude that the data is lost.
    hints: [
      ...(scope.isPrefix ? [] : ['use --prefix to include all keys that start with this key']),
      ...(revision === 1 ? [] : [`use --to ${revision - 1} to undo revision ${revision} itself`]),
    ],
  };
}
