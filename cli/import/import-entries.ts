/** Checks and writes the entries of an import. It looks up each key, so its cost does not depend on the other keys. */
import { jsonField } from '../../client/bytes.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { failOnClosedOutput } from '../key-sync/closed-output.ts';
import type { Connection } from '../key-sync/connect-runner.ts';
import { printChange } from '../key-sync/print-change.ts';
import { changedSince } from '../key-sync/run-step.ts';
import { stepsOf, type Write } from '../key-sync/steps.ts';
import { newestRevision } from '../key-sync/sync-keys.ts';
import type { SyncOptions } from '../key-sync/sync-options.ts';
import { ChangedKeys, describeUndo } from '../key-sync/undo.ts';
import { type Progress, printOutcome, printWarning } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { batchesOf, EntryFailure, readExisting } from './batches.ts';
import type { Entry } from './entry.ts';
import { decideOutcome, isWrite, type Outcome, type Policy, type Prediction } from './outcome.ts';
import { Preflight } from './preflight.ts';
import { formatProblems } from './problems.ts';
import { forecastSpace } from './space-forecast.ts';
import type { Survey } from './survey.ts';

export type Import = {
  readonly connection: Connection;
  readonly name: string;
  /** Reads the entries that are not excluded, from the start. */
  readonly read: () => AsyncIterable<Entry>;
  readonly survey: Survey;
  readonly options: SyncOptions & Policy;
  readonly undoFlags: readonly string[];
  readonly progress: Progress;
};

type Report = (result: Pick<Prediction, 'entry' | 'outcome' | 'existing'>) => void;

export async function importEntries(job: Import): Promise<void> {
  const { options, progress, survey } = job;
  const counts: Record<Outcome, number> = { created: 0, overwritten: 0, unchanged: 0, kept: 0, skipped: 0 };
  let doneCount = 0;
  const report: Report = ({ entry: { key, value }, outcome, existing }) => {
    counts[outcome]++;
    if (outcome === 'kept' || ((options.dryRun || options.diff) && outcome !== 'unchanged')) {
      progress.clear();
      const values =
        outcome === 'skipped' ? { oldValue: null, newValue: null } : { oldValue: existing, newValue: value };
      printChange({ label: outcome, key, fields: { outcome, ...jsonField('key', key) }, ...values }, options);
    }
    progress.show(`${options.dryRun ? 'compared' : 'imported'} ${++doneCount} of ${survey.total} keys`);
  };
  await checked(job, (preflight) =>
    options.dryRun ? preview(job, preflight, report) : failOnClosedOutput(() => write(job, preflight, report)),
  );
  progress.clear();
  printOutcome(options, { ...counts, dry_run: options.dryRun === true }, summaryOf(counts, options));
  if (counts.kept > 0) process.exitCode = 1;
}

/** Checks the permissions and sizes of the entries, and writes nothing. */
export function checkEntries(job: Import): Promise<void> {
  return checked(job, async (preflight) => void (await listWrites(job, preflight)));
}

/** Reports the failures of the preflight, and the entry at which `run` stopped. */
async function checked(
  { connection, options, progress }: Import,
  run: (preflight: Preflight) => Promise<void>,
): Promise<void> {
  const preflight = new Preflight(connection.client, options, printWarning);
  let stop: EntryFailure | null = null;
  try {
    await run(preflight);
  } catch (error) {
    if (!(error instanceof EntryFailure)) throw error;
    stop = error;
  }
  const [first, ...others] = preflight.failures.concat(stop ?? []);
  if (first === undefined) return;
  const where = `at ${locate(first)}`;
  progress.done(
    options.dryRun
      ? `the import would stop ${where}`
      : `stopped ${where} after writing ${connection.runner.appliedCount} keys`,
  );
  throw others.length === 0 ? first.cause : combineFailures([first, ...others]);
}

async function preview({ connection, read, survey }: Import, preflight: Preflight, report: Report): Promise<void> {
  const countWrite = await forecastSpace(connection.client, printWarning);
  let stop: EntryFailure | null = null;
  for await (const batch of preflight.predict(read(), survey)) {
    for (const prediction of batch) {
      if (isWrite(prediction.outcome)) stop ??= countWrite(prediction);
      report(prediction);
    }
  }
  if (stop !== null) throw stop;
}

async function write(job: Import, preflight: Preflight, report: Report): Promise<void> {
  const { connection, name, read, undoFlags, progress } = job;
  const { keys, first, stepCount } = await listWrites(job, preflight);
  if (preflight.failures.length > 0) return;
  const revision =
    first === null ? 0 : await newestRevision(connection.client, { key: first, isPrefix: false, excluded: [] });
  if (stepCount > 1) progress.done(`importing ${name} in about ${stepCount} transactions`);
  if (first !== null) progress.done(describeUndo(keys, revision, undoFlags));
  for await (const batch of batchesOf(read())) await writeBatch(job, batch, revision, report);
}

type Writes = { readonly keys: ChangedKeys; readonly first: Buffer | null; readonly stepCount: number };

async function listWrites({ read, survey, progress }: Import, preflight: Preflight): Promise<Writes> {
  const keys = new ChangedKeys();
  let first: Buffer | null = null;
  let [checkedCount, stepCount] = [0, 0];
  for await (const batch of preflight.predict(read(), survey)) {
    const writes = batch.filter(({ outcome }) => isWrite(outcome)).map(({ entry }) => writeOf(entry, 0));
    for (const { key } of writes) keys.add(key);
    first ??= writes[0]?.key ?? null;
    for await (const _ of stepsOf(writes, null)) stepCount++;
    checkedCount += batch.length;
    progress.show(`checked ${checkedCount} of ${survey.total} keys`);
  }
  return { keys, first, stepCount };
}

function writeOf(entry: Entry, modRevision: number): Entry & Write {
  return { ...entry, modRevision, wanted: { valueBytes: entry.value, lease: null } };
}

/**
 * Reads the keys again, because they may have changed since the preflight.
 * @param undoRevision a later write is not overwritten, because the undo would not restore it
 */
async function writeBatch(
  { connection, survey, options }: Import,
  batch: readonly Entry[],
  undoRevision: number,
  report: Report,
): Promise<void> {
  const { client, runner } = connection;
  const changes = [];
  for (const [index, present] of (await readExisting(client, batch)).entries()) {
    const entry = batch[index]!;
    const existing = present?.valueBytes ?? null;
    const outcome = decideOutcome(entry, existing, options);
    // The import itself may have written a key that the input repeats.
    if (outcome === 'overwritten' && present!.modRevision > undoRevision && !survey.mayRepeat(entry.key))
      throw new EntryFailure(entry, changedSince([entry]));
    report({ entry, outcome, existing });
    if (isWrite(outcome)) changes.push(writeOf(entry, present?.modRevision ?? 0));
  }
  const appliedBefore = runner.appliedCount;
  try {
    for await (const step of stepsOf(changes, null)) await runner.apply(step);
  } catch (error) {
    throw new EntryFailure(changes[runner.appliedCount - appliedBefore]!, error);
  }
}

function locate({ entry }: EntryFailure): string {
  return `key '${printable(entry.key)}' (${entry.position})`;
}

function combineFailures(failures: readonly EntryFailure[]): UserError {
  return new UserError(formatProblems(failures.map((one) => `${locate(one)}: ${(one.cause as Error).message}`)));
}

function summaryOf(
  { created, overwritten, unchanged, kept, skipped }: Record<Outcome, number>,
  options: SyncOptions,
): string {
  return [
    `${options.dryRun ? 'dry run: ' : ''}${created} created, ${overwritten} overwritten, ${unchanged} unchanged`,
    ...(kept === 0 ? [] : [`${kept} kept with a different value (use --overwrite to replace them)`]),
    ...(skipped === 0 ? [] : [`${skipped} skipped for having a lease (use --include-leased to make them permanent)`]),
  ].join(', ');
}
