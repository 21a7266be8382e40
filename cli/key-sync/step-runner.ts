/** Applies steps (batches of changes) within the cluster's quotas and transaction limits, and records them for the undo. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { UnknownOutcomeError } from '../unknown-outcome.ts';
import { appendRange, type RevisionRange, type Revisions } from './revisions.ts';
import { runStep } from './run-step.ts';
import { putsIn, type Step } from './steps.ts';
import { ChangedKeys } from './undo.ts';
import type { WriteRateOf } from './write-rate.ts';

export class StepRunner {
  /** The number of changes applied so far. */
  appliedCount = 0;
  readonly changedKeys = new ChangedKeys();
  /** The step that has been sent and whose outcome is not known. */
  stepInDoubt: Step | null = null;
  readonly #revisions: RevisionRange[] = [];
  readonly #client: Client;
  readonly #writeRateOf: WriteRateOf;
  readonly #isThrottled: () => boolean;
  /**
   * The maximum number of changes per transaction. The members' limits are unknown, so this is lowered when they reject
   * a transaction as too large.
   */
  #maxChanges = Number.POSITIVE_INFINITY;
  #pauseMs = 0;
  #isStopped = false;
  #lastTransaction: Promise<void> = Promise.resolve();

  /** @param isThrottled whether a member has responded with `rate_limited` so far */
  constructor(client: Client, writeRateOf: WriteRateOf, isThrottled: () => boolean) {
    this.#client = client;
    this.#writeRateOf = writeRateOf;
    this.#isThrottled = isThrottled;
  }

  /** The revisions of the applied transactions. The list grows in place. */
  get revisions(): Revisions {
    return this.#revisions;
  }

  /** Sends no further transaction, and resolves when the current one has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.allSettled([this.#lastTransaction]);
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
    if (this.#isStopped) throw new UserError('the command was interrupted');
    try {
      this.#lastTransaction = this.#send(step);
      await this.#lastTransaction;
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
    this.#pauseMs = writesPerSecond === null ? 0 : (1000 * putsIn(step)) / writesPerSecond;
    return 'Applied';
  }

  async #send(step: Step): Promise<void> {
    this.stepInDoubt = step;
    const revision = await runStep(this.#client, step).catch((error: unknown) => {
      if (!(error instanceof UnknownOutcomeError)) this.stepInDoubt = null;
      throw error;
    });
    this.stepInDoubt = null;
    appendRange(this.#revisions, { first: revision, last: revision });
    for (const { key } of step) this.changedKeys.add(key);
    this.appliedCount += step.length;
  }
}
