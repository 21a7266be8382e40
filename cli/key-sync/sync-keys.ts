/** Makes keys equal to a wanted state: compares, previews, asks, and writes with guarded transactions. */
import { jsonField } from '../../client/bytes.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { isConsentTyped } from '../consent.ts';
import { Progress, printJson, printLines } from '../terminal/output.ts';
import { type Change, changesOf, type Direction, directionOf, isWrite, type Pair, shrinkingFirst } from './changes.ts';
import { failOnClosedOutput } from './closed-output.ts';
import type { Connection } from './connect-runner.ts';
import { reportDrift } from './exit-code.ts';
import { LeaseCache } from './lease-cache.ts';
import { printChange, warnOfRemovedLease } from './print-change.ts';
import { isExcluded, readRevision, type Scope } from './scope.ts';
import { stepsOf } from './steps.ts';
import type { SyncOptions } from './sync-options.ts';
import { withUndo } from './with-undo.ts';

/** A past state, reverted revisions or a file. */
export type Source = {
  /** The resolved target, such as `rewind to revision 412`. */
  readonly target: string;
  /** Pairs the wanted keys with the cluster's at one revision. Every call must yield the same pairs. */
  readonly pairs: () => AsyncIterable<Pair>;
  readonly deletesLeasedKeys: boolean;
  readonly verbs: Readonly<Record<'Create' | 'Update', string>>;
  /** Advice for a run that finds nothing to change. */
  readonly hints: readonly string[];
};

export type Sync = {
  readonly connection: Connection;
  readonly scope: Scope;
  readonly options: SyncOptions;
};

type Preview = {
  readonly changeCount: number;
  readonly stepCount: number;
  readonly directions: ReadonlySet<Direction>;
};

export function syncKeys(source: Source, sync: Sync): Promise<void> {
  return failOnClosedOutput(sync.options, () => previewAndWrite(source, sync));
}

async function previewAndWrite(source: Source, sync: Sync): Promise<void> {
  const { connection, scope, options } = sync;
  const { client } = connection;
  const leases = new LeaseCache(client);
  const policy = { hasLease: (id: string) => leases.has(id), deletesLeasedKeys: source.deletesLeasedKeys };
  const progress = new Progress();
  // The changes are not held in memory. Both states stay readable, so they are computed again when they are applied.
  const changes = (onPair: () => void = () => {}) => changesOf(within(scope, source.pairs(), onPair), policy);
  try {
    let comparedCount = 0;
    const compared = changes(() => progress.show(`compared ${++comparedCount} keys`));
    const preview = await show(compared, source, sync, progress);
    if (preview.stepCount > 0 && options.exitCode) reportDrift();
    if (preview.stepCount === 0 || options.dryRun) return;
    if (!(await isWanted(options))) throw new UserError('nothing was changed');
    await withUndo({ connection, options, progress }, await readRevision(client, scope), () =>
      write(shrinkingFirst(changes, preview.directions), preview, sync, progress),
    );
  } finally {
    progress.clear();
  }
}

async function* within({ excluded }: Scope, pairs: AsyncIterable<Pair>, onPair: () => void): AsyncGenerator<Pair> {
  for await (const pair of pairs) {
    onPair();
    if (!isExcluded(excluded, pair.key)) yield pair;
  }
}

async function show(changes: AsyncIterable<Change>, source: Source, sync: Sync, progress: Progress): Promise<Preview> {
  let conflictCount = 0;
  const directions = new Set<Direction>();
  const writes = async function* (): AsyncGenerator<Change> {
    for await (const change of changes) {
      progress.clear();
      print(change, source, sync.options);
      if (change.kind === 'Conflict') conflictCount++;
      if (!isWrite(change)) continue;
      directions.add(directionOf(change));
      yield change;
    }
  };
  let [changeCount, stepCount] = [0, 0];
  for await (const step of stepsOf(writes(), writeRateOf(sync))) {
    changeCount += step.length;
    stepCount++;
  }
  if (conflictCount > 0) throw conflictError(source, conflictCount);
  const how = stepCount === 1 ? 'one transaction' : `about ${stepCount} transactions`;
  const summary =
    stepCount === 0 ? ['nothing to change', ...source.hints].join('; ') : `${changeCount} to change in ${how}`;
  progress.done(`${source.target}: ${summary}`);
  return { changeCount, stepCount, directions };
}

function conflictError({ target }: Source, count: number): UserError {
  return new UserError(
    `cannot ${target}, because ${count === 1 ? '1 key has' : `${count} keys have`} changed since, so nothing was ` +
      'changed: keep each conflict with --exclude KEY, or add the later revisions that quorate blame KEY shows',
    1,
    'precondition_failed',
  );
}

const LABELS = { Delete: 'delete', Expired: 'expired', Lock: 'skipped', Leased: 'skipped', Conflict: 'conflict' };

function print(change: Change, { verbs }: Source, options: SyncOptions): void {
  const { kind, key, modRevision, wanted, present } = change;
  const label = { ...verbs, ...LABELS }[kind];
  const fields = { change: label, ...jsonField('key', key), mod_revision: modRevision };
  const [oldValue = null, newValue = null] = isWrite(change) ? [present?.valueBytes, wanted?.valueBytes] : [];
  printChange({ label, key, fields, oldValue, newValue }, options);
  if (kind === 'Update' && present!.lease !== null && wanted!.lease === null) warnOfRemovedLease(key);
}

async function isWanted({ yes }: SyncOptions): Promise<boolean> {
  if (yes) return true;
  if (!process.stdin.isTTY)
    throw new UserError('nothing was changed: no terminal is available for confirmation, so pass --yes');
  return isConsentTyped('Apply these changes?');
}

async function write(
  writes: AsyncIterable<Change>,
  { changeCount, stepCount }: Preview,
  sync: Sync,
  progress: Progress,
): Promise<void> {
  const { runner } = sync.connection;
  const summary = (): string => `applied ${runner.appliedCount} of ${changeCount} changes`;
  try {
    for await (const step of stepsOf(writes, writeRateOf(sync))) {
      await runner.apply(step);
      if (stepCount > 1) progress.show(summary());
    }
  } finally {
    const isPartial = runner.appliedCount > 0 && runner.appliedCount < changeCount;
    if (stepCount > 1 || isPartial) progress.done(summary());
  }
  const revision = runner.revisions.at(-1)!.last;
  if (sync.options.json) printJson({ revision, changed: changeCount });
  else printLines([`changed ${changeCount} ${changeCount === 1 ? 'key' : 'keys'} at revision ${revision}`]);
}

function writeRateOf({ connection, scope }: Sync): number | null {
  return connection.writeRateOf([scope.key], scope.isPrefix);
}
