/** Simulated time, randomness, and the record of one run. */
import { Random } from '../simulation/random.ts';
import { Scheduler } from '../simulation/scheduler.ts';

/** The time of day at which every run starts. */
const START_WALL_MS = 1_700_000_000_000;

export class World {
  readonly scheduler = new Scheduler();
  readonly random: Random;
  readonly trace: string[] = [];
  readonly counts = new Map<string, number>();
  /** The first invariant that was violated. */
  failure: string | null = null;
  /** The probability that a request is lost, delayed or duplicated. */
  faultChance = 0;

  constructor(seed: string) {
    this.random = new Random(`standby/${seed}`);
  }

  get wallMs(): number {
    return START_WALL_MS + Math.floor(this.scheduler.nowMs);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.scheduler.after(delayMs, resolve));
  }

  log(text: string): void {
    this.trace.push(`${(this.scheduler.nowMs / 1000).toFixed(3).padStart(9)} ${text}`);
  }

  count(event: string): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
  }

  fail(problem: string): void {
    if (this.failure === null) this.log(`FAILED: ${problem}`);
    this.failure ??= problem;
  }

  /** Runs an actor in the background. An exception fails the run. */
  spawn(actor: Promise<unknown>): void {
    actor.catch((error: unknown) => this.fail(`unexpected error: ${(error as Error).stack}`));
  }
}
