/** `quorate rewind` */
import type { Command } from 'commander';
import { jsonField } from '../../client/bytes.ts';
import type { Client } from '../../client/client.ts';
import type { RangeOptions } from '../../client/options.ts';
import { UserError } from '../../node/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { isConsentTyped } from '../consent.ts';
import { type Moment, parseMoment } from '../moment.ts';
import { type Change, changesBetween, ofDeletedKeys, shrinkingFirst } from '../rewind/changes.ts';
import { connectRunner } from '../rewind/connect-runner.ts';
import { LeaseCache } from '../rewind/lease-cache.ts';
import { revisionOf } from '../rewind/revision-of.ts';
import type { StepRunner } from '../rewind/step-runner.ts';
import { type Step, stepsOf } from '../rewind/steps.ts';
import { Progress, printJson, printLines } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';

type Options = ConnectionOptions & { prefix?: true; to: Moment; onlyDeleted?: true; yes?: true };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[KEY]', 'the key, or the prefix if --prefix is set (default: all keys)')
      .option('--prefix', 'rewind all keys that start with KEY')
      .requiredOption(
        '--to <REVISION|TIME>',
        'revision or time to return to: 14:05 (today), or 2026-12-18T14:05:00Z',
        parseMoment,
      )
      .option('--only-deleted', 'only recreate deleted keys, and leave all existing keys unchanged')
      .option('--yes', 'skip the confirmation prompt')
      .addHelpText(
        'after',
        `
Lists the differences between that revision and the present, one key per line, and asks for confirmation:

  restore  the key was deleted and will be recreated
  revert   the key was modified and will get its old value
  delete   the key did not exist then and will be deleted
  expired  the key's lease has ended, so the key is left unchanged

Watchers see the changes as ordinary writes. The changes are split into several transactions if they are too large for
one, or if a quota requires it. A transaction fails if one of its keys changed after the preview. You can go back as far
as the last compaction. If --to is a time, the selected revision may be up to ten seconds older, but is never newer.

Examples:
  quorate watch orders/ --prefix --start-revision 400   find the revision of the mistake
  quorate rewind orders/ --prefix --to 412
  quorate rewind orders/ --prefix --to 14:05
  quorate rewind orders/ --prefix --to 412 --only-deleted
  quorate rewind greeting --to 41 --yes`,
      )
      .action(rewind),
  );
}

type Preview = { readonly changeCount: number; readonly stepCount: number };

async function rewind(key: string | undefined, options: Options): Promise<void> {
  if (key === undefined && options.prefix === undefined)
    throw new UserError('specify a key, or use --prefix for all keys', 2);
  const { client, runner, writeRateOf } = await connectRunner(options);
  const writeRate = writeRateOf([key ?? ''], options.prefix);
  const range = options.prefix ? (key ? { prefix: key } : {}) : { from: key!, to: `${key}\0` };
  const leases = new LeaseCache(client);
  const revision = await revisionOf(client, options.to);
  const shownRevision = await newestRevision(client, range);
  // Do not hold the changes in memory. Both revisions stay readable, so the changes can be computed again when they are
  // applied.
  const allChanges = () =>
    changesBetween(client.range({ ...range, revision }), client.range({ ...range, revision: shownRevision }), leases);
  const changes = options.onlyDeleted ? () => ofDeletedKeys(allChanges()) : allChanges;
  const preview = await show(stepsOf(printed(changes(), options.json), writeRate), revision, options);
  if (preview.stepCount === 0) return;
  if (!(await isWanted(options))) throw new UserError('nothing was changed');
  await runSteps(runner, stepsOf(shrinkingFirst(changes), writeRate), preview, options);
}

async function newestRevision(client: Client, range: RangeOptions): Promise<number> {
  const first = await client.pages({ ...range, limit: 1, keysOnly: true }).next();
  return first.value!.revision;
}

async function show(steps: AsyncIterable<Step>, revision: number, { prefix }: Options): Promise<Preview> {
  let changeCount = 0;
  let stepCount = 0;
  for await (const step of steps) {
    changeCount += step.length;
    stepCount++;
  }
  const how = stepCount === 1 ? 'one transaction' : `about ${stepCount} transactions`;
  const summary = stepCount === 0 ? nothingToChange(revision, prefix) : `${changeCount} to change in ${how}`;
  process.stderr.write(`rewind to revision ${revision}: ${summary}\n`);
  return { changeCount, stepCount };
}

/** Adds hints about common mistakes, so that the user does not conclude that the data is lost. */
function nothingToChange(revision: number, prefix: true | undefined): string {
  const hints = [
    ...(prefix ? [] : ['use --prefix to include all keys that start with this key']),
    ...(revision === 1 ? [] : [`use --to ${revision - 1} to undo revision ${revision} itself`]),
  ];
  return ['nothing to change', ...hints].join('; ');
}

async function* printed(changes: AsyncIterable<Change>, json: true | undefined): AsyncGenerator<Change> {
  for await (const change of changes) {
    const { key, modRevision: mod_revision } = change;
    const kind = change.kind.toLowerCase();
    if (json) printJson({ change: kind, ...jsonField('key', key), mod_revision });
    else printLines([`${kind}\t${printable(key)}`]);
    yield change;
  }
}

async function isWanted({ yes }: Options): Promise<boolean> {
  if (yes) return true;
  if (!process.stdin.isTTY)
    throw new UserError('nothing was changed: no terminal is available for confirmation, so pass --yes');
  return isConsentTyped('Apply these changes?');
}

async function runSteps(
  runner: StepRunner,
  steps: AsyncIterable<Step>,
  { changeCount, stepCount }: Preview,
  { json }: Options,
): Promise<void> {
  const progress = new Progress();
  const summary = (): string => `applied ${runner.appliedCount} of ${changeCount} changes`;
  try {
    for await (const step of steps) {
      await runner.apply(step);
      if (stepCount > 1) progress.show(summary());
    }
  } finally {
    const isPartial = runner.appliedCount > 0 && runner.appliedCount < changeCount;
    if (stepCount > 1 || isPartial) progress.done(summary());
  }
  const { revision } = runner;
  if (json) printJson({ revision, changed: changeCount });
  else printLines([`changed ${changeCount} ${changeCount === 1 ? 'key' : 'keys'} at revision ${revision}`]);
}
