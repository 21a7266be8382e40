/**
 * Limits the synchronous work of one kind in each iteration of the event loop. Within the allowance, jobs run at once.
 * The rest run in later iterations, in turns by client.
 */
import type { Clock } from '../server/clock.ts';
import type { Client } from './client.ts';
import { RoundRobin } from './round-robin.ts';

/** Does a small piece of work, and returns its cost. It must not throw. */
type Job = () => number;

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
      this.#spent += job();
      if (this.#spent < this.#allowance) continue;
      // The allowance is renewed only when it is spent, so that light use schedules nothing.
      this.#clock.soon(() => {
        this.#spent = 0;
        this.#runFrom(this.#waiting.shift()?.job);
      });
      break;
    }
    this.#isRunning = false;
  }
}
