/**
 * The writes of one client. Each write puts unique values, is retried when that is safe, and is recorded if rejected.
 */

import { createHash } from 'node:crypto';
import { ROOT } from '../../../node/store/commands/auth-state.ts';
import type { Command, DeleteRangeResult, Keys, LeaseId, Put, Result } from '../../../node/store/types.ts';
import type { Oracle } from '../checkers/oracle.ts';
import type { Caller } from '../checkers/permissions.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import type { Random } from '../random.ts';
import { call, MAX_WAIT_MS, type Reply, sleep } from './calls.ts';
import { serve } from './connection.ts';

/** These rejections are not stored under the idempotency key, so an earlier attempt may succeed or have succeeded. */
const NOT_STORED: ReadonlySet<string> = new Set(['no_space', 'auth_outdated']);

export class Writer {
  readonly #name: string;
  readonly #cluster: Cluster;
  readonly #oracle: Oracle;
  readonly #random: Random;
  readonly #isStopped: () => boolean;
  #valueCount = 0;

  /** @param isStopped whether the owning client has stopped retrying */
  constructor(cluster: Cluster, name: string, random: Random, isStopped: () => boolean) {
    this.#name = `${cluster.prefix}${name}`;
    this.#cluster = cluster;
    this.#oracle = cluster.observers.oracle;
    this.#random = random;
    this.#isStopped = isStopped;
  }

  /**
   * Sends a write. With an idempotency key, it is retried on other members until there is a response. Without one, it
   * is sent once.
   * @param values the write's puts, as `key=value`
   */
  async write(
    command: Command,
    values: readonly string[],
    only?: Machine,
    caller: Caller = ROOT,
  ): Promise<Reply<Result>> {
    const { world } = this.#cluster;
    const isIdempotent = this.#random.chance(this.#cluster.plan.idempotentChance);
    const key = `${this.#name}-${this.#valueCount++}`;
    const idempotency = { key, fingerprint: createHash('sha256').update(key).digest() };
    let mayHaveHappened = false;
    for (let attempt = 1; ; attempt++) {
      const machine = only ?? this.#cluster.someMachine(this.#random);
      const options = { timeoutMs: drawTimeoutMs(this.#random), ...(isIdempotent ? { idempotency } : {}) };
      world.trace.add(`client ${this.#name} ${machine.name} ${command.kind} ${values}`);
      const response = await call(world, machine, MAX_WAIT_MS, (member) =>
        serve(member, caller, ({ member: checked, call: { request } }) =>
          checked.perform('propose', command, { ...options, request }),
        ),
      );
      world.trace.add(`client ${this.#name} ${command.kind} ${describe(response)}`);
      world.count(`writes ${response.kind}`);
      if (response.kind === 'Unknown') mayHaveHappened = true;
      const failure = response.kind === 'Answered' && response.value.kind === 'Failed' ? response.value.code : null;
      const isFailed =
        failure !== null && failure !== 'outcome_unknown' && !(NOT_STORED.has(failure) && mayHaveHappened);
      if (isFailed) for (const value of values) this.#oracle.failed(value);
      else if (response.kind === 'Refused' && !mayHaveHappened) for (const value of values) this.#oracle.refused(value);
      if (response.kind === 'Answered') return response;
      if (!isIdempotent || (response.kind === 'Refused' && !mayHaveHappened) || attempt === 8 || this.#isStopped())
        return response;
      await sleep(world, this.#random.between(0, 200));
    }
  }

  /** Deletes ranges and puts keys atomically in one revision. */
  async change(
    deleted: readonly Keys[],
    put: readonly string[],
    { lease = 0n, mostValueBytes }: { readonly lease?: LeaseId; readonly mostValueBytes?: number } = {},
  ): Promise<void> {
    const floor = this.#oracle.floor();
    const value = this.drawValue(mostValueBytes);
    const deletions = deleted.map((keys) => ({ kind: 'DeleteRange', ...keys, returnPrevious: false }) as const);
    const success = [...deletions, ...put.map((key) => putOf(key, value, lease))];
    const response = await this.write(
      { kind: 'Txn', compares: [], success, failure: [] },
      put.map((key) => `${key}=${value}`),
    );
    if (response.kind !== 'Answered' || response.value.kind !== 'Txn') return;
    const { revision, results } = response.value;
    for (const [at, keys] of deleted.entries())
      this.#oracle.acknowledgedDelete(keys, results[at] as DeleteRangeResult, revision, floor);
    for (const key of put) this.#oracle.acknowledgedPut(key, value, revision, floor);
  }

  /** @param mostBytes the maximum padding after the value's name */
  drawValue(mostBytes: number = this.#cluster.plan.maxValueBytes): string {
    const name = `${this.#name}.${this.#valueCount++}`;
    return name + '.'.repeat(this.#random.below(mostBytes));
  }
}

export function drawTimeoutMs(random: Random): number {
  return random.pick([200, 1_000, 3_000]);
}

export function putOf(key: string, value: string, lease: LeaseId): Put {
  return {
    kind: 'Put',
    key: Buffer.from(key),
    value: Buffer.from(value),
    lease,
    returnPrevious: false,
  };
}

function describe(response: Reply<Result>): string {
  if (response.kind !== 'Answered') return `${response.kind} ${response.code}`;
  const { value } = response;
  return value.kind === 'Failed'
    ? `Failed ${value.code}`
    : `${value.kind} ${'revision' in value ? value.revision : ''}`;
}
