/**
 * Rejects, holds or ends calls that require a leader (`hasleader`) while the member has none.
 *
 * After `no leader`, clientv3 closes a watch for good. etcd's followers still name a crashed leader when its clients
 * reconnect, but ours are already electing the next one. So an election alone fails no stream of a running member.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberInfo } from '../server/api/types.ts';
import { findRefusal } from '../server/health/effects.ts';
import type { Mode, Traffic } from '../server/health/policy.ts';
import { etcdError } from './errors.ts';
import { type Call, untilAborted } from './grpc/call.ts';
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
  readonly #mode: Mode;
  readonly #electionTimeoutMs: number;
  readonly #streams = new Set<Call>();
  /** The streams that arrived during an election, until they have seen a leader. */
  readonly #heldStreams = new WeakSet<Call>();
  #timer: NodeJS.Timeout | null = null;
  /** Shared by all calls that wait for a leader. */
  #election: Promise<void> | null = null;
  #isStarting: boolean;

  /** @param started until it resolves, `holdCalls` delays the calls that are not rejected here */
  constructor(member: MemberInfo, mode: Mode, electionTimeoutMs: number, started?: Promise<void>) {
    this.#isStarting = started !== undefined;
    void started?.then(() => {
      this.#isStarting = false;
    });
    this.#member = member;
    this.#mode = mode;
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** Checks a new call, and monitors a stream until it ends. @throws GrpcError, RequestError */
  admit(call: Call): void {
    if (!requiresLeader(call)) return;
    if (!this.#waitsForStart(call)) {
      const isElecting = this.#isElecting();
      if ((isElecting && !this.#toleratesElection(call)) || this.#refuses(trafficOf(call))) throw etcdError('noLeader');
      if (isElecting && this.#mode === 'etcd') this.#heldStreams.add(call);
    }
    if (!call.request.isStream) return;
    this.#streams.add(call);
    this.#timer ??= setInterval(() => this.#endRefusedStreams(), this.#electionTimeoutMs).unref();
    call.onAbort(() => this.#leave(call));
  }

  /**
   * Makes admitted calls wait for the next leader:
   * - `quorate node` holds unary calls for up to one election timeout, which also bounds a transfer.
   * - `quorate etcd` holds new streams until a fault refuses them. As in etcd, their first response proves a leader.
   */
  holdDuringElections(methods: Methods): Methods {
    const holdsUnary = this.#mode === 'node';
    const isHeld = (call: Call): boolean =>
      holdsUnary ? requiresLeader(call) && this.#isElecting() : this.#heldStreams.has(call);
    const hold = ({ kind, run }: Method): Method =>
      ({
        kind,
        run: (input: never, call: Call, send: never) =>
          isHeld(call) ? this.#awaitLeader(call).then<unknown>(() => run(input, call, send)) : run(input, call, send),
      }) as Method;
    return Object.fromEntries(
      Object.entries(methods).map(([path, method]) => [
        path,
        (method.kind === 'Unary') === holdsUnary ? hold(method) : method,
      ]),
    );
  }

  #toleratesElection(call: Call): boolean {
    // Quorate's client relies on the gateway's prompt refusal of a unary call to try another member.
    if (this.#mode === 'node') return call.request.isStream || call.isGrpc;
    // The other members may have a leader that a starting one has not heard yet. See `#waitsForStart`.
    const isStarting = this.#isStarting || this.#member.faults().some(({ kind }) => kind === 'CatchingUp');
    return isStarting ? call.path === WATCH : call.request.isStream;
  }

  async #awaitLeader(call: Call): Promise<void> {
    this.#election ??= this.#awaitElection().finally(() => {
      this.#election = null;
    });
    await (call.request.isStream ? untilAborted(this.#election, call) : this.#election);
    if (call.isOver || call.isPastDeadline || this.#isElecting() || this.#refuses(trafficOf(call)))
      throw etcdError('noLeader');
    this.#heldStreams.delete(call);
  }

  async #awaitElection(): Promise<void> {
    const deadlineMs = this.#mode === 'node' ? performance.now() + this.#electionTimeoutMs : Number.POSITIVE_INFINITY;
    while (this.#isElecting() && !this.#refuses('Calls') && performance.now() < deadlineMs)
      await sleep(ELECTION_POLL_MS);
  }

  /**
   * All calls but watches need a prompt refusal, so that their client can try another member before its deadline passes
   * or its lease expires.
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
      // A removal is planned, so its error lets the client resume on another member.
      const error = etcdError(fault.kind === 'Removed' ? 'stopped' : 'noLeader');
      for (const call of [...this.#streams])
        if (trafficOf(call) === traffic && !this.#waitsForStart(call)) call.cancel(error);
    }
  }

  #leave(call: Call): void {
    this.#streams.delete(call);
    if (this.#streams.size > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}
