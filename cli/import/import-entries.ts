/** Checks and writes the entries of an import. It looks up each key, so its cost does not depend on the other keys. */
import { jsonField } from '../../client/bytes.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { failOnClosedOutput } from '../key-sync/closed-output.ts';
import type { Connection } from '../key-sync/connect-runner.ts';
import { reportDrift } from '../key-sync/exit-code.ts';
import { printChange, warnOfRemovedLease } from '../key-sync/print-change.ts';
import { changedSince } from '../key-sync/run-step.ts';
import { readRevision } from '../key-sync/scope.ts';
import { stepsOf, type Write } from '../key-sync/steps.ts';
import type { SyncOptions } from '../key-sync/sync-options.ts';
import { withUndo } from '../key-sync/with-undo.ts';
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
        outcome === 'skipped'
          ? { oldValue: null, newValue: null }
          : { oldValue: existing?.valueBytes ?? null, newValue: value };
      printChange({ label: outcome, key, fields: { outcome, ...jsonField('key', key) }, ...values }, options);
    }
    if (outcome === 'overwritten' && existing!.lease !== null) {
      progress.clear();
      warnOfRemovedLease(key);
    }
    progress.show(`${options.dryRun ? 'compared' : 'imported'} ${++doneCount} of ${survey.total} keys`);
  };
  const summarize = (): void => {
    progress.clear();
    printOutcome(options, { ...counts, dry_run: options.dryRun === true }, summaryOf(counts, options));
    if (counts.kept > 0 || (options.exitCode && counts.created + counts.overwritten > 0)) reportDrift();
  };
  await failOnClosedOutput(options, async () => {
    if (!options.dryRun) return write(job, report, summarize);
    await checked(job, (preflight) => preview(job, preflight, report));
    summarize();
  });
}

/** Checks the permissions and sizes of the entries, and writes nothing. */
export function checkEntries(job: Import): Promise<Writes> {
  return checked(job, (preflight) => listWrites(job, preflight));
}

/** Reports the failures of the preflight, and the entry at which `run` stopped. */
async function checked<T>(job: Import, run: (preflight: Preflight) => Promise<T>): Promise<T> {
  const preflight = new Preflight(job.connection.client, job.options, printWarning);
  const result = await run(preflight).catch((error: unknown) => {
    throw error instanceof EntryFailure ? reportStop(job, [...preflight.failures, error]) : error;
  });
  if (preflight.failures.length > 0) throw reportStop(job, preflight.failures);
  return result;
}

/** Prints where the import stopped, and returns the error to throw. */
function reportStop({ connection, options, progress }: Import, failures: readonly EntryFailure[]): unknown {
  const where = `at ${locate(failures[0]!)}`;
  progress.done(
    options.dryRun
      ? `the import would stop ${where}`
      : `stopped ${where} after writing ${connection.runner.appliedCount} keys`,
  );
  return failures.length === 1 ? failures[0]!.cause : combineFailures(failures);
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

async function write(job: Import, report: Report, summarize: () => void): Promise<void> {
  const { connection, name, read, progress } = job;
  const { first, stepCount } = await checkEntries(job);
  const revision =
    first === null ? 0 : await readRevision(connection.client, { key: first, isPrefix: false, excluded: [] });
  if (stepCount > 1) progress.done(`importing ${name} in about ${stepCount} transactions`);
  await withUndo(job, first === null ? null : revision, async () => {
    try {
      for await (const batch of batchesOf(read())) await writeBatch(job, batch, revision, report);
    } catch (error) {
      throw error instanceof EntryFailure ? reportStop(job, [error]) : error;
    }
    summarize();
  });
}

type Writes = { readonly first: Buffer | null; readonly stepCount: number };

async function listWrites({ read, survey, progress }: Import, preflight: Preflight): Promise<Writes> {
  let first: Buffer | null = null;
  let [checkedCount, stepCount] = [0, 0];
  for await (const batch of preflight.predict(read(), survey)) {
    const writes = batch.filter(({ outcome }) => isWrite(outcome)).map(({ entry }) => writeOf(entry, 0));
    first ??= writes[0]?.key ?? null;
    for await (const _ of stepsOf(writes, null)) stepCount++;
    checkedCount += batch.length;
    progress.show(`checked ${checkedCount} of ${survey.total} keys`);
  }
  return { first, stepCount };
}

function writeOf(entry: Entry, modRevision: number): Entry & Write {
  return { ...entry, modRevision, wanted: { valueBytes: entry.value, lease: null } };
}

/**
 * Reads the keys again, because they may have changed since the preflight.
 * @param startRevision a later write is not overwritten, because a rewind to this revision would not restore it
 */
async function writeBatch(
  { connection, survey, options }: Import,
  batch: readonly Entry[],
  startRevision: number,
  report: Report,
): Promise<void> {
  const { client, runner } = connection;
  const changes = [];
  for (const [index, existing] of (await readExisting(client, batch)).entries()) {
    const entry = batch[index]!;
    const outcome = decideOutcome(entry, existing, options);
    // The import itself may have written a key that the input repeats.
    if (outcome === 'overwritten' && existing!.modRevision > startRevision && !survey.mayRepeat(entry.key))
      throw new EntryFailure(entry, changedSince([entry]));
    report({ entry, outcome, existing });
    if (isWrite(outcome)) changes.push(writeOf(entry, existing?.modRevision ?? 0));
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
  options: SyncOptions & Policy,
): string {
  const leaseAdvice = options.includeLeased ? '' : ' (use --include-leased to make them permanent)';
  return [
    `${options.dryRun ? 'dry run: ' : ''}${created} created, ${overwritten} overwritten, ${unchanged} unchanged`,
    ...(kept === 0 ? [] : [`${kept} kept with a different value or a lease (use --overwrite to replace them)`]),
    ...(skipped === 0 ? [] : [`${skipped} skipped for having a lease${leaseAdvice}`]),
  ].join(', ');
}
