/** Builds the error of a call that ran out of time from the errors of its attempts. */
import { ConnectionRefusedError, type QuorateError } from '../errors.ts';
import type { AttemptLimits, CallBudget } from './call-budget.ts';
import { classifyConnectionError } from './connection-errors.ts';

export class FailureSummary {
  readonly #budget: CallBudget;
  readonly #tokenWaitMs: number;
  readonly #errorsByEndpoint = new Map<string, QuorateError>();

  constructor(budget: CallBudget, tokenWaitMs: number) {
    this.#budget = budget;
    this.#tokenWaitMs = tokenWaitMs;
  }

  /** The last error of each endpoint that has failed. */
  get errorsByEndpoint(): ReadonlyMap<string, QuorateError> {
    return this.#errorsByEndpoint;
  }

  add(endpoint: string, error: QuorateError, { timeoutMs }: AttemptLimits): void {
    // An attempt that the deadline cut short has a less informative error, so keep the previous one.
    const wasShortened = timeoutMs < this.#budget.timeouts.attempt.durationMs;
    if (!wasShortened || !this.#errorsByEndpoint.has(endpoint)) this.#errorsByEndpoint.set(endpoint, error);
  }

  explain(given: QuorateError): QuorateError {
    const errors = [...this.#errorsByEndpoint.values()];
    const replaced = errors.find(({ code }) => code === 'replaced');
    // `replaced` ends a watch, which must outlast an outage of a successor that responds.
    if (replaced !== undefined)
      return errors.find(({ code }) => code !== 'replaced' && code !== 'unreachable') ?? replaced;
    // A standby's refusal would hide the outage of its source.
    const last = given.code === 'follower' ? (errors.findLast(({ code }) => code !== 'follower') ?? given) : given;
    if (last.code !== 'unreachable') return last;
    const reasons = errors.map(({ message }) => message);
    const { hasResponse, timeouts } = this.#budget;
    const timeoutMs = timeouts.call.durationMs;
    // If getting the token took most of the time, say so, because the members are then not the cause.
    if (this.#tokenWaitMs > timeoutMs / 2)
      reasons.push(`getting the token took ${Math.round(this.#tokenWaitMs)} ms of the ${timeoutMs} ms timeout`);
    last.message = `${hasResponse ? '' : 'no member answered: '}${reasons.join('; ')}`;
    const isRefused = !hasResponse && classifyConnectionError(errors.at(-1)) === 'Refused';
    return isRefused ? new ConnectionRefusedError(last) : last;
  }
}
