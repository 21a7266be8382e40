/** Runs many seeds on several processes, for the tests and the command line. */
import { type ChildProcess, fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Outcome } from './serve-seeds.ts';

/** The program that simulates each subject, below the root of the tree. */
const workers = {
  Members: 'test/simulation/worker.ts',
  Operator: 'test/operator/simulation/worker.ts',
  Standby: 'test/standby/worker.ts',
} as const;
export type Subject = keyof typeof workers;

/**
 * Nearly all that a run makes is garbage by its end. With room for it, and without threads that collect on the processors of the
 * other workers, a seed takes a quarter less processor time.
 */
const WORKER_FLAGS = ['--min-semi-space-size=64', '--max-semi-space-size=128', '--single-threaded-gc'];

export type BatchOptions = {
  readonly subject?: Subject;
  readonly seeds: readonly string[];
  /** Root of the tree whose code is simulated. */
  readonly root: string;
  readonly processes?: number;
  /** Once this is aborted, no more seeds are begun. */
  readonly signal?: AbortSignal;
  readonly onOutcome?: (outcome: Outcome) => void;
  /** After an outcome of which this is true, no more seeds are begun. */
  readonly stopAt?: (outcome: Outcome) => boolean;
};

/** The outcomes, in the order in which they come; fewer than seeds when the batch was stopped. */
export async function runBatch(options: BatchOptions): Promise<Outcome[]> {
  const { subject = 'Members', seeds, root, signal, onOutcome = () => {}, stopAt = () => false } = options;
  const outcomes: Outcome[] = [];
  const left = [...seeds];
  let isStopped = false;
  const work = async (): Promise<void> => {
    if (left.length === 0) return;
    const worker = startWorker(root, subject);
    const end = (): void => {
      isStopped = true;
      worker.kill();
    };
    signal?.addEventListener('abort', end);
    try {
      while (left.length > 0 && !isStopped && signal?.aborted !== true) {
        const seed = left.shift()!;
        const outcome = await answer(worker, seed);
        if (outcome === null) {
          if (isStopped) break;
          throw new Error(`the process that simulated seed ${seed} has died`);
        }
        outcomes.push(outcome);
        onOutcome(outcome);
        if (stopAt(outcome)) isStopped = true;
      }
    } finally {
      signal?.removeEventListener('abort', end);
      worker.kill();
    }
  };
  const count = Math.min(options.processes ?? availableParallelism(), seeds.length);
  await Promise.all(Array.from({ length: count }, work));
  return outcomes;
}

function startWorker(root: string, subject: Subject): ChildProcess {
  return fork(join(root, workers[subject]), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    execArgv: [...process.execArgv, ...WORKER_FLAGS],
    // A copy of the tree shares `node_modules` with it, and so what was compiled: the cache goes by the path from its folder.
    env: {
      ...process.env,
      NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compiled'),
      NODE_COMPILE_CACHE_PORTABLE: '1',
    },
  });
}

/** The outcome of a seed; null when the process has ended without an answer. */
function answer(worker: ChildProcess, seed: string): Promise<Outcome | null> {
  return new Promise((resolve) => {
    const done = (outcome: Outcome | null): void => {
      worker.off('message', onMessage);
      worker.off('exit', onExit);
      resolve(outcome);
    };
    const onMessage = (message: unknown): void => done(message as Outcome);
    const onExit = (): void => done(null);
    worker.on('message', onMessage);
    worker.on('exit', onExit);
    if (worker.connected) worker.send(seed);
    else done(null);
  });
}
