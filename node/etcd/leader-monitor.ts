/** Ends streams that require a leader (`hasleader`) when the member loses its leader. */
import type { MemberInfo } from '../server/types.ts';
import { etcdError } from './errors.ts';
import type { Call } from './grpc/call.ts';

export class LeaderMonitor {
  readonly #member: MemberInfo;
  readonly #electionTimeoutMs: number;
  readonly #calls = new Set<Call>();
  #timer: NodeJS.Timeout | null = null;

  constructor(member: MemberInfo, electionTimeoutMs: number) {
    this.#member = member;
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** @throws GrpcError, RequestError when there is no leader */
  assertLeader({ toleratesElection }: { readonly toleratesElection: boolean }): void {
    const isElecting = this.#member.position().leader === 0;
    if ((isElecting && !toleratesElection) || this.#member.outage() !== null) throw etcdError('noLeader');
  }

  /** Monitors a streaming call until it ends. */
  watch(call: Call): void {
    this.#calls.add(call);
    this.#timer ??= setInterval(() => this.#checkLeader(), this.#electionTimeoutMs).unref();
    call.onAbort(() => this.#leave(call));
  }

  #checkLeader(): void {
    try {
      this.#member.assertHasLeader();
    } catch {
      // A removal is planned, and `no leader` would make clientv3 close the stream for good.
      const error = etcdError(this.#member.outage() === 'Removed' ? 'stopped' : 'noLeader');
      for (const call of [...this.#calls]) call.cancel(error);
    }
  }

  #leave(call: Call): void {
    this.#calls.delete(call);
    if (this.#calls.size > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}
