import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import type { Command, Lease, Result } from '../../store/types.ts';
import { LeaseManager } from './lease-manager.ts';

const leases: readonly Lease[] = Array.from({ length: 2500 }, (_, index) => ({
  id: BigInt(index + 1),
  ttlSeconds: 60,
  remainingSeconds: 10,
  epoch: 1,
}));

/** Returns a function that counts the keys of leases. */
function counting(keyCountOf: (id: bigint) => number = () => 1) {
  return async (ids: readonly bigint[]) => new Map(ids.map((id) => [id, keyCountOf(id)]));
}

test('leases renewed in one iteration after a leader change share a few entries', async () => {
  const proposed: Command[] = [];
  const manager = new LeaseManager(
    leases,
    new ManualClock(),
    async (command) => {
      proposed.push(command);
      return { kind: 'Leases', revision: 1 } as unknown as Result;
    },
    counting(),
  );
  const renewed = await Promise.all(leases.map((lease) => manager.renew(lease)));
  assert.ok(renewed.every(Boolean));
  const portions = proposed.map((command) => (command.kind === 'LeaseCheckpoint' ? command.leases : assert.fail()));
  assert.deepEqual(
    portions.map(({ length }) => length),
    [1000, 1000, 500],
  );
  assert.ok(portions.flat().every(({ remainingSeconds }) => remainingSeconds === 60));
  await Promise.all(leases.map((lease) => manager.renew(lease)));
  assert.equal(proposed.length, 3, 'the log now has the full TTL of each lease');
});

test('a renewal is not acknowledged if its entry was refused', async () => {
  const manager = new LeaseManager(leases, new ManualClock(), () => Promise.reject(new Error('refused')), counting());
  await assert.rejects(manager.renew(leases[0]!), /refused/);
});

/** A manager whose leases are overdue, and the entries that it proposes. */
function ending(countKeys = counting()): {
  manager: LeaseManager;
  entries: { ids: bigint[]; reject: (error: Error) => void }[];
} {
  const clock = new ManualClock();
  const entries: { ids: bigint[]; reject: (error: Error) => void }[] = [];
  const manager = new LeaseManager(
    leases,
    clock,
    (command) => {
      const ids = command.kind === 'LeaseExpire' ? command.leases.map(({ id }) => id) : assert.fail();
      return new Promise((_, reject) => entries.push({ ids, reject }));
    },
    countKeys,
  );
  clock.advance(10_000);
  return { manager, entries };
}

test('leases that are due together are expired one entry at a time and only once, however late the outcome', async () => {
  const { manager, entries } = ending();
  const expired: bigint[] = [];
  while (expired.length < leases.length) {
    manager.tick();
    const { ids, reject } = entries.shift()!;
    reject(new RequestError('outcome_unknown', 'no answer from a quorum in time'));
    await new Promise(setImmediate);
    manager.tick();
    assert.equal(entries.length, 0);
    for (const id of ids) manager.gone(id);
    manager.finishExpiry();
    expired.push(...ids);
  }
  manager.tick();
  assert.equal(entries.length, 0);
  assert.equal(new Set(expired).size, leases.length);
});

test('an expiry is retried if its entry was refused or had no effect', async () => {
  const { manager, entries } = ending();
  manager.tick();
  entries[0]!.reject(new RequestError('overloaded', 'many writes wait'));
  await new Promise(setImmediate);
  manager.tick();
  manager.finishExpiry();
  for (let ticks = 0; ticks < leases.length / 4; ticks += 1) {
    manager.tick();
    for (const id of entries.at(-1)!.ids) manager.gone(id);
    manager.finishExpiry();
  }
  const expired = new Set(entries.slice(2).flatMap(({ ids }) => ids));
  assert.equal(expired.size, leases.length);
});

for (const [name, countKeys, sizes] of [
  ['grow to 100 leases if each has one key', counting(), [4, 100, 100, 100, 100, 100, 100]],
  ['stay small if each lease has hundreds of keys', counting(() => 300), [4, 3, 3]],
  ['end a huge lease alone', counting((id) => (id === 50n ? 60_000 : 1)), [4, 45, 1, 100]],
  ['continue if counting fails', () => Promise.reject(new Error('closed')), [4, 4, 4]],
  ['continue if counting hangs', () => new Promise<never>(() => {}), [4, 4, 4]],
] as const) {
  test(`expiry entries ${name}`, async () => {
    const { manager, entries } = ending(countKeys);
    for (const size of sizes) {
      manager.tick();
      const { ids } = entries.shift()!;
      assert.equal(ids.length, size);
      await new Promise(setImmediate);
      for (const id of ids) manager.gone(id);
      manager.finishExpiry();
    }
  });
}
