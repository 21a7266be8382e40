import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { RequestError } from '../../runtime/request-error.ts';
import type { Command, Lease, Result } from '../../store/types.ts';
import { LeaseManager } from './lease-manager.ts';

const leases: readonly Lease[] = Array.from({ length: 2500 }, (_, index) => ({
  id: BigInt(index + 1),
  ttlSeconds: 60,
  remainingSeconds: 10,
  epoch: 1,
}));

test('leases renewed in one iteration after a leader change share a few entries', async () => {
  const proposed: Command[] = [];
  const manager = new LeaseManager(leases, new ManualClock(), async (command) => {
    proposed.push(command);
    return { kind: 'Leases', revision: 1 } as unknown as Result;
  });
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
  const manager = new LeaseManager(leases, new ManualClock(), () => Promise.reject(new Error('refused')));
  await assert.rejects(manager.renew(leases[0]!), /refused/);
});

/** A manager whose leases are overdue, and the entries that it proposes. */
function ending(): { manager: LeaseManager; entries: { ids: bigint[]; reject: (error: Error) => void }[] } {
  const clock = new ManualClock();
  const entries: { ids: bigint[]; reject: (error: Error) => void }[] = [];
  const manager = new LeaseManager(leases, clock, (command) => {
    const ids = command.kind === 'LeaseExpire' ? command.leases.map(({ id }) => id) : assert.fail();
    return new Promise((_, reject) => entries.push({ ids, reject }));
  });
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
    manager.expiryApplied(0);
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
  manager.expiryApplied(0);
  for (let ticks = 0; ticks < 30; ticks += 1) {
    manager.tick();
    for (const id of entries.at(-1)!.ids) manager.gone(id);
    manager.expiryApplied(0);
  }
  const expired = new Set(entries.slice(2).flatMap(({ ids }) => ids));
  assert.equal(expired.size, leases.length);
});

for (const [name, keysPerLease, sizes] of [
  ['grow to 100 leases if each has one key', [1, 1, 1, 1], [4, 20, 100, 100]],
  ['stay small if each lease has hundreds of keys', [300, 300, 300], [4, 3, 3]],
  ['shrink to one huge lease, and grow again', [0, 60_000, 60_000, 1, 1, 1], [4, 20, 1, 1, 5, 25]],
] as const) {
  test(`expiry entries ${name}`, () => {
    const { manager, entries } = ending();
    for (const keys of keysPerLease) {
      manager.tick();
      const { ids } = entries.at(-1)!;
      for (const id of ids) manager.gone(id);
      manager.expiryApplied(ids.length * keys);
    }
    assert.deepEqual(
      entries.map(({ ids }) => ids.length),
      sizes,
    );
  });
}

test('each burst of expiries starts with a few leases', () => {
  const { manager, entries } = ending();
  manager.tick();
  for (const { id } of leases) manager.gone(id);
  manager.expiryApplied(0);
  manager.tick();
  for (const lease of leases) manager.granted({ ...lease, remainingSeconds: 0 });
  manager.tick();
  assert.deepEqual(
    entries.map(({ ids }) => ids.length),
    [4, 4],
  );
});
