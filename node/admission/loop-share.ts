/**
 * Limits the synchronous work of one kind in each iteration of the event loop. Within the allowance, jobs run at once.
 * The rest run in later iterations, in turns by client. An expensive job also spends the allowance of later
 * iterations, because replication needs several iterations for each entry.
 */
import type { Clock } from '../runtime/clock.ts';
import type { Client } from './client.ts';
import { RoundRobin } from './round-robin.ts';

/** Does a small piece of work, and returns its cost. It must not throw. */
type Job = () => number;

/** Limits the delay for other clients, such as after the process was paused in the middle of a timed job. */
const MAX_ITERATIONS_PER_JOB = 8;

export class LoopShare {
  readonly #allowance: number;
  readonly #clock: Pick<Clock, 'soon'>;
  readonly #waiting = new RoundRobin<{ readonly client: Client; readonly job: Job }>();
  #spent = 0;
  #isRunning = false;

  constructor(allowance: number, clock: Pick<Clock, 'soon'>) {
    this.#allowance = allowance;
    this.#clock = clock;
  }

  run(client: Client, job: Job): void {
    if (this.#isRunning || this.#spent >= this.#allowance) this.#waiting.push({ client, job });
    else this.#runFrom(job);
  }

  #runFrom(first: Job | undefined): void {
    this.#isRunning = true;
    for (let job = first; job !== undefined; job = this.#waiting.size > 0 ? this.#waiting.shift()?.job : undefined) {
      this.#spent += Math.min(job(), MAX_ITERATIONS_PER_JOB * this.#allowance);
      if (this.#spent < this.#allowance) continue;
      // The allowance is renewed only when it is spent, so that light use schedules nothing.
      this.#clock.soon(this.#renew);
      break;
    }
    this.#isRunning = false;
  }

  readonly #renew = (): void => {
    this.#spent -= this.#allowance;
    if (this.#spent >= this.#allowance) this.#clock.soon(this.#renew);
    else this.#runFrom(this.#waiting.shift()?.job);
  };
}
