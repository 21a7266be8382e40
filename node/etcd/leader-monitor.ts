/** Rejects, holds or ends calls that require a leader (`hasleader`) while the member has none. */

import { setTimeout as sleep } from 'node:timers/promises';
import { findRefusal } from '../server/health/effects.ts';
import type { Traffic } from '../server/health/policy.ts';
import type { MemberInfo } from '../server/types.ts';
import { etcdError } from './errors.ts';
import type { Call } from './grpc/call.ts';
import type { Method, Methods } from './grpc/method.ts';

export const KEEP_ALIVE = '/etcdserverpb.Lease/LeaseKeepAlive';
export const WATCH = '/etcdserverpb.Watch/Watch';

const ELECTION_POLL_MS = 10;

export function requiresLeader(call: Call): boolean {
  return call.metadata('hasleader') === 'true';
}

function trafficOf(call: Call): Traffic {
  return call.path === KEEP_ALIVE ? 'KeepAlives' : 'Calls';
}

export class LeaderMonitor {
  readonly #member: MemberInfo;
  readonly #electionTimeoutMs: number;
  readonly #calls = new Set<Call>();
  #timer: NodeJS.Timeout | null = null;
  /** Shared by all calls that wait for a leader. */
  #election: Promise<void> | null = null;
  #isStarting: boolean;

  /** @param started until it resolves, `holdCalls` delays the calls that are not rejected here */
  constructor(member: MemberInfo, electionTimeoutMs: number, started?: Promise<void>) {
    this.#isStarting = started !== undefined;
    void started?.then(() => {
      this.#isStarting = false;
    });
    this.#member = member;
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** @throws GrpcError, RequestError when there is no leader */
  assertLeader(call: Call, { toleratesElection }: { readonly toleratesElection: boolean }): void {
    if (this.#waitsForStart(call)) return;
    if ((this.#isElecting() && !toleratesElection) || this.#refuses(trafficOf(call))) throw etcdError('noLeader');
  }

  /** Monitors a streaming call until it ends. */
  watch(call: Call): void {
    this.#calls.add(call);
    this.#timer ??= setInterval(() => this.#endRefusedStreams(), this.#electionTimeoutMs).unref();
    call.onAbort(() => this.#leave(call));
  }

  /** Makes unary calls that require a leader wait for up to one election timeout, which also bounds a transfer. */
  holdDuringElections(methods: Methods): Methods {
    const hold = (method: Method): Method =>
      method.kind !== 'Unary'
        ? method
        : {
            kind: 'Unary',
            run: (message, call) =>
              requiresLeader(call) && this.#isElecting()
                ? this.#awaitLeader(call).then(() => method.run(message, call))
                : method.run(message, call),
          };
    return Object.fromEntries(Object.entries(methods).map(([path, method]) => [path, hold(method)]));
  }

  async #awaitLeader(call: Call): Promise<void> {
    this.#election ??= this.#awaitElection().finally(() => {
      this.#election = null;
    });
    await this.#election;
    if (call.isOver || call.isPastDeadline) throw etcdError('noLeader');
    this.assertLeader(call, { toleratesElection: false });
  }

  async #awaitElection(): Promise<void> {
    const deadlineMs = performance.now() + this.#electionTimeoutMs;
    while (this.#isElecting() && !this.#refuses('Calls') && performance.now() < deadlineMs)
      await sleep(ELECTION_POLL_MS);
  }

  /**
   * After `no leader`, clientv3 closes a watch for good. All other calls need a prompt refusal, so that their client can
   * try another member before its deadline passes or its lease expires.
   */
  #waitsForStart(call: Call): boolean {
    return this.#isStarting && call.path === WATCH;
  }

  #isElecting(): boolean {
    return this.#member.position().leader === 0;
  }

  #refuses(traffic: Traffic): boolean {
    return findRefusal(this.#member.faults(), traffic) !== null;
  }

  #endRefusedStreams(): void {
    const faults = this.#member.faults();
    for (const traffic of ['KeepAlives', 'Calls'] as const) {
      const fault = findRefusal(faults, traffic);
      if (fault === null) continue;
      // A removal is planned, and `no leader` would make clientv3 close the stream for good.
      const error = etcdError(fault.kind === 'Removed' ? 'stopped' : 'noLeader');
      for (const call of [...this.#calls])
        if (trafficOf(call) === traffic && !this.#waitsForStart(call)) call.cancel(error);
    }
  }

  #leave(call: Call): void {
    this.#calls.delete(call);
    if (this.#calls.size > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}
