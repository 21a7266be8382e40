/** `quorate import` */
import { type Command, Option } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import { parseKey } from '../arguments/keys.ts';
import { addConnectionOptions } from '../connection.ts';
import { EntryFailure } from '../import/batches.ts';
import type { Entry, Warn } from '../import/entry.ts';
import { openEntries } from '../import/formats.ts';
import { checkEntries, importEntries } from '../import/import-entries.ts';
import type { Policy } from '../import/outcome.ts';
import { fileSource, planPrune } from '../import/prune.ts';
import { addReadingOptions, type ReadingFlags, readOptionsOf } from '../import/reading-options.ts';
import { type Renaming, renameEntries } from '../import/renaming.ts';
import { openSource, unchangedChunks } from '../import/source.ts';
import { assertSplitsNoValue } from '../import/split-values.ts';
import { surveyEntries } from '../import/survey.ts';
import { connectRunner } from '../key-sync/connect-runner.ts';
import { assertExclusionsApply, isExcluded } from '../key-sync/scope.ts';
import { syncKeys } from '../key-sync/sync-keys.ts';
import { addSyncOptions, type SyncOptions } from '../key-sync/sync-options.ts';
import { Progress, printOutcome } from '../terminal/output.ts';

type Options = SyncOptions & Renaming & ReadingFlags & Policy & { prune?: true; check?: true };

export function define(command: Command): void {
  addReadingOptions(command)
    .argument('<FILE>', 'the file to import; - for standard input')
    .addOption(
      new Option('--check', 'only read and validate the file, without a cluster').conflicts(['dryRun', 'exitCode']),
    )
    .option('--overwrite', 'replace keys that exist with a different value or a lease, and make them permanent')
    .addOption(
      new Option(
        '--prune',
        'also delete the keys under the target prefix that the file lacks; implies --overwrite',
      ).implies({ overwrite: true }),
    )
    .option('--to-prefix <PREFIX>', 'import the keys under this prefix, in place of --from-prefix')
    .option(
      '--from-prefix <PREFIX>',
      'the prefix that --to-prefix replaces (default: that of the export, or none)',
      parseKey,
    )
    .option('--include-leased', 'also import keys that had a lease, as permanent keys (default: skip them)');
  addConnectionOptions(addSyncOptions(command), '30s', () => command.opts<Options>().check === true)
    .addHelpText(
      'after',
      `
Reads these formats:
  - a JSON or YAML object; nested names are joined with /, a list becomes one JSON value, and null an empty value
  - a .env file, or a Java .properties file
  - lines such as {"key":"config/color","value":"green"}
  - the output of quorate export, quorate get --json, etcdctl get -w json or consul kv export

The whole file, the size of its values and your permissions are checked before the first write. The keys are written in
several transactions; after an interruption, run the same command again. Without --overwrite, a key that exists with a
different value or a lease is kept and listed, and the exit code is 1. The command ends by printing its own undo.

--schema runs a module's code. With a module, a name is an error if the schema never reads it and its output lacks it.

With --prune, the prefix becomes equal to the file. The prefix is --to-prefix, or that of an export. The command lists each
key as create, overwrite or delete, and asks for confirmation. It never deletes a key that has a lease, and lists it as skipped.
--yes does not apply a file that would delete keys and keep none.

Examples:
  quorate import settings.yaml --to-prefix config/
  quorate import config.jsonl --dry-run
  quorate import config.jsonl --to-prefix staging/ --overwrite
  quorate import settings.yaml --to-prefix config/ --prune --diff
  quorate import settings.yaml --to-prefix shop/settings --depth 0 --schema schema.ts --check
  quorate import settings.yaml --to-prefix shop/settings --depth 0 --schema schema.ts --overwrite
  consul kv export app/ | quorate import -`,
    )
    .action(importKeys);
}

async function importKeys(file: string, options: Options): Promise<void> {
  if (options.fromPrefix !== undefined && options.toPrefix === undefined)
    throw new UserError('--from-prefix requires --to-prefix', 2);
  if (file === '-' && (options.passwordFile === '-' || options.tokenFile === '-'))
    throw new UserError('standard input cannot hold both the keys and the credentials: pass one of them as a file', 2);
  const reading = await readOptionsOf(options);
  const { handle, isPipe } = await openSource(file);
  await using source = handle;
  const name = file === '-' ? 'standard input' : file;
  const readEntries = await openEntries(await unchangedChunks(source, name), { name, isPipe }, reading);
  const readAll = (warn?: Warn) => renameEntries(readEntries(warn), name, options, warn);
  if (options.depth !== undefined) await assertSplitsNoValue(options.exclude ?? [], readAll());
  const read = async function* (): AsyncGenerator<Entry> {
    for await (const entry of readAll()) if (!isExcluded(options.exclude ?? [], entry.key)) yield entry;
  };
  const progress = new Progress();
  try {
    const survey = await surveyEntries(readAll, progress);
    const toPrefix = Buffer.from(options.toPrefix ?? '');
    const selected = survey.exportPrefixes.map((prefix) => ({ key: prefix ?? toPrefix, isPrefix: true }));
    assertExclusionsApply(options.exclude ?? [], selected);
    const input = { name, read: readAll, survey };
    const plan = options.prune ? await planPrune(input, options) : null;
    if (options.check) {
      const keys = survey.total;
      return printOutcome(options, { valid: true, keys }, `${name} is valid: ${keys} ${keys === 1 ? 'key' : 'keys'}`);
    }
    const connection = await connectRunner(options);
    const job = { connection, name, read, survey, options, progress };
    if (plan === null) return await importEntries(job);
    await checkEntries(job);
    progress.clear();
    await syncKeys(await fileSource(connection.client, input, plan, options), {
      connection,
      scope: plan.scope,
      options,
    });
  } catch (error) {
    throw error instanceof EntryFailure ? error.cause : error;
  } finally {
    progress.clear();
  }
}
