/** The state shared by one simulated run: time, randomness, the trace and the first failure. */
import { Random } from './random.ts';
import { Scheduler } from './scheduler.ts';
import { Trace } from './trace.ts';

export class World {
  readonly random: Random;
  readonly scheduler: Scheduler = new Scheduler();
  readonly trace: Trace;
  /** Event counts by kind, used to verify that a run exercised the intended behavior. */
  readonly counts: Map<string, number> = new Map();
  #failure: string | null = null;

  constructor(seed: string, listener: ((line: string) => void) | null = null) {
    this.random = new Random(seed);
    this.trace = new Trace(this.scheduler, listener);
  }

  get nowMs(): number {
    return this.scheduler.nowMs;
  }

  get failure(): string | null {
    return this.#failure;
  }

  /**
   * Records an invariant violation, which ends the run after this step. It does not throw, because production code
   * could swallow the exception.
   */
  fail(message: string): void {
    this.trace.add(`FAILED ${message}`);
    this.#failure ??= message;
  }

  check(holds: boolean, message: () => string): void {
    if (!holds) this.fail(message());
  }

  count(what: string, by = 1): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + by);
  }
}
