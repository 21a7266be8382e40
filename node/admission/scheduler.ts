/**
 * Divides each iteration of the event loop among the classes of work that clients cause. Heartbeats and replication have
 * no class and never wait here. They stay fast because iterations stay short.
 *
 * An iteration has two time slices:
 *
 * 1. In the first slice, work runs as it arrives. It is queued instead if the slice is used up, or if its class already
 *    has queued jobs, so new work never overtakes them.
 * 2. The second slice, the *round*, runs queued jobs at the end of the iteration. The next job comes from the class
 *    that has recently used the least time for its weight. Within a class, hosts and their clients take turns.
 *    A *client* is one connection.
 *
 * Three rules hold queued jobs back, each for a bounded time:
 *
 * - Debt. Jobs are never interrupted, so a class can exceed the budget. It then waits for the next iteration, and a
 *   class of watches for several.
 * - Pause. While the member is behind with applying entries, the classes that add load run one round per `PAUSE_MS`.
 * - Accepting. During a burst of connections, half of the time is reserved for accepting them (`recordAccept`).
 */
import type { Clock } from '../../platform/runtime/clock.ts';
import type { Client } from './client.ts';
import { RoundRobin } from './round-robin.ts';

/** The time for all classes together in one iteration. */
const BUDGET_MS = 30;
const SLICE_MS = BUDGET_MS / 2;
/**
 * After a long job, a class of watches skips up to 8 iterations, because replication needs several for each entry. The
 * other classes never skip one: on a member that is short of CPU time, most jobs are long, and keep-alives would starve.
 */
const MAX_WATCH_DEBT_MS = BUDGET_MS + 7 * SLICE_MS;
/** The minimum charge for a job. It ends a round even if the clock stands still, as it does in the simulation. */
const MIN_JOB_MS = 0.005;
const MAX_INPUT_JOBS_PER_ROUND = 128;
/**
 * The member is behind if it has been applying one batch of entries for longer than this. A batch can need hundreds of
 * round trips to the storage engine. Each takes an iteration, so pausing other work lets the batch finish sooner.
 */
const SLOW_BATCH_MS = 100;
/** The time between two rounds of a paused class. */
const PAUSE_MS = 100;
/** A pause consists of this many consecutive timers, so it spans as many iterations even if one outlasts `PAUSE_MS`. */
const PAUSE_STEPS = 5;
/** A client is heavy if its requests, responses and watch events hold more memory than this. */
const HEAVY_CLIENT_BYTES = 256 << 10;
/** Background work rests for this multiple of each step's duration, which also leaves the disk to requests. */
export const REST_PER_WORK = 3;
/** Caps the rest, because a step's duration includes its waits, such as for a large delete. */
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
  /** The class's share of a round, relative to the other classes that have jobs. */
  readonly weight: number;
  /** An input job starts requests, which do most of their work in promise callbacks after the job has returned. */
  readonly isInput: boolean;
  readonly shouldPause: () => boolean;
  /** The maximum `debtMs` that carries over to the next iteration. */
  readonly maxDebtMs: number;
  /** The time that the class has recently used. It decays with each iteration, and blocks the class from `BUDGET_MS` up. */
  debtMs: number;
};

function newQueue({ weight = 1, isInput = false, shouldPause = (): boolean => false, maxDebtMs = SLICE_MS }): Queue {
  return { jobs: new RoundRobin(), weight, isInput, shouldPause, maxDebtMs, debtMs: 0 };
}

export class Scheduler {
  readonly #clock: Clock;
  readonly #internalClient: Client;
  readonly #classes: Readonly<Record<WorkClass, Queue>>;
  readonly #queues: readonly Queue[];
  /** The end of the current slice, or null until work starts the slice. */
  #sliceEndMs: number | null = null;
  /** The callbacks of the scheduled round that have not finished. 0 if no round is scheduled. */
  #callbacksLeft = 0;
  #round: 'NotStarted' | 'Running' | 'Skipped' = 'NotStarted';
  /** The input job whose promise callbacks are running. The round's next callback charges their time to its queue. */
  #lastInput: { readonly queue: Queue; readonly returnedMs: number } | null = null;
  /** At `PAUSE_STEPS`, the paused classes join one round, and the next pause begins. */
  #elapsedPauseSteps = 0;
  #isPauseTimerSet = false;
  /** The start of the current burst of connections. An iteration that accepts no connection ends the burst. */
  #burstStartedMs: number | null = null;
  #hasAcceptedInIteration = false;

  /** @param internalClient the client of the jobs that belong to no connection */
  constructor(clock: Clock, internalClient: Client, progress: ApplyProgress) {
    const isBatchSlow = (): boolean => progress.batchAgeMs() > SLOW_BATCH_MS;
    const isBehind = (): boolean => isBatchSlow() || progress.isLagging();
    this.#clock = clock;
    this.#internalClient = internalClient;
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

  /**
   * Whether the client's new input may be processed now. If not, the caller must `defer` it. Without this check, an
   * iteration would process up to 2 MiB from every connection. Admitted input uses up the slice, but adds no debt.
   */
  admits(client: Client): boolean {
    if (this.#classes.input.jobs.size > 0 || this.#shouldSlowDown(client)) return false;
    return !this.#isReservedForAccepts && this.#hasTime();
  }

  /** Returns a promise if the client's input must wait for its turn. */
  turn(client: Client): Promise<void> | undefined {
    return this.admits(client) ? undefined : new Promise((resolve) => this.defer('input', client, resolve));
  }

  /** Runs a job now if its class may run and has no queued jobs, and otherwise queues it. Jobs must not throw. */
  run(workClass: WorkClass, client: Client, job: () => void): void {
    const queue = this.#classes[workClass];
    if (queue.jobs.size === 0 && this.#mayRun(queue) && this.#hasTime()) this.#runAndCharge(queue, job);
    else this.defer(workClass, client, job);
  }

  /** Runs a job that cannot wait, and charges its time to the class. */
  runNow<T>(workClass: WorkClass, job: () => T): T {
    this.#startSlice();
    return this.#runAndCharge(this.#classes[workClass], job);
  }

  /** Queues a job until the client's turn in a round. A heavy client's `input` can become `bulkInput`. */
  defer(workClass: WorkClass, client: Client, job: () => void): void {
    const isDemoted = workClass === 'input' && this.#shouldSlowDown(client);
    this.#classes[isDemoted ? 'bulkInput' : workClass].jobs.push({ client, job });
    this.#scheduleRound();
  }

  /** Returns a replacement for `Clock.soon` that queues its callbacks as jobs of the class. */
  roundsOf(workClass: WorkClass): Pick<Clock, 'soon'> {
    return { soon: (job) => this.defer(workClass, this.#internalClient, job) };
  }

  /** Returns the function that background work awaits after each step. */
  throttle(): () => Promise<void> {
    let resumedMs = this.#clock.nowMs();
    return async () => {
      const restMs = Math.min(MAX_REST_MS, REST_PER_WORK * (this.#clock.nowMs() - resumedMs));
      await new Promise<void>((go) =>
        this.#clock.after(restMs, () => this.defer('background', this.#internalClient, go)),
      );
      resumedMs = this.#clock.nowMs();
    };
  }

  /**
   * Call for each accepted connection. Node accepts only one per iteration, so a burst of connections needs many short
   * iterations. During a burst, the scheduler therefore alternates between `SLICE_MS` of normal work and `SLICE_MS` in
   * which it admits no input and skips all rounds.
   */
  recordAccept(): void {
    this.#hasAcceptedInIteration = true;
    this.#burstStartedMs ??= this.#clock.nowMs();
    this.#scheduleRound();
  }

  get #isReservedForAccepts(): boolean {
    return this.#burstStartedMs !== null && (this.#clock.nowMs() - this.#burstStartedMs) % BUDGET_MS >= SLICE_MS;
  }

  #shouldSlowDown(client: Client): boolean {
    return client.usage.memory > HEAVY_CLIENT_BYTES && this.#classes.bulkInput.shouldPause();
  }

  /** Whether the current slice has time left. The first call starts the slice. */
  #hasTime(): boolean {
    if (this.#sliceEndMs !== null) return this.#clock.nowMs() < this.#sliceEndMs;
    this.#startSlice();
    return true;
  }

  #startSlice(): void {
    this.#sliceEndMs ??= this.#clock.nowMs() + SLICE_MS;
    // Even without queued jobs, the round is needed to end the slice.
    this.#scheduleRound();
  }

  #isPaused(queue: Queue): boolean {
    return this.#elapsedPauseSteps < PAUSE_STEPS && queue.shouldPause();
  }

  #mayRun(queue: Queue): boolean {
    return queue.debtMs < BUDGET_MS && !this.#isPaused(queue);
  }

  #runAndCharge<T>(queue: Queue, job: () => T): T {
    const startedMs = this.#clock.nowMs();
    const result = job();
    queue.debtMs += Math.max(MIN_JOB_MS, this.#clock.nowMs() - startedMs);
    return result;
  }

  /**
   * Node runs promise callbacks only between `soon` callbacks. To measure them, a round runs at most one input job per
   * callback. All callbacks are scheduled in advance, because one that is added later would run in the next iteration.
   */
  #scheduleRound(): void {
    if (this.#callbacksLeft > 0) return;
    const { input, bulkInput } = this.#classes;
    const willRunInput = input.jobs.size + bulkInput.jobs.size > 0 && !this.#isReservedForAccepts;
    this.#callbacksLeft = willRunInput ? MAX_INPUT_JOBS_PER_ROUND : 1;
    for (let n = 0; n < this.#callbacksLeft; n += 1) this.#clock.soon(this.#continueRound);
  }

  readonly #continueRound = (): void => {
    if (this.#round === 'NotStarted') {
      this.#round = this.#isReservedForAccepts ? 'Skipped' : 'Running';
      // The slice starts with the first job, so that every round makes progress. A skipped round has no time.
      this.#sliceEndMs = this.#round === 'Running' ? null : Number.NEGATIVE_INFINITY;
    } else if (this.#lastInput !== null) {
      this.#lastInput.queue.debtMs += this.#clock.nowMs() - this.#lastInput.returnedMs;
    }
    this.#lastInput = null;
    for (let queue = this.#pickQueue(); queue !== null && this.#hasTime(); queue = this.#pickQueue()) {
      this.#runAndCharge(queue, queue.jobs.shift()!.job);
      if (queue.isInput) {
        this.#lastInput = { queue, returnedMs: this.#clock.nowMs() };
        break;
      }
    }
    if (--this.#callbacksLeft === 0) this.#endIteration();
  };

  #pickQueue(): Queue | null {
    let next: Queue | null = null;
    for (const queue of this.#queues) {
      if (queue.jobs.size === 0 || !this.#mayRun(queue)) continue;
      if (next === null || queue.debtMs / queue.weight < next.debtMs / next.weight) next = queue;
    }
    return next;
  }

  #endIteration(): void {
    if (this.#round === 'Running' && this.#elapsedPauseSteps === PAUSE_STEPS) this.#elapsedPauseSteps = 0;
    this.#round = 'NotStarted';
    this.#sliceEndMs = null;
    // The next iteration must end here too, to detect the end of the burst.
    if (this.#hasAcceptedInIteration) this.#scheduleRound();
    else this.#burstStartedMs = null;
    this.#hasAcceptedInIteration = false;
    for (const queue of this.#queues) {
      // Each iteration forgives half of the debt, but at most one slice.
      queue.debtMs = Math.min(queue.maxDebtMs, Math.max(queue.debtMs - SLICE_MS, queue.debtMs / 2));
      if (queue.jobs.size === 0) continue;
      if (this.#isPaused(queue)) this.#schedulePauseStep();
      else this.#scheduleRound();
    }
  }

  #schedulePauseStep(): void {
    if (this.#isPauseTimerSet) return;
    this.#isPauseTimerSet = true;
    this.#clock.after(PAUSE_MS / PAUSE_STEPS, () => {
      this.#isPauseTimerSet = false;
      this.#elapsedPauseSteps += 1;
      this.#scheduleRound();
    });
  }
}
