/**
 * A client that grants many leases that expire simultaneously, each with zero, one or many keys. It renews some at the
 * last moment, and sometimes kills the leader at that time.
 */
import type { LeaseId } from '../../../node/store/types.ts';
import type { Oracle } from '../checkers/oracle.ts';
import type { Cluster } from '../cluster.ts';
import type { Random } from '../random.ts';
import { sleep } from './calls.ts';
import type { Faults } from './faults.ts';
import { keepAlive } from './keep-alive.ts';
import { Writer } from './writer.ts';

const KEY_COUNT = 60;
const MOST_KEYS_PER_LEASE = 15;
const MOST_VALUE_BYTES = 20;

export class LeaseBurst {
  isStopped = false;
  isIdle = false;
  readonly #cluster: Cluster;
  readonly #oracle: Oracle;
  readonly #faults: Faults;
  readonly #random: Random;
  readonly #writer: Writer;

  constructor(cluster: Cluster, faults: Faults) {
    this.#cluster = cluster;
    this.#oracle = cluster.observers.oracle;
    this.#faults = faults;
    this.#random = cluster.random.fork('lease crowd');
    this.#writer = new Writer(cluster, 'leases', this.#random, () => this.isStopped);
  }

  async run(): Promise<void> {
    const { world, plan } = this.#cluster;
    while (!this.isStopped) {
      const ttlSeconds = this.#random.integer(1, 2);
      const endMs = world.nowMs + ttlSeconds * 1_000;
      const count = this.isIdle ? 1 : this.#random.integer(1, plan.bursts.leases);
      if (this.#random.chance(0.5)) void this.#killLeaderAt(endMs);
      await Promise.all(Array.from({ length: count }, () => this.#live(ttlSeconds, endMs)));
      await sleep(world, this.#random.between(0, 500));
    }
  }

  /** Runs one lease until about its expiry. */
  async #live(ttlSeconds: number, endMs: number): Promise<void> {
    const { world } = this.#cluster;
    const id = BigInt(`0x${this.#random.hex(12)}`) + 1n;
    const askedMs = world.nowMs;
    const granted = await this.#writer.write({ kind: 'LeaseGrant', id, ttlSeconds }, []);
    if (granted.kind !== 'Answered' || granted.value.kind !== 'Lease') return;
    this.#oracle.leaseHeld(id, askedMs, granted.value.ttlSeconds);
    await this.#attach(id, this.#random.pick([0, 1, this.#random.integer(2, MOST_KEYS_PER_LEASE)]));
    const renewals = this.#random.pick([0, 0, 1, 2]);
    let dueMs = endMs;
    for (let at = 0; at < renewals && !this.isStopped; at++) {
      // Renew just in time or just too late. The leader starts the TTL slightly later than the client.
      await sleep(world, Math.max(0, dueMs + this.#random.between(-20, 80) - world.nowMs));
      dueMs = world.nowMs + ttlSeconds * 1_000;
      await keepAlive(this.#cluster, this.#random, id);
    }
  }

  async #attach(lease: LeaseId, count: number): Promise<void> {
    if (count === 0) return;
    const first = this.#random.below(KEY_COUNT);
    const keys = Array.from({ length: count }, (_, at) => `kl/${String((first + at) % KEY_COUNT).padStart(2, '0')}`);
    await this.#writer.change([], keys, { lease, mostValueBytes: MOST_VALUE_BYTES });
  }

  async #killLeaderAt(endMs: number): Promise<void> {
    const { world, machines } = this.#cluster;
    await sleep(world, Math.max(0, endMs + this.#random.between(-50, 150) - world.nowMs));
    const leader = machines.find(({ member }) => member?.replica?.leader.isSelf);
    if (leader === undefined || this.#faults.isOver) return;
    world.count('leader killed while leases end');
    this.#faults.crash(leader, this.#random);
  }
}
