/** The usage of a member's limits (limit-table.ts), and the one place that every refusal passes. */
import type { Client } from './client.ts';
import { LIMIT_OF_CODE, LIMITS, type LimitName } from './limit-table.ts';

/** An error, which is a refusal if it names a limit or has a limit's code. */
export type Failure = { readonly message: string; readonly limit?: LimitName | undefined; readonly code?: unknown };

type LimitState = {
  readonly name: LimitName;
  /** Null if the limit has no single total. */
  usage: (() => { readonly used: number; readonly limit: number }) | null;
  refusedCount: number;
  lastRefusedAddress: string | null;
};

export class Limits {
  readonly states: ReadonlyMap<LimitName, LimitState> = new Map(
    (Object.keys(LIMITS) as LimitName[]).map((name) => [
      name,
      { name, usage: null, refusedCount: 0, lastRefusedAddress: null },
    ]),
  );
  onRefusal: (limit: LimitName, client: Client, reason: string) => void = () => {};
  /** An error is recorded where it arises if it may never reach an API, and again by the API that sends it. */
  readonly #recorded = new WeakSet<Failure>();

  track(name: LimitName, usage: NonNullable<LimitState['usage']>): void {
    this.states.get(name)!.usage = usage;
  }

  /** Counts and logs a refusal once, ignores other failures, and returns its argument. */
  record<F extends Failure>(client: Client, failure: F): F {
    const name = failure.limit ?? LIMIT_OF_CODE[String(failure.code)];
    if (name === undefined || this.#recorded.has(failure)) return failure;
    this.#recorded.add(failure);
    const state = this.states.get(name)!;
    state.refusedCount += 1;
    state.lastRefusedAddress = client.address;
    this.onRefusal(name, client, failure.message);
    return failure;
  }
}
