/** `quorate rewind` */
import type { Command } from 'commander';
import { jsonField, toText } from '../../client/bytes.ts';
import type { Client } from '../../client/client.ts';
import type { QuorateError } from '../../client/errors.ts';
import type { RangeOptions } from '../../client/options.ts';
import { addConnectionOptions, type ConnectionOptions, clientOptions } from '../connection.ts';
import { isConsentTyped } from '../consent.ts';
import { type Moment, parseMoment } from '../moment.ts';
import { inOneLine } from '../one-line.ts';
import { Progress, printJson, printLines } from '../output.ts';
import { type Change, changesBetween, shrinkingFirst } from '../rewind/changes.ts';
import { LivingLeases } from '../rewind/living-leases.ts';
import { revisionOf } from '../rewind/revision-of.ts';
import { StepRunner } from '../rewind/step-runner.ts';
import { type Step, stepsOf } from '../rewind/steps.ts';
import { writeRateOf } from '../rewind/write-rate.ts';
import { UserError } from '../user-error.ts';

type Options = ConnectionOptions & { prefix?: true; to: Moment; yes?: true };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[KEY]', 'with --prefix: what the keys start with; left out, all keys')
      .option('--prefix', 'all keys that start with KEY')
      .requiredOption(
        '--to <REVISION|TIME>',
        'as they were then; TIME: 14:05 of today, or 2026-12-18T14:05:00Z',
        parseMoment,
      )
      .option('--yes', 'do it without asking')
      .addHelpText(
        'after',
        `
Shows what differs between then and now, one key a line, and asks before it changes anything:

  restore  it was deleted since, and comes back
  revert   it was written since, and gets its value back
  delete   it did not exist then
  expired  it belonged to a lease that has ended, and stays as it is

Watchers see the changes like any others. Those that do not fit one transaction are made in steps, a revision each. A
step is refused when one of its keys changed after it was shown. History reaches back as far as it is not compacted. A
time is exact to ten seconds of writing: what was written just before it may be missing, never what came after.

Examples:
  quorate watch orders/ --prefix --start-revision 400   when was it?
  quorate rewind orders/ --prefix --to 412
  quorate rewind orders/ --prefix --to 14:05
  quorate rewind greeting --to 41 --yes`,
      )
      .action(rewind),
  );
}

type Preview = { readonly changeCount: number; readonly stepCount: number };

async function rewind(key: string | undefined, options: Options): Promise<void> {
  if (key === undefined && options.prefix === undefined)
    throw new UserError('name a key, or say --prefix for all keys', 2);
  let isThrottled = false;
  const client = await connectObserving(options, ({ code }) => {
    isThrottled ||= code === 'rate_limited';
  });
  const range = options.prefix ? (key ? { prefix: key } : {}) : { from: key!, to: `${key}\0` };
  const leases = new LivingLeases(client);
  const revision = await revisionOf(client, options.to);
  const shownRevision = await newestRevision(client, range);
  // Both states stay readable, so the changes are found a second time when they are made, and never all in memory.
  const changes = () =>
    changesBetween(client.range({ ...range, revision }), client.range({ ...range, revision: shownRevision }), leases);
  const writeRate = await writeRateOf(client, key ?? '', options.prefix === true);
  const preview = await show(stepsOf(printed(changes(), options.json), writeRate), revision, options);
  if (preview.stepCount === 0) return;
  if (!(await isWanted(options))) throw new UserError('nothing was changed');
  const runner = new StepRunner(client, writeRate, () => isThrottled);
  await runSteps(runner, stepsOf(shrinkingFirst(changes), writeRate), preview, options);
}

/** Connects, and also reports the errors that the client retries on its own. */
async function connectObserving(options: Options, observe: (error: QuorateError) => void): Promise<Client> {
  const { createClient } = await import('../../client/client.ts');
  const settings = await clientOptions(options);
  const onRetry = (error: QuorateError): void => {
    observe(error);
    settings.onRetry?.(error);
  };
  return createClient({ ...settings, onRetry });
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
  process.stderr.write(`back to revision ${revision}: ${summary}\n`);
  return { changeCount, stepCount };
}

/** Names what is easily forgotten: whoever comes to undo a mistake must not take it for lost. */
function nothingToChange(revision: number, prefix: true | undefined): string {
  const hints = [
    ...(prefix ? [] : ['--prefix takes all keys that start with this one']),
    ...(revision === 1 ? [] : [`--to ${revision - 1} undoes what revision ${revision} itself did`]),
  ];
  return ['nothing to change', ...hints].join('; ');
}

async function* printed(changes: AsyncIterable<Change>, json: true | undefined): AsyncGenerator<Change> {
  for await (const change of changes) {
    const { key, modRevision: mod_revision } = change;
    const kind = change.kind.toLowerCase();
    if (json) printJson({ change: kind, ...jsonField('key', key), mod_revision });
    else printLines([`${kind}\t${inOneLine(toText(key))}`]);
    yield change;
  }
}

async function isWanted({ yes }: Options): Promise<boolean> {
  if (yes) return true;
  if (!process.stdin.isTTY) throw new UserError('nothing was changed: there is no terminal to ask at, so say --yes');
  return isConsentTyped('Change them?');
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
  else printLines([`changed ${changeCount} by revision ${revision}`]);
}
