/**
 * A client that is anonymous, or whose permissions change. It asks for everything regardless, and checks each served
 * request against the permissions. A member that has just started gets every kind of request, because its users may be
 * outdated.
 */

import { readLogChunks } from '../../../node/data-directory/log/chunk-codec.ts';
import type { AuthorizedMember } from '../../../node/server/auth/authorized-member.ts';
import { rangeOf } from '../../../node/store/commands/range-of.ts';
import type { Caller, Permissions } from '../checkers/permissions.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import type { Random } from '../random.ts';
import { call, sleep } from './calls.ts';
import { serve } from './connection.ts';
import { keysUnder } from './prefixes.ts';
import { USERS } from './user-admin.ts';
import { KEY_COUNT } from './workload.ts';
import { putOf, Writer } from './writer.ts';

const TIMEOUT_MS = 500;
const OPTIONS = { timeoutMs: TIMEOUT_MS };

export class RestrictedClient {
  isStopped = false;
  /** Whether the client has stopped sending requests, because only liveness is being checked. */
  isIdle = false;
  readonly #cluster: Cluster;
  readonly #permissions: Permissions;
  readonly #random: Random;
  readonly #writer: Writer;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#permissions = cluster.observers.permissions;
    this.#random = cluster.random.fork('restricted client');
    this.#writer = new Writer(cluster, 'restricted', this.#random, () => this.isIdle);
  }

  /** Does not wait for responses, so that a member that is down delays no request to another. */
  async run(): Promise<void> {
    const random = this.#random;
    const requests = [this.#put, this.#compact, this.#read, this.#read, this.#snapshot, this.#hash, this.#readLog];
    const visited = new WeakSet<object>();
    while (!this.isIdle) {
      const send = (request: (typeof requests)[number], machine: Machine): void =>
        void request.call(this, machine, drawCaller(random));
      if (random.chance(0.3)) send(random.pick(requests), this.#cluster.someMachine(random));
      for (const machine of this.#cluster.machines) {
        const replica = machine.member?.replica;
        if (replica == null || replica.hasCaughtUp || visited.has(replica)) continue;
        visited.add(replica);
        for (const request of requests) send(request, machine);
      }
      await sleep(this.#cluster.world, random.between(0, 20));
    }
  }

  async #put(machine: Machine, caller: Caller): Promise<void> {
    const { oracle } = this.#cluster.observers;
    const [key, value, floor] = [`k${this.#random.below(KEY_COUNT)}`, this.#writer.drawValue(), oracle.floor()];
    const put = putOf(key, value, 0n);
    const response = await this.#writer.write(put, [`${key}=${value}`], machine, caller);
    if (response.kind !== 'Answered' || response.value.kind !== 'Put') return;
    oracle.acknowledgedPut(key, value, response.value.revision, floor);
    const at = this.#permissions.at(response.value.revision);
    this.#permissions.served('a put', caller, { key: put.key, rangeEnd: null, right: 'Write' }, at, at);
  }

  async #compact(machine: Machine, caller: Caller): Promise<void> {
    const revision = this.#cluster.observers.oracle.floor() - this.#random.integer(10, 50);
    if (revision <= 0) return;
    const start = this.#permissions.now();
    const result = await this.#ask(machine, caller, (member) =>
      member.perform('propose', { kind: 'Compact', revision }, OPTIONS),
    );
    if (result?.kind === 'Compact') this.#permissions.served('a compaction', caller, 'Root', start);
  }

  async #read(machine: Machine, caller: Caller): Promise<void> {
    const range = { ...rangeOf(keysUnder(this.#random.pick(['k', 'k1', 'kp/0/']))), limit: 3 };
    const consistency = this.#random.pick(['linearizable', 'serializable'] as const);
    const start = consistency === 'linearizable' ? this.#permissions.now() : 0;
    const result = await this.#ask(machine, caller, (member) =>
      member.perform('range', range, { ...OPTIONS, consistency }),
    );
    if (result === null) return;
    const first = Math.max(start, this.#permissions.at(result.revision));
    this.#permissions.served(`a ${consistency} read`, caller, { ...range, right: 'Read' }, first);
  }

  async #snapshot(machine: Machine, caller: Caller): Promise<void> {
    const header = await this.#ask(machine, caller, async (member) => {
      const source = await member.perform('openSnapshot');
      await source.close();
      return source.header;
    });
    if (header !== null) this.#permissions.served('a snapshot', caller, 'Root', this.#permissions.at(header.revision));
  }

  async #hash(machine: Machine, caller: Caller): Promise<void> {
    const hash = await this.#ask(machine, caller, (member) => member.perform('hash', 0));
    if (hash !== null) this.#permissions.served('a hash', caller, 'Root', this.#permissions.at(hash.revision));
  }

  /** Reads the next chunk of the log, and checks the caller again before it, as the HTTP API does. */
  async #readLog(machine: Machine, caller: Caller): Promise<void> {
    const { oracle } = this.#cluster.observers;
    const reading = new AbortController();
    const last = await this.#ask(machine, caller, async (member) => {
      for await (const entries of readLogChunks(
        await member.perform('readLog', oracle.history.lastIndex, reading.signal),
      )) {
        member.recheck();
        if (entries.length > 0) return entries.at(-1)!;
      }
      return null;
    });
    reading.abort();
    if (last === null) return;
    this.#permissions.served('the log', caller, 'Root', this.#permissions.at(oracle.history.revisionAt(last.index)!));
  }

  /** Returns null if the request is not served. */
  async #ask<T>(machine: Machine, caller: Caller, ask: (member: AuthorizedMember) => Promise<T>): Promise<T | null> {
    const { world } = this.#cluster;
    const response = await call(world, machine, 2 * TIMEOUT_MS, (member) =>
      serve(member, caller, (connection) => ask(connection.member)),
    );
    if (response.kind === 'Answered') return response.value;
    if (['unauthenticated', 'permission_denied'].includes(response.code)) world.count(response.code);
    return null;
  }
}

export function drawCaller(random: Random): Caller {
  return random.pick([null, ...USERS]);
}
