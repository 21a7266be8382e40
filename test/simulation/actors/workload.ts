/**
 * The clients. Each sends sequential requests to random members, remembers the responses, and checks each one against
 * the oracle.
 */
import { rangeOf } from '../../../node/store/commands/range-of.ts';
import type { Increment, Keys, LeaseId, Txn, TxnOperation } from '../../../node/store/types.ts';
import { nameOfIncrement, type Oracle } from '../checkers/oracle.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import { REQUEST_KINDS, type RequestKind } from '../plan.ts';
import type { Random } from '../random.ts';
import { MAX_WAIT_MS, sleep } from './calls.ts';
import { keepAlive } from './keep-alive.ts';
import { drawPastRevision, readChecked } from './reads.ts';
import { drawTimeoutMs, putOf, Writer } from './writer.ts';

export const KEY_COUNT = 6;
const COUNTERS = ['k-counter', 'k-window'];
/** Amounts are random below this, so that each identifies its request. */
const MAX_AMOUNT = 2 ** 32;

export class Client {
  isStopped = false;
  /** Whether the client pauses longer between requests, because only liveness is being checked. */
  isIdle = false;
  readonly #cluster: Cluster;
  readonly #oracle: Oracle;
  readonly #random: Random;
  readonly #writer: Writer;
  #lease: { readonly id: LeaseId; readonly ttlSeconds: number; untilMs: number } | null = null;
  /** A lease that this client revoked. No member may report it as live afterward. */
  #revokedLease: LeaseId | null = null;
  /** The newest mod revision that this client has seen for each key, used in compares. */
  readonly #seen = new Map<string, number>();
  readonly #serializableAt = new Map<string, number>();

  constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster;
    this.#oracle = cluster.observers.oracle;
    this.#random = cluster.random.fork(`client ${name}`);
    this.#writer = new Writer(cluster, name, this.#random, () => this.isStopped);
  }

  async run(): Promise<void> {
    while (!this.isStopped) {
      await this.#request();
      const thinkMs = this.isIdle ? 100 : this.#cluster.plan.thinkMs;
      await sleep(this.#cluster.world, this.#random.between(0, 2 * thinkMs));
    }
  }

  async #request(): Promise<void> {
    const requests: Record<RequestKind, () => Promise<unknown>> = {
      Put: () => this.put(),
      Delete: () => this.#delete(),
      CompareAndPut: () => this.#compareAndPut(),
      PutTwo: () => this.#putTwo(),
      Read: () => this.#read('linearizable'),
      SerializableRead: () => this.#read('serializable'),
      PastRead: () => this.#readPast(),
      Lease: () => this.#useLease(),
      Compact: () => this.#compact(),
      RaiseRevision: () => this.#raiseRevision(),
      Increment: () => this.#increment(),
      PutThenDelete: () => this.#putThenDelete(),
    };
    const { mixture } = this.#cluster.plan;
    let choice = this.#random.between(
      0,
      REQUEST_KINDS.reduce((sum, kind) => sum + mixture[kind], 0),
    );
    for (const kind of REQUEST_KINDS) {
      choice -= mixture[kind];
      if (choice < 0) {
        await requests[kind]();
        return;
      }
    }
  }

  /** Puts a key. Returns true if the put was acknowledged. */
  async put(machine?: Machine): Promise<boolean> {
    const key = this.#key();
    const value = this.#writer.drawValue();
    const floor = this.#oracle.floor();
    const hasLease = this.#lease !== null && this.#random.chance(0.3);
    const response = await this.#writer.write(
      putOf(key, value, hasLease ? this.#lease!.id : 0n),
      [`${key}=${value}`],
      machine,
    );
    if (response.kind !== 'Answered' || response.value.kind !== 'Put') return false;
    this.#oracle.acknowledgedPut(key, value, response.value.revision, floor);
    this.#seen.set(key, response.value.revision);
    return true;
  }

  async #delete(): Promise<void> {
    const key = this.#key();
    const floor = this.#oracle.floor();
    const response = await this.#writer.write({ kind: 'DeleteRange', ...one(key), returnPrevious: false }, []);
    if (response.kind !== 'Answered' || response.value.kind !== 'DeleteRange') return;
    this.#oracle.acknowledgedDelete(one(key), response.value, response.value.revision, floor);
    this.#seen.set(key, 0);
  }

  /** Puts the key if it is unchanged since last seen, and reads it otherwise. */
  async #compareAndPut(): Promise<void> {
    const key = this.#key();
    const value = this.#writer.drawValue();
    const floor = this.#oracle.floor();
    const compares: Txn['compares'] = [
      { ...one(key), target: 'Mod', comparison: 'Equal', number: this.#seen.get(key) ?? 0 },
    ];
    const txn: Txn = { kind: 'Txn', compares, success: [putOf(key, value, 0n)], failure: [rangeOf(one(key))] };
    const response = await this.#writer.write(txn, [`${key}=${value}`]);
    if (response.kind !== 'Answered' || response.value.kind !== 'Txn') return;
    const { succeeded, revision, results } = response.value;
    const { world } = this.#cluster;
    this.#oracle.compared(compares, succeeded, revision);
    if (succeeded) {
      this.#oracle.acknowledgedPut(key, value, revision, floor);
      this.#seen.set(key, revision);
    } else {
      this.#oracle.failed(`${key}=${value}`);
      const read = results[0];
      if (read?.kind !== 'Range') return world.fail('a failed transaction did not run its else branch');
      this.#oracle.returnedRange(rangeOf(one(key)), read, floor);
      this.#seen.set(key, read.items[0]?.modRevision ?? 0);
    }
  }

  /** Puts two keys in one transaction. No read may see only one of them. */
  async #putTwo(): Promise<void> {
    await this.#writer.change([], [this.#key(), `${this.#key()}+`]);
  }

  async #increment(): Promise<void> {
    const random = this.#random;
    const key = random.pick(COUNTERS);
    const id = BigInt(`0x${random.hex(12)}`) + 1n;
    const increment: Increment = {
      kind: 'Increment',
      key: Buffer.from(key),
      by: random.integer(-MAX_AMOUNT / 4, MAX_AMOUNT),
      max: random.integer(0, 8 * MAX_AMOUNT),
      expiry: key === 'k-window' && random.chance(0.5) ? { id, ttlSeconds: random.integer(1, 3) } : null,
    };
    const [floor, askedMs] = [this.#oracle.floor(), this.#cluster.world.nowMs];
    const response = await this.#writer.write(increment, [nameOfIncrement(increment)]);
    if (response.kind !== 'Answered' || response.value.kind !== 'Increment') return;
    this.#oracle.acknowledgedIncrement(increment, response.value, floor);
    if (response.value.lease === id) this.#oracle.leaseHeld(id, askedMs, increment.expiry!.ttlSeconds);
  }

  /** Puts a key, and deletes it or all keys in the same revision. */
  async #putThenDelete(): Promise<void> {
    const key = this.#key();
    const value = this.#writer.drawValue();
    const keys = this.#random.chance(0.8) ? one(key) : ALL_KEYS;
    const floor = this.#oracle.floor();
    const txnOf = (...success: TxnOperation[]): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });
    const txn = txnOf(txnOf(putOf(key, value, 0n)), txnOf({ kind: 'DeleteRange', ...keys, returnPrevious: false }));
    const response = await this.#writer.write(txn, [`${key}=${value}`]);
    if (response.kind !== 'Answered' || response.value.kind !== 'Txn') return;
    this.#oracle.acknowledgedPut(key, value, response.value.revision, floor);
    this.#cluster.world.count('puts deleted in their revision');
  }

  async #read(consistency: 'linearizable' | 'serializable'): Promise<void> {
    const { world } = this.#cluster;
    const keys = this.#random.chance(0.5) ? one(this.#key()) : ALL_KEYS;
    const machine = this.#cluster.someMachine(this.#random);
    const processName = `${machine.name} ${machine.process?.number}`;
    const options = { timeoutMs: drawTimeoutMs(this.#random), consistency };
    const response = await readChecked(this.#cluster, machine, rangeOf(keys), options);
    if (response === null) return;
    world.count(`${consistency} reads`);
    const { revision, items } = response;
    for (const item of items) this.#seen.set(item.key.toString('latin1'), item.modRevision);
    if (consistency === 'linearizable') return;
    const before = this.#serializableAt.get(processName) ?? 0;
    world.check(
      revision >= before,
      () => `serializable reads of ${processName} went back from revision ${before} to ${revision}`,
    );
    this.#serializableAt.set(processName, revision);
  }

  async #readPast(): Promise<void> {
    const revision = drawPastRevision(this.#cluster, this.#random);
    const range = rangeOf(one(this.#key()), revision);
    const machine = this.#cluster.someMachine(this.#random);
    const options = { timeoutMs: drawTimeoutMs(this.#random), consistency: 'linearizable' } as const;
    const response = await readChecked(this.#cluster, machine, range, options);
    if (response !== null) this.#cluster.world.count('past reads');
  }

  async #useLease(): Promise<void> {
    const { world } = this.#cluster;
    const lease = this.#lease;
    const askedMs = world.nowMs;
    if (lease === null && this.#revokedLease !== null && this.#random.chance(0.7)) {
      await keepAlive(this.#cluster, this.#random, this.#revokedLease);
    } else if (lease === null) {
      const id = BigInt(`0x${this.#random.hex(12)}`) + 1n;
      const response = await this.#writer.write({ kind: 'LeaseGrant', id, ttlSeconds: this.#random.integer(1, 3) }, []);
      if (response.kind !== 'Answered' || response.value.kind !== 'Lease') return;
      const { ttlSeconds } = response.value;
      this.#lease = { id, ttlSeconds, untilMs: askedMs + this.#random.between(0, this.#random.pick([300, 8_000])) };
      this.#oracle.leaseHeld(id, askedMs, ttlSeconds);
    } else if (world.nowMs > lease.untilMs) {
      this.#lease = null;
      if (this.#random.chance(0.5)) {
        this.#revokedLease = lease.id;
        await this.#writer.write({ kind: 'LeaseRevoke', id: lease.id }, []);
      }
    } else {
      await keepAlive(this.#cluster, this.#random, lease.id);
    }
  }

  async #compact(): Promise<void> {
    const revision = this.#oracle.floor() - this.#random.integer(0, 20);
    if (revision > 0) await this.#writer.write({ kind: 'Compact', revision }, []);
  }

  /** The cluster has sometimes passed the revision already, as when the request is a late duplicate. */
  async #raiseRevision(): Promise<void> {
    const revision = this.#oracle.floor() + this.#random.pick([1, 5, 1_000]);
    const response = await this.#writer.write({ kind: 'RaiseRevision', revision }, []);
    if (response.kind === 'Answered' && response.value.kind === 'Compact')
      this.#cluster.world.count('raised revisions');
  }

  #key(): string {
    return `k${this.#random.below(KEY_COUNT)}`;
  }
}

/** Reads and checks all keys on a member. */
export async function checkContent(cluster: Cluster, machine: Machine): Promise<void> {
  await readChecked(cluster, machine, rangeOf(ALL_KEYS), { timeoutMs: MAX_WAIT_MS, consistency: 'serializable' });
}

export const ALL_KEYS: Keys = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };

function one(key: string): Keys {
  return { key: Buffer.from(key), rangeEnd: null };
}
