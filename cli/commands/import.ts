/** `quorate import` */
import type { Command } from 'commander';
import { jsonField } from '../../client/bytes.ts';
import { QuorateError } from '../../client/errors.ts';
import type { KeyValue } from '../../client/key-value.ts';
import { UserError } from '../../node/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { batchesOf, existingOf } from '../import/batches.ts';
import { type Entry, entriesOf, type Renaming } from '../import/entries.ts';
import { recordsOf } from '../import/records.ts';
import { chunksOf, openSource } from '../import/source.ts';
import { connectRunner } from '../rewind/connect-runner.ts';
import { stepsOf } from '../rewind/steps.ts';
import { Progress, printOutcome } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';

type Options = ConnectionOptions & Renaming & { dryRun?: true; overwrite?: true; includeLeased?: true };

/** What the import does with a key. `kept`: the key exists with a different value. */
type Outcome = 'created' | 'overwritten' | 'unchanged' | 'kept' | 'skipped';

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('<FILE>', 'the file to import; - for standard input')
      .option('--dry-run', 'list what would change, and write nothing')
      .option('--overwrite', 'replace keys that exist with a different value')
      .option('--to-prefix <PREFIX>', 'import the keys under this prefix, in place of --from-prefix')
      .option('--from-prefix <PREFIX>', 'the prefix that --to-prefix replaces (default: that of the export, or none)')
      .option('--include-leased', 'also import keys that had a lease, as permanent keys (default: skip them)')
      .addHelpText(
        'after',
        `
Reads the output of quorate export, quorate get --json, etcdctl get -w json or consul kv export. The whole file is
validated before the first write. The keys are written in several transactions; after an interruption, run the same
command again. Without --overwrite, a key that exists with a different value is kept and listed, and the exit code is 1.

Examples:
  quorate import config.jsonl --dry-run
  quorate import config.jsonl --to-prefix staging/ --overwrite
  consul kv export app/ | quorate import -`,
      )
      .action(importKeys),
    '30s',
  );
}

async function importKeys(file: string, options: Options): Promise<void> {
  if (options.fromPrefix !== undefined && options.toPrefix === undefined)
    throw new UserError('--from-prefix requires --to-prefix', 2);
  if (file === '-' && (options.passwordFile === '-' || options.tokenFile === '-'))
    throw new UserError('standard input cannot hold both the keys and the credentials: pass one of them as a file', 2);
  await using source = await openSource(file);
  const name = file === '-' ? 'standard input' : file;
  const entries = () => entriesOf(recordsOf(chunksOf(source), name), name, options);
  const progress = new Progress();
  const total = await survey(entries(), progress);
  const { client, runner } = await connectRunner(options);
  const counts: Record<Outcome, number> = { created: 0, overwritten: 0, unchanged: 0, kept: 0, skipped: 0 };
  let doneCount = 0;
  for await (const batch of batchesOf(entries())) {
    const changes = [];
    const appliedBefore = runner.appliedCount;
    try {
      for (const [index, existing] of (await existingOf(client, batch)).entries()) {
        const entry = batch[index]!;
        const outcome = outcomeOf(entry, existing, options);
        counts[outcome]++;
        if (outcome === 'kept' || (options.dryRun && outcome !== 'unchanged')) {
          progress.clear();
          printOutcome(options, { outcome, ...jsonField('key', entry.key) }, [outcome, entry.key]);
        }
        if (outcome !== 'created' && outcome !== 'overwritten') continue;
        changes.push({
          ...entry,
          modRevision: existing?.modRevision ?? 0,
          past: { valueBytes: entry.value, lease: null },
        });
      }
      if (!options.dryRun) for await (const step of stepsOf(changes, null)) await runner.apply(step);
    } catch (error) {
      const { key, position } = changes[runner.appliedCount - appliedBefore] ?? batch[0]!;
      if (error instanceof QuorateError || error instanceof UserError)
        progress.done(`stopped at key '${printable(key)}' (${position}) after writing ${runner.appliedCount} keys`);
      throw error;
    }
    doneCount += batch.length;
    progress.show(`${options.dryRun ? 'compared' : 'imported'} ${doneCount} of ${total} keys`);
  }
  progress.clear();
  printOutcome(options, { ...counts, dry_run: options.dryRun === true }, summaryOf(counts, options));
  if (counts.kept > 0) process.exitCode = 1;
}

/** Validates the whole input, and returns the number of keys. */
async function survey(entries: AsyncIterable<Entry>, progress: Progress): Promise<number> {
  let [total, flaggedCount, emptyCount] = [0, 0, 0];
  try {
    for await (const { value, hasFlags } of entries) {
      if (hasFlags) flaggedCount++;
      if (value.length === 0) emptyCount++;
      progress.show(`validated ${++total} keys`);
    }
  } finally {
    progress.clear();
  }
  if (flaggedCount > 0) progress.done(`warning: Consul's flags are not imported (keys with flags: ${flaggedCount})`);
  if (total > 0 && emptyCount === total)
    progress.done('warning: all values are empty, as in the output of --keys-only');
  return total;
}

function outcomeOf(entry: Entry, existing: KeyValue | null, { overwrite, includeLeased }: Options): Outcome {
  // Without its lease, the key of a lock or a session would never expire.
  if (entry.isLeased && !includeLeased) return 'skipped';
  if (existing === null) return 'created';
  if (entry.value.equals(existing.valueBytes)) return 'unchanged';
  return overwrite ? 'overwritten' : 'kept';
}

function summaryOf(
  { created, overwritten, unchanged, kept, skipped }: Record<Outcome, number>,
  options: Options,
): string {
  return [
    `${options.dryRun ? 'dry run: ' : ''}${created} created, ${overwritten} overwritten, ${unchanged} unchanged`,
    ...(kept === 0 ? [] : [`${kept} kept with a different value (use --overwrite to replace them)`]),
    ...(skipped === 0 ? [] : [`${skipped} skipped for having a lease (use --include-leased to make them permanent)`]),
  ].join(', ');
}
