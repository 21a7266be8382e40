/** A client that knows only the members of the healthy quorum, and fails over between them. */
import { ROOT } from '../../../node/store/commands/auth-state.ts';
import { range } from '../../../node/store/testing/store-under-test.ts';
import type { Command } from '../../../node/store/types.ts';
import { call, sleep } from '../actors/calls.ts';
import { type Connection, serve } from '../actors/connection.ts';
import { Watcher } from '../actors/watcher.ts';
import { putOf } from '../actors/writer.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import { FOREVER_MS } from './permanent-faults.ts';

const LEASE = 1n << 60n;
/** The ratio of the default request timeout to the default election timeout. */
const REQUEST_ELECTION_TIMEOUTS = 5;
const LEASE_ELECTION_TIMEOUTS = 6;

export class QuorumClient {
  readonly ttlSeconds: number;
  /** When the last acknowledged keep-alive was sent. */
  renewedMs = 0;
  readonly watcher: Watcher;
  readonly #cluster: Cluster;
  readonly #quorum: readonly Machine[];
  readonly #timeoutMs: number;
  #failures = 0;
  #valueCount = 0;

  constructor(cluster: Cluster, quorum: readonly Machine[]) {
    const { electionTimeoutMs } = cluster.plan;
    this.#cluster = cluster;
    this.#quorum = quorum;
    this.#timeoutMs = REQUEST_ELECTION_TIMEOUTS * electionTimeoutMs;
    this.ttlSeconds = Math.max(2, Math.ceil((LEASE_ELECTION_TIMEOUTS * electionTimeoutMs) / 1000));
    let watches = 0;
    const nextMachine = (): Machine => quorum[watches++ % quorum.length]!;
    // A real client takes silence for an idle cluster, so it leaves a member only when that member ends the watch.
    this.watcher = new Watcher(cluster, 'quorum', { nextMachine, maxSilenceMs: FOREVER_MS });
    this.watcher.isEager = true;
  }

  get hasLostLease(): boolean {
    return this.#cluster.observers.oracle.history.leaseEnds.has(LEASE);
  }

  /** Resolves to the put's revision. */
  async put(key: string): Promise<number> {
    const { oracle } = this.#cluster.observers;
    const floor = oracle.floor();
    for (;;) {
      const value = `quorum.${this.#valueCount++}`;
      const result = await this.#propose(putOf(key, value, 0n));
      if (result?.kind !== 'Put') continue;
      oracle.acknowledgedPut(key, value, result.revision, floor);
      return result.revision;
    }
  }

  async read(key: string): Promise<void> {
    const { oracle } = this.#cluster.observers;
    const floor = oracle.floor();
    const options = { timeoutMs: this.#timeoutMs, consistency: 'linearizable' } as const;
    for (;;) {
      const result = await this.#attempt(({ member }) => member.perform('range', range(key), options));
      if (result !== null) return oracle.returnedRange(range(key), result, floor);
    }
  }

  /** The keep-alives start before the grant, whose response may be lost. */
  async holdLease(): Promise<void> {
    void this.#keepAlive();
    for (;;) {
      const result = await this.#propose({ kind: 'LeaseGrant', id: LEASE, ttlSeconds: this.ttlSeconds });
      if (result?.kind === 'Lease' || (result?.kind === 'Failed' && result.code === 'lease_exists')) return;
    }
  }

  /** Like the real client, renews after a third of the TTL, and divides the rest among the members. */
  async #keepAlive(): Promise<void> {
    const { world, observers, plan } = this.#cluster;
    const intervalMs = (1000 * this.ttlSeconds) / 3;
    const timeoutMs = (2 * intervalMs) / this.#quorum.length;
    for (let failures = 0; !this.#cluster.isOver;) {
      const askedMs = world.nowMs;
      const machine = this.#quorum[failures % this.#quorum.length]!;
      const result = await this.#send(
        machine,
        ({ member }) => member.perform('keepAlive', LEASE, { timeoutMs }),
        timeoutMs,
      );
      if (result === null) {
        failures += 1;
        await sleep(world, plan.heartbeatIntervalMs);
        continue;
      }
      observers.oracle.leaseHeld(LEASE, askedMs, result.ttlSeconds);
      this.renewedMs = askedMs;
      await sleep(world, Math.max(0, askedMs + intervalMs - world.nowMs));
    }
  }

  #propose(command: Command) {
    return this.#attempt(({ member, call: { request } }) =>
      member.perform('propose', command, { timeoutMs: this.#timeoutMs, request }),
    );
  }

  /** After a failure, the next attempt goes to the next member. */
  async #attempt<T>(request: (connection: Connection) => Promise<T>): Promise<T | null> {
    const result = await this.#send(this.#quorum[this.#failures % this.#quorum.length]!, request);
    if (result !== null) return result;
    this.#failures += 1;
    await sleep(this.#cluster.world, this.#cluster.plan.heartbeatIntervalMs);
    return null;
  }

  async #send<T>(
    machine: Machine,
    request: (connection: Connection) => Promise<T>,
    timeoutMs = this.#timeoutMs,
  ): Promise<T | null> {
    const { world } = this.#cluster;
    const reply = await call(world, machine, timeoutMs, (member) => serve(member, ROOT, request));
    if (reply.kind === 'Answered') return reply.value;
    world.trace.add(`client quorum ${machine.name} ${reply.code}`);
    return null;
  }
}
