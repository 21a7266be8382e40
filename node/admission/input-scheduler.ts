/**
 * Limits the time that one iteration of the event loop spends on new requests. Node reads up to 2 MiB from every
 * connection in each iteration, so hundreds of busy connections would hold up heartbeats for seconds. Once the time is
 * spent, clients continue in turns.
 */
import type { Clock } from '../runtime/clock.ts';
import type { Client } from './client.ts';
import { RoundRobin } from './round-robin.ts';

/** New input gets this much time in each iteration, and so does deferred input. */
const SLICE_MS = 15;
const MAX_TURNS_PER_ITERATION = 128;

export class InputScheduler {
  readonly #clock: Clock;
  readonly #rounds: Pick<Clock, 'soon'>;
  readonly #mustWait: (client: Client) => boolean;
  readonly #deferred = new RoundRobin<{ readonly client: Client; readonly resume: () => void }>();
  #sliceEndMs: number | null = null;
  #isScheduled = false;

  /**
   * @param rounds schedules each round of deferred input
   * @param mustWait whether a client must wait for a round, even if time is left
   */
  constructor(clock: Clock, rounds: Pick<Clock, 'soon'>, mustWait: (client: Client) => boolean) {
    this.#mustWait = mustWait;
    this.#rounds = rounds;
    this.#clock = clock;
  }

  /** Whether the client's input may be processed now. */
  admits(client: Client): boolean {
    return !this.#mustWait(client) && this.#hasTime();
  }

  /** The first call starts a slice. */
  #hasTime(): boolean {
    if (this.#sliceEndMs !== null) return this.#clock.nowMs() < this.#sliceEndMs;
    this.#sliceEndMs = this.#clock.nowMs() + SLICE_MS;
    this.#clock.soon(this.#endSlice);
    return true;
  }

  /** Returns a promise if the client must wait for its turn. */
  turn(client: Client): Promise<void> | undefined {
    return this.admits(client) ? undefined : new Promise((resolve) => this.defer(client, resolve));
  }

  defer(client: Client, resume: () => void): void {
    this.#deferred.push({ client, resume });
    this.#schedule();
  }

  readonly #endSlice = (): void => {
    this.#sliceEndMs = null;
  };

  #schedule(): void {
    if (this.#isScheduled || this.#deferred.size === 0) return;
    this.#isScheduled = true;
    this.#rounds.soon(() => this.#startRound());
  }

  #startRound(): void {
    this.#clock.soon(() => {
      this.#sliceEndMs = this.#clock.nowMs() + SLICE_MS;
    });
    // One callback for each turn, so that the promises of its requests run, and count, before the next turn.
    for (let turn = 0; turn < MAX_TURNS_PER_ITERATION; turn += 1) this.#clock.soon(this.#takeTurn);
    this.#clock.soon(() => {
      this.#endSlice();
      this.#isScheduled = false;
      this.#schedule();
    });
  }

  readonly #takeTurn = (): void => {
    if (this.#deferred.size > 0 && this.#hasTime()) this.#deferred.shift()!.resume();
  };
}
