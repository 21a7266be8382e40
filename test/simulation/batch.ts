/** Runs many seeds on several processes, for the tests and the command line. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { countWorkers, readCapacity } from '../../tools/machine-capacity.ts';
import type { Outcome } from './serve-seeds.ts';

/** The worker script for each subject, relative to the repository root. */
const workers = {
  Members: 'test/simulation/worker.ts',
  Liveness: 'test/simulation/liveness/worker.ts',
  Operator: 'test/operator/simulation/worker.ts',
  Backups: 'test/backups/worker.ts',
  Standby: 'test/standby/worker.ts',
} as const;
export type Subject = keyof typeof workers;

/**
 * Nearly everything that a run allocates is garbage by its end. A large young generation and no GC threads competing
 * with other workers save a quarter of the CPU time per seed.
 */
const WORKER_FLAGS = ['--min-semi-space-size=64', '--max-semi-space-size=128', '--single-threaded-gc'];
const GIB_PER_WORKER = 1;

export type BatchOptions = {
  readonly subject?: Subject;
  readonly seeds: readonly string[];
  /** Root of the tree whose code is simulated. */
  readonly root: string;
  readonly processes?: number;
  /** When aborted, no more seeds are started. */
  readonly signal?: AbortSignal;
  readonly onOutcome?: (outcome: Outcome) => void;
  /** When this returns true for an outcome, no more seeds are started. */
  readonly stopAt?: (outcome: Outcome) => boolean;
};

/** Returns the outcomes in completion order. A stopped batch has fewer outcomes than seeds. */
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
        const outcome = await respond(worker, seed);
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
  const capacity = readCapacity();
  const processes = options.processes ?? Math.min(capacity.cores, countWorkers(capacity, GIB_PER_WORKER));
  const count = Math.min(processes, seeds.length);
  await Promise.all(Array.from({ length: count }, work));
  return outcomes;
}

function startWorker(root: string, subject: Subject): ChildProcess {
  return fork(join(root, workers[subject]), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    execArgv: [...process.execArgv, ...WORKER_FLAGS],
    // Copies of the tree share `node_modules`, and therefore the compile cache, whose keys are paths relative to the
    // cache directory.
    env: {
      ...process.env,
      NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compiled'),
      NODE_COMPILE_CACHE_PORTABLE: '1',
    },
  });
}

/** The outcome of a seed; null if the process exited without responding. */
function respond(worker: ChildProcess, seed: string): Promise<Outcome | null> {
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
