/** Ends every run that writes with its undo: after success, an error, a signal or a closed pipe. */
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateError } from '../../client/errors.ts';
import type { ConnectionOptions } from '../connection.ts';
import type { Progress } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import type { Connection } from './connect-runner.ts';
import { appendRange, gapsOf, type RevisionRange, type Revisions } from './revisions.ts';
import { undoCommands } from './undo.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
type Signal = (typeof SIGNALS)[number];

/** How long a signal waits for the outcome of a transaction that has been sent. */
const GRACE_MS = 2_000;
/** A longer list is worth the requests that shorten it. */
const SHORT_LIST_RANGES = 8;

type Run = { readonly connection: Connection; readonly options: ConnectionOptions; readonly progress: Progress };

/** @param startRevision the newest revision before the first write; null if no write is expected */
export async function withUndo(run: Run, startRevision: number | null, write: () => Promise<void>): Promise<void> {
  const { runner } = run.connection;
  let revisions = runner.revisions;
  const print = (): void => printUndo(run, revisions);
  const finish = async (): Promise<void> => {
    await write();
    if (revisions.length > SHORT_LIST_RANGES) revisions = await shorten(run.connection);
  };
  const interrupted = Promise.withResolvers<void>();
  let signal = null as Signal | null;
  const interrupt = (received: Signal): void => {
    signal = received;
    interrupted.resolve(Promise.race([runner.stop(), sleep(GRACE_MS)]));
  };
  // This line is all that a run leaves if it is killed.
  if (startRevision !== null) run.progress.done(`the previous state is at revision ${startRevision}`);
  for (const name of SIGNALS) process.on(name, interrupt);
  process.on('exit', print);
  try {
    await Promise.race([finish(), interrupted.promise]);
  } finally {
    process.off('exit', print);
    print();
    for (const name of SIGNALS) process.off(name, interrupt);
    if (signal !== null) endBy(signal);
  }
}

function printUndo({ connection, options, progress }: Run, revisions: Revisions): void {
  const { changedKeys, stepInDoubt } = connection.runner;
  if (stepInDoubt !== null) {
    const omission = revisions.length === 0 ? '' : ', so the undo omits it';
    progress.done(
      `the outcome of the last transaction is unknown${omission}: if quorate blame shows its change of ` +
        `'${printable(stepInDoubt[0]!.key)}', pass that revision to quorate revert`,
      'warn',
    );
  }
  for (const command of undoCommands(revisions, changedKeys.selection(), options)) progress.done(`to undo: ${command}`);
}

/**
 * Other clients' writes leave gaps between the run's revisions. This closes each gap that changed none of the undo's
 * keys. If the history cannot be read, the long list is just as exact.
 */
async function shorten({ client, runner: { revisions, changedKeys } }: Connection): Promise<Revisions> {
  const { key, isPrefix } = changedKeys.selection();
  const shortened = revisions.slice(0, 1);
  try {
    for (const [index, gap] of gapsOf(revisions, 0).entries()) {
      const bounds = { minRevision: gap.first, maxRevision: gap.last };
      const { done } = await client.history(key, { ...bounds, prefix: isPrefix, limit: 1 }).next();
      const next: RevisionRange = revisions[index + 1]!;
      appendRange(shortened, done ? { first: gap.first, last: next.last } : next);
    }
    return shortened;
  } catch (error) {
    if (error instanceof QuorateError) return revisions;
    throw error;
  }
}

/** A shell stops its script only if the command dies of the signal. PID 1 cannot, so it exits instead. */
function endBy(signal: Signal): never {
  process.kill(process.pid, signal);
  process.exit(128 + constants.signals[signal]);
}
