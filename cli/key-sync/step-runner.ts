/** Applies the steps (batches of changes) of a rewind or an import within the cluster's quotas and transaction limits. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { runStep } from './run-step.ts';
import { putsIn, type Step } from './steps.ts';
import type { WriteRateOf } from './write-rate.ts';

export class StepRunner {
  /** The number of changes applied so far. */
  appliedCount = 0;
  /** The revision of the last transaction. */
  revision = 0;
  readonly #client: Client;
  readonly #writeRateOf: WriteRateOf;
  readonly #isThrottled: () => boolean;
  /**
   * The maximum number of changes per transaction. The members' limits are unknown, so this is lowered when they reject
   * a transaction as too large.
   */
  #maxChanges = Number.POSITIVE_INFINITY;
  #pauseMs = 0;

  /** @param isThrottled whether a member has responded with `rate_limited` so far */
  constructor(client: Client, writeRateOf: WriteRateOf, isThrottled: () => boolean) {
    this.#client = client;
    this.#writeRateOf = writeRateOf;
    this.#isThrottled = isThrottled;
  }

  /** Applies the step in one transaction if possible, and otherwise in halves. */
  async apply(step: Step): Promise<void> {
    const writesPerSecond = this.#writeRateOf(step.map(({ key }) => key));
    // A transaction with many puts can overshoot the rate quota and so block other writers. Single puts cannot.
    const maxPuts = writesPerSecond ?? (this.#isThrottled() ? 1 : Number.POSITIVE_INFINITY);
    if (step.length <= this.#maxChanges && putsIn(step) <= maxPuts) {
      const outcome = await this.#attempt(step, writesPerSecond);
      if (outcome === 'Applied') return;
      if (outcome === 'RateLimited') return this.apply(step);
    }
    const half = Math.ceil(step.length / 2);
    await this.apply(step.slice(0, half));
    await this.apply(step.slice(half));
  }

  async #attempt(step: Step, writesPerSecond: number | null): Promise<'Applied' | 'RateLimited' | 'TooLarge'> {
    if (this.#pauseMs > 0) await sleep(this.#pauseMs);
    try {
      this.revision = await runStep(this.#client, step);
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      if (error.code === 'rate_limited') {
        this.#pauseMs = 1000;
        return 'RateLimited';
      }
      if (step.length === 1) throw error;
      // The quota check ignores the space that a transaction's own deletes free, so the halves may fit even if the
      // whole does not.
      if (error.code === 'limit_reached') return 'TooLarge';
      if (error.code !== 'invalid_request' && error.code !== 'too_large') throw error;
      this.#maxChanges = Math.ceil(step.length / 2);
      return 'TooLarge';
    }
    this.appliedCount += step.length;
    this.#pauseMs = writesPerSecond === null ? 0 : (1000 * putsIn(step)) / writesPerSecond;
    return 'Applied';
  }
}
