/** Forwards keep-alives to a remote leader. All that arrive in one event loop iteration share one call. */
import type { LeaseId } from '../../store/types.ts';
import type { Clock } from '../clock.ts';
import { UnknownCall } from '../peers/calls.ts';
import type { CallBody, CallResult } from '../peers/member-calls.ts';
import { leaseNotFound } from './leader-calls.ts';

type AskLeader = <N extends 'keepAlive' | 'keepAlives'>(
  name: N,
  body: CallBody<N>,
  timeoutMs: number,
) => Promise<CallResult<N>>;

type Waiting = {
  readonly lease: LeaseId;
  readonly timeoutMs: number;
  readonly resolve: (renewed: { readonly ttlSeconds: number }) => void;
  readonly reject: (error: unknown) => void;
};

export class LeaseRenewals {
  readonly #clock: Clock;
  readonly #askLeader: AskLeader;
  #arrived: Waiting[] = [];

  constructor(clock: Clock, askLeader: AskLeader) {
    this.#clock = clock;
    this.#askLeader = askLeader;
  }

  renew(lease: LeaseId, timeoutMs: number): Promise<{ readonly ttlSeconds: number }> {
    return new Promise((resolve, reject) => {
      this.#arrived.push({ lease, timeoutMs, resolve, reject });
      if (this.#arrived.length === 1) this.#clock.soon(this.#send);
    });
  }

  readonly #send = (): void => {
    const arrived = this.#arrived;
    this.#arrived = [];
    // Group keep-alives by timeout, so that no caller waits longer than it asked to. Most callers use the same timeout.
    const [{ timeoutMs }] = arrived as [Waiting];
    if (arrived.every((waiting) => waiting.timeoutMs === timeoutMs)) return void this.#ask(arrived, timeoutMs);
    for (const [sharedMs, waiting] of Map.groupBy(arrived, (one) => one.timeoutMs)) void this.#ask(waiting, sharedMs);
  };

  async #ask(waiting: readonly Waiting[], timeoutMs: number): Promise<void> {
    try {
      const leases = waiting.map(({ lease }) => lease.toString());
      const renewed = await this.#askLeader('keepAlives', { leases }, timeoutMs);
      waiting.forEach(({ lease, resolve, reject }, n) => {
        const ttlSeconds = renewed[n] ?? null;
        if (ttlSeconds === null) reject(leaseNotFound(lease));
        else resolve({ ttlSeconds });
      });
    } catch (error) {
      if (error instanceof UnknownCall) this.#askOneByOne(waiting);
      else for (const { reject } of waiting) reject(error);
    }
  }

  /** Renews each lease with its own call, which an older leader requires during an upgrade. */
  #askOneByOne(waiting: readonly Waiting[]): void {
    for (const { lease, timeoutMs, resolve, reject } of waiting) {
      this.#askLeader('keepAlive', { lease: lease.toString() }, timeoutMs).then(resolve, reject);
    }
  }
}
