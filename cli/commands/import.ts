/** `quorate import` */
import { type Command, Option } from 'commander';
import { jsonField } from '../../client/bytes.ts';
import type { Client } from '../../client/client.ts';
import { UserError } from '../../node/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { batchesOf, EntryFailure, readExisting } from '../import/batches.ts';
import type { Entry, Warn } from '../import/entry.ts';
import { FORMATS, type Format, openEntries } from '../import/formats.ts';
import { decideOutcome, isWrite, type Outcome, type Policy } from '../import/outcome.ts';
import { Preflight } from '../import/preflight.ts';
import { formatProblems } from '../import/problems.ts';
import { type Renaming, renameEntries } from '../import/renaming.ts';
import { chunksOf, openSource } from '../import/source.ts';
import { forecastSpace } from '../import/space-forecast.ts';
import { surveyEntries } from '../import/survey.ts';
import { connectRunner } from '../rewind/connect-runner.ts';
import type { StepRunner } from '../rewind/step-runner.ts';
import { stepsOf } from '../rewind/steps.ts';
import { Progress, printOutcome, printWarning } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';

type Options = ConnectionOptions & Renaming & Policy & { dryRun?: true; format?: Format };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('<FILE>', 'the file to import; - for standard input')
      .addOption(
        new Option(
          '--format <FORMAT>',
          'read the file as settings in this format, instead of detecting the format',
        ).choices(FORMATS),
      )
      .option('--dry-run', 'run the checks and list what would change, but change no key')
      .option('--overwrite', 'replace keys that exist with a different value')
      .option('--to-prefix <PREFIX>', 'import the keys under this prefix, in place of --from-prefix')
      .option('--from-prefix <PREFIX>', 'the prefix that --to-prefix replaces (default: that of the export, or none)')
      .option('--include-leased', 'also import keys that had a lease, as permanent keys (default: skip them)')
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
different value is kept and listed, and the exit code is 1.

Examples:
  quorate import settings.yaml --to-prefix config/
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
  const { handle, isPipe } = await openSource(file);
  await using source = handle;
  const name = file === '-' ? 'standard input' : file;
  const read = await openEntries(() => chunksOf(source), { name, isPipe }, options.format);
  const progress = new Progress();
  try {
    await importEntries((warn) => renameEntries(read(warn), name, options, warn), options, progress);
  } finally {
    progress.clear();
  }
}

async function importEntries(
  read: (warn?: Warn) => AsyncIterable<Entry>,
  options: Options,
  progress: Progress,
): Promise<void> {
  const survey = await surveyEntries(read, progress);
  const { client, runner } = await connectRunner(options);
  const counts: Record<Outcome, number> = { created: 0, overwritten: 0, unchanged: 0, kept: 0, skipped: 0 };
  let doneCount = 0;
  const report = ({ key }: Entry, outcome: Outcome): void => {
    counts[outcome]++;
    if (outcome === 'kept' || (options.dryRun && outcome !== 'unchanged')) {
      progress.clear();
      printOutcome(options, { outcome, ...jsonField('key', key) }, [outcome, key]);
    }
    progress.show(`${options.dryRun ? 'compared' : 'imported'} ${++doneCount} of ${survey.total} keys`);
  };
  const preflight = new Preflight(client, options, printWarning);
  let stop: EntryFailure | null = null;
  try {
    const predictions = preflight.predict(read(), survey);
    if (options.dryRun) {
      const countWrite = await forecastSpace(client, printWarning);
      for await (const prediction of predictions) {
        if (isWrite(prediction.outcome)) stop ??= countWrite(prediction);
        report(prediction.entry, prediction.outcome);
      }
    } else {
      let checkedCount = 0;
      for await (const _ of predictions) progress.show(`checked ${++checkedCount} of ${survey.total} keys`);
      if (preflight.failures.length === 0)
        for await (const batch of batchesOf(read())) await writeBatch(client, runner, batch, options, report);
    }
  } catch (error) {
    if (!(error instanceof EntryFailure)) throw error;
    stop = error;
  }
  const [first, ...others] = preflight.failures.concat(stop ?? []);
  if (first !== undefined) {
    const where = `at ${locate(first)}`;
    progress.done(
      options.dryRun ? `the import would stop ${where}` : `stopped ${where} after writing ${runner.appliedCount} keys`,
    );
    throw others.length === 0 ? first.cause : combineFailures([first, ...others]);
  }
  progress.clear();
  printOutcome(options, { ...counts, dry_run: options.dryRun === true }, summaryOf(counts, options));
  if (counts.kept > 0) process.exitCode = 1;
}

function locate({ entry }: EntryFailure): string {
  return `key '${printable(entry.key)}' (${entry.position})`;
}

function combineFailures(failures: readonly EntryFailure[]): UserError {
  return new UserError(formatProblems(failures.map((one) => `${locate(one)}: ${(one.cause as Error).message}`)));
}

/** Reads the keys again, because they may have changed since the preflight. */
async function writeBatch(
  client: Client,
  runner: StepRunner,
  batch: readonly Entry[],
  policy: Policy,
  report: (entry: Entry, outcome: Outcome) => void,
): Promise<void> {
  const changes = [];
  for (const [index, existing] of (await readExisting(client, batch)).entries()) {
    const entry = batch[index]!;
    const outcome = decideOutcome(entry, existing?.valueBytes ?? null, policy);
    report(entry, outcome);
    const past = { valueBytes: entry.value, lease: null };
    if (isWrite(outcome)) changes.push({ ...entry, modRevision: existing?.modRevision ?? 0, past });
  }
  const appliedBefore = runner.appliedCount;
  try {
    for await (const step of stepsOf(changes, null)) await runner.apply(step);
  } catch (error) {
    throw new EntryFailure(changes[runner.appliedCount - appliedBefore]!, error);
  }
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
