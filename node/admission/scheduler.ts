/**
 * Divides each iteration of the event loop among the classes of work that clients cause. Heartbeats and replication have
 * no class and never wait here. They stay fast because iterations stay short.
 *
 * In the first half of an iteration's budget, new work runs at once. The rest waits for the second half, the round, in
 * which the class that has had the least time goes first, and its clients take turns.
 */
import type { Clock } from '../runtime/clock.ts';
import type { Client } from './client.ts';
import { RoundRobin } from './round-robin.ts';

/** The time for all classes together in one iteration. A job that has started is never interrupted. */
const BUDGET_MS = 30;
const SLICE_MS = BUDGET_MS / 2;
/**
 * After an overrun, watches sit out up to 8 iterations, because replication needs several for each entry. Requests never
 * do: on a member that is short of CPU time, most jobs overrun, and keep-alives would starve.
 */
const MAX_WATCH_DEBT_MS = BUDGET_MS + 7 * SLICE_MS;
/** Ends a round even if the clock stands still, as it does in the simulation. */
const MIN_JOB_MS = 0.005;
const MAX_INPUT_JOBS_PER_ROUND = 128;
/**
 * A batch of entries can need hundreds of round trips to the storage engine, each of which waits for an iteration. All
 * clients wait for the batch, so once it is this slow, some classes pause for as long between their rounds.
 */
const SLOW_BATCH_MS = 100;
/** On a member that is short of CPU time, one iteration can outlast the pause. Each step needs an iteration of its own. */
const PAUSE_STEPS = 5;
/** While the member is behind, even the new input of a client that holds more memory pauses. */
const HEAVY_CLIENT_BYTES = 256 << 10;
/** Background work rests for this multiple of each step's duration, which also leaves the disk to requests. */
export const REST_PER_WORK = 3;
/** A step that took longer was waiting, for example for a large delete. */
const MAX_REST_MS = 200;
/** The kernel lowers this to `net.core.somaxconn`. A burst of connections overflows Node's default queue of 511. */
export const LISTEN_BACKLOG = 65_535;

export type ApplyProgress = {
  /** How long the member has been applying its current batch of entries. */
  batchAgeMs(): number;
  /** Whether the member has fallen behind the cluster. */
  isLagging(): boolean;
};

export type WorkClass =
  /** Parsing and starting the requests that have just arrived on a connection, including keep-alives. */
  | 'input'
  /** The input that remains after a connection's turn, and the input of a heavy client while the member is behind. */
  | 'bulkInput'
  | 'watchEvents'
  | 'watchCatchUp'
  | 'smallReads'
  | 'expensiveRequests'
  | 'background';

type Queue = {
  readonly jobs: RoundRobin<{ readonly client: Client; readonly job: () => void }>;
  readonly weight: number;
  /** An input job starts requests, which do most of their work in promise callbacks after the job has returned. */
  readonly isInput: boolean;
  readonly shouldPause: () => boolean;
  readonly maxDebtMs: number;
  /** The time that the class has recently had. It decays with each iteration. */
  spentMs: number;
};

function newQueue({ weight = 1, isInput = false, shouldPause = (): boolean => false, maxDebtMs = SLICE_MS }): Queue {
  return { jobs: new RoundRobin(), weight, isInput, shouldPause, maxDebtMs, spentMs: 0 };
}

export class Scheduler {
  readonly #clock: Clock;
  readonly #member: Client;
  readonly #classes: Readonly<Record<WorkClass, Queue>>;
  readonly #queues: readonly Queue[];
  /** The end of the current half of the budget, or null until its first work. */
  #deadlineMs: number | null = null;
  #callbacksLeft = 0;
  #round: 'Due' | 'Running' | 'Skipped' = 'Due';
  /** The input job whose promise callbacks are running. The round's next callback charges their time to its queue. */
  #lastInput: { readonly queue: Queue; readonly returnedMs: number } | null = null;
  #pauseSteps = 0;
  #isPauseTimerSet = false;
  /** Since when every iteration has accepted a connection. */
  #acceptingSinceMs: number | null = null;
  #hasAccepted = false;

  /** @param member the client of the jobs that belong to no connection */
  constructor(clock: Clock, member: Client, progress: ApplyProgress) {
    const isBatchSlow = (): boolean => progress.batchAgeMs() > SLOW_BATCH_MS;
    const isBehind = (): boolean => isBatchSlow() || progress.isLagging();
    this.#clock = clock;
    this.#member = member;
    this.#classes = {
      // This class never pauses, because all new input waits behind its queue.
      input: newQueue({ weight: 3, isInput: true }),
      bulkInput: newQueue({ shouldPause: isBehind, isInput: true }),
      watchEvents: newQueue({ weight: 3, maxDebtMs: MAX_WATCH_DEBT_MS }),
      watchCatchUp: newQueue({ maxDebtMs: MAX_WATCH_DEBT_MS }),
      // Lag can last long, so it does not pause small reads.
      smallReads: newQueue({ shouldPause: isBatchSlow }),
      expensiveRequests: newQueue({ shouldPause: isBehind }),
      background: newQueue({}),
    };
    this.#queues = Object.values(this.#classes);
  }

  /** Whether the client's input may be processed now. Node reads up to 2 MiB from every connection in each iteration. */
  admits(client: Client): boolean {
    if (this.#classes.input.jobs.size > 0 || this.#shouldSlowDown(client)) return false;
    return !this.#isTurnOfAccepts && this.#hasTime();
  }

  /** Returns a promise if the client's input must wait for its turn. */
  turn(client: Client): Promise<void> | undefined {
    return this.admits(client) ? undefined : new Promise((resolve) => this.defer('input', client, resolve));
  }

  /** Runs a job now if time is left, and otherwise in the client's turn. Jobs must not throw. */
  run(workClass: WorkClass, client: Client, job: () => void): void {
    const queue = this.#classes[workClass];
    if (queue.jobs.size === 0 && this.#mayRun(queue) && this.#hasTime()) this.#measure(queue, job);
    else this.defer(workClass, client, job);
  }

  /** Runs a job that cannot wait, and charges its time to the class. */
  runNow<T>(workClass: WorkClass, job: () => T): T {
    this.#hasTime();
    return this.#measure(this.#classes[workClass], job);
  }

  defer(workClass: WorkClass, client: Client, job: () => void): void {
    const isDemoted = workClass === 'input' && this.#shouldSlowDown(client);
    this.#classes[isDemoted ? 'bulkInput' : workClass].jobs.push({ client, job });
    this.#scheduleRound();
  }

  /** For a `FairQueue`, which then starts its waiters in the rounds of the class. */
  roundsOf(workClass: WorkClass): Pick<Clock, 'soon'> {
    return { soon: (job) => this.defer(workClass, this.#member, job) };
  }

  /** Returns the function that background work awaits after each step. */
  throttle(): () => Promise<void> {
    let resumedMs = this.#clock.nowMs();
    return async () => {
      const restMs = Math.min(MAX_REST_MS, REST_PER_WORK * (this.#clock.nowMs() - resumedMs));
      await new Promise<void>((go) => this.#clock.after(restMs, () => this.defer('background', this.#member, go)));
      resumedMs = this.#clock.nowMs();
    };
  }

  /** Node accepts one connection per iteration. While every iteration accepts one, every other slice runs no round. */
  recordAccept(): void {
    this.#hasAccepted = true;
    this.#acceptingSinceMs ??= this.#clock.nowMs();
    this.#scheduleRound();
  }

  get #isTurnOfAccepts(): boolean {
    return this.#acceptingSinceMs !== null && (this.#clock.nowMs() - this.#acceptingSinceMs) % BUDGET_MS >= SLICE_MS;
  }

  #shouldSlowDown(client: Client): boolean {
    return client.usage.memory > HEAVY_CLIENT_BYTES && this.#classes.bulkInput.shouldPause();
  }

  #hasTime(): boolean {
    if (this.#deadlineMs !== null) return this.#clock.nowMs() < this.#deadlineMs;
    this.#deadlineMs = this.#clock.nowMs() + SLICE_MS;
    this.#scheduleRound();
    return true;
  }

  #isPaused(queue: Queue): boolean {
    return this.#pauseSteps < PAUSE_STEPS && queue.shouldPause();
  }

  #mayRun(queue: Queue): boolean {
    return queue.spentMs < BUDGET_MS && !this.#isPaused(queue);
  }

  #measure<T>(queue: Queue, job: () => T): T {
    const startedMs = this.#clock.nowMs();
    const result = job();
    queue.spentMs += Math.max(MIN_JOB_MS, this.#clock.nowMs() - startedMs);
    return result;
  }

  /** An input job needs a callback of its own, so that the promises of its requests run, and count, before the next. */
  #scheduleRound(): void {
    if (this.#callbacksLeft > 0) return;
    const { input, bulkInput } = this.#classes;
    const willRunInput = input.jobs.size + bulkInput.jobs.size > 0 && !this.#isTurnOfAccepts;
    this.#callbacksLeft = willRunInput ? MAX_INPUT_JOBS_PER_ROUND : 1;
    for (let n = 0; n < this.#callbacksLeft; n += 1) this.#clock.soon(this.#continueRound);
  }

  readonly #continueRound = (): void => {
    if (this.#round === 'Due') {
      this.#round = this.#isTurnOfAccepts ? 'Skipped' : 'Running';
      // The round's time starts with its first job, so that every round makes progress.
      this.#deadlineMs = this.#round === 'Running' ? null : Number.NEGATIVE_INFINITY;
    } else if (this.#lastInput !== null) {
      this.#lastInput.queue.spentMs += this.#clock.nowMs() - this.#lastInput.returnedMs;
    }
    this.#lastInput = null;
    for (let queue = this.#next(); queue !== null && this.#hasTime(); queue = this.#next()) {
      this.#measure(queue, queue.jobs.shift()!.job);
      if (queue.isInput) {
        this.#lastInput = { queue, returnedMs: this.#clock.nowMs() };
        break;
      }
    }
    if (--this.#callbacksLeft === 0) this.#endIteration();
  };

  #next(): Queue | null {
    let next: Queue | null = null;
    for (const queue of this.#queues) {
      if (queue.jobs.size === 0 || !this.#mayRun(queue)) continue;
      if (next === null || queue.spentMs / queue.weight < next.spentMs / next.weight) next = queue;
    }
    return next;
  }

  #endIteration(): void {
    if (this.#round === 'Running' && this.#pauseSteps === PAUSE_STEPS) this.#pauseSteps = 0;
    this.#round = 'Due';
    this.#deadlineMs = null;
    if (this.#hasAccepted) this.#scheduleRound();
    else this.#acceptingSinceMs = null;
    this.#hasAccepted = false;
    for (const queue of this.#queues) {
      queue.spentMs = Math.min(queue.maxDebtMs, Math.max(queue.spentMs - SLICE_MS, queue.spentMs / 2));
      if (queue.jobs.size === 0) continue;
      if (this.#isPaused(queue)) this.#continuePause();
      else this.#scheduleRound();
    }
  }

  #continuePause(): void {
    if (this.#isPauseTimerSet) return;
    this.#isPauseTimerSet = true;
    this.#clock.after(SLOW_BATCH_MS / PAUSE_STEPS, () => {
      this.#isPauseTimerSet = false;
      this.#pauseSteps += 1;
      this.#scheduleRound();
    });
  }
}
