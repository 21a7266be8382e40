// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { collectGarbage } from '../../../../test/harness/collect-garbage.ts';
import type { Lease } from '../../types.ts';
import { CHECKPOINT_INTERVAL_MS, LeaseClock } from './lease-clock.ts';

function lease(id: bigint, ttlSeconds: number, remainingSeconds = ttlSeconds): Lease {
  return { id, ttlSeconds, remainingSeconds, epoch: Number(id) + 100 };
}

function started(leases: Lease[], nowMs = 0): LeaseClock {
  const clock = new LeaseClock();
  clock.start(leases, nowMs);
  return clock;
}

test('a new leader counts down from the last checkpoint', () => {
  const clock = started([lease(1n, 1000, 10), lease(2n, 5)], 50_000);
  assert.deepEqual(clock.due(54_999), []);
  assert.deepEqual(clock.due(55_000), [{ id: 2n, epoch: 102 }]);
  assert.equal(clock.remainingMs(1n, 55_000), 5000);
  assert.deepEqual(clock.due(60_000), [{ id: 1n, epoch: 101 }]);
});

test('a renewal resets the TTL, except while the expiry is in flight', () => {
  const clock = started([lease(1n, 10)]);
  assert.equal(clock.renew(1n, 9_000), true);
  assert.deepEqual(clock.due(18_999), []);
  assert.deepEqual(clock.due(19_000), [{ id: 1n, epoch: 101 }]);
  assert.equal(clock.isExpiring(1n), true);
  assert.equal(clock.renew(1n, 19_001), false);
  assert.equal(clock.renew(2n, 0), false);
});

test('an expiry is due once and again if it failed, and the lease can be renewed in between', () => {
  const clock = started([lease(1n, 1), lease(2n, 1)]);
  const due = clock.due(1000);
  assert.equal(due.length, 2);
  assert.deepEqual(clock.due(2000), []);
  clock.retryExpiry([...due, { id: 7n, epoch: 1 }], 2000);
  assert.equal(clock.renew(2n, 2000), true);
  assert.deepEqual(clock.due(2000), [{ id: 1n, epoch: 101 }]);
  assert.equal(clock.renew(1n, 2000), false);
});

test('a lease granted again under an old ID does not inherit the old timers', () => {
  const clock = started([lease(1n, 1)]);
  clock.remove(1n);
  clock.add({ ...lease(1n, 100), epoch: 7 }, 500);
  assert.deepEqual(clock.due(50_000), []);
  assert.deepEqual(clock.due(100_500), [{ id: 1n, epoch: 7 }]);
});

test('many leases expire in batches of adjacent IDs, and can be renewed until their batch', () => {
  const ids = Array.from({ length: 240 }, (_, n) => BigInt(((n * 7) % 240) + 1));
  const clock = started(ids.map((id) => lease(id, 1)));
  const first = clock.due(1000);
  assert.deepEqual(
    first.map(({ id }) => id),
    Array.from({ length: 4 }, (_, n) => BigInt(n + 1)),
  );
  clock.setKeyCounts(new Map(clock.listUncounted(1000).map((id) => [id, 1])));
  assert.equal(clock.renew(120n, 1000), true);
  assert.deepEqual(
    [clock.due(1000), clock.due(1000), clock.due(1000), clock.due(1000), clock.due(2000)].map((due) => due.length),
    [100, 100, 35, 0, 1],
  );
});

test('an overdue lease that waits for its expiry does not restart under the next leader', () => {
  const clock = started(Array.from({ length: 5 }, (_, n) => lease(BigInt(n + 1), 60)));
  clock.due(70_000);
  assert.deepEqual([...clock.lastCheckpoints(70_000)], [[{ id: 5n, remainingSeconds: 1 }]]);
});

test('long leases are checkpointed periodically, but short or just renewed ones are not', () => {
  const clock = started([lease(1n, 3600), lease(2n, 300), lease(3n, 3600)]);
  clock.renew(3n, CHECKPOINT_INTERVAL_MS);
  assert.deepEqual(clock.checkpointsDue(CHECKPOINT_INTERVAL_MS - 1), []);
  assert.deepEqual(clock.checkpointsDue(CHECKPOINT_INTERVAL_MS), [{ id: 1n, remainingSeconds: 3300 }]);
  assert.deepEqual(clock.checkpointsDue(CHECKPOINT_INTERVAL_MS), []);
  assert.deepEqual(clock.checkpointsDue(2 * CHECKPOINT_INTERVAL_MS), [
    { id: 1n, remainingSeconds: 3000 },
    { id: 3n, remainingSeconds: 3300 },
  ]);
});

test('before a leadership transfer, every lease below its full TTL is checkpointed', () => {
  const clock = started([lease(1n, 60), lease(2n, 60), lease(3n, 20), lease(4n, 60)]);
  clock.renew(2n, 20_000);
  clock.due(20_000);
  clock.startFullTtlCheckpoint(4n);
  assert.deepEqual(
    [...clock.lastCheckpoints(20_000)],
    [
      [
        { id: 1n, remainingSeconds: 40 },
        { id: 4n, remainingSeconds: 40 },
      ],
    ],
  );
  assert.equal(clock.startFullTtlCheckpoint(1n), true, 'a renewal must be in the log from now on');
  const many = started(Array.from({ length: 2500 }, (_, n) => lease(BigInt(n + 1), 60)));
  assert.deepEqual(
    [...many.lastCheckpoints(1000)].map((portion) => portion.length),
    [1000, 1000, 500],
  );
  assert.deepEqual([...started([lease(1n, 60)]).lastCheckpoints(0)], [], 'no entry is needed');
});

test('a renewal after a checkpoint must be in the log before it is acknowledged', () => {
  const clock = started([lease(1n, 3600), lease(2n, 3600, 60)]);
  assert.equal(clock.startFullTtlCheckpoint(1n), false);
  assert.equal(clock.startFullTtlCheckpoint(2n), true);
  assert.deepEqual(clock.checkpointsDue(CHECKPOINT_INTERVAL_MS), [{ id: 1n, remainingSeconds: 3300 }]);
  assert.equal(clock.startFullTtlCheckpoint(1n), true);
  clock.endFullTtlCheckpoint(1n, false);
  assert.equal(clock.startFullTtlCheckpoint(1n), true);
  assert.deepEqual(
    clock.checkpointsDue(2 * CHECKPOINT_INTERVAL_MS),
    [],
    'a shorter TTL must not follow the full TTL into the log',
  );
  clock.endFullTtlCheckpoint(1n, true);
  assert.equal(clock.startFullTtlCheckpoint(1n), false);
});

test('leases expire on time and never early, matching a naive model', async () => {
  const actions = fc.array(
    fc.record({
      kind: fc.constantFrom('Add', 'Remove', 'Renew', 'Pass'),
      id: fc.bigInt(1n, 6n),
      seconds: fc.integer({ min: 1, max: 20 }),
    }),
    { maxLength: 80 },
  );
  await fc.assert(
    fc.property(actions, (plan) => {
      const clock = started([]);
      const expected = new Map<bigint, { atMs: number; ttlSeconds: number; epoch: number }>();
      let nowMs = 0;
      for (const [epoch, { kind, id, seconds }] of plan.entries()) {
        const known = expected.get(id);
        if (kind === 'Add' && known === undefined) {
          clock.add({ id, ttlSeconds: seconds, remainingSeconds: seconds, epoch }, nowMs);
          expected.set(id, { atMs: nowMs + seconds * 1000, ttlSeconds: seconds, epoch });
        } else if (kind === 'Remove') {
          clock.remove(id);
          expected.delete(id);
        } else if (kind === 'Renew') {
          assert.equal(clock.renew(id, nowMs), known !== undefined);
          if (known !== undefined) known.atMs = nowMs + known.ttlSeconds * 1000;
        } else if (kind === 'Pass') {
          nowMs += seconds * 500;
          const due = [...expected]
            .filter(([, { atMs }]) => atMs <= nowMs)
            .map(([dueId, { epoch: e }]) => ({ id: dueId, epoch: e }));
          const byId = (a: { id: bigint }, b: { id: bigint }): number => Number(a.id - b.id);
          assert.deepEqual([...clock.due(nowMs), ...clock.due(nowMs)].sort(byId), due.sort(byId));
          for (const { id: dueId } of due) {
            expected.delete(dueId);
            clock.remove(dueId);
          }
        }
      }
    }),
  );
});

test('a lease that is renewed after a failed expiry is still checkpointed', () => {
  const clock = started([lease(1n, CHECKPOINT_INTERVAL_MS / 1000 + 1)]);
  const overMs = CHECKPOINT_INTERVAL_MS + 1000;
  const due = clock.due(overMs);
  assert.deepEqual(clock.checkpointsDue(overMs), []);
  clock.retryExpiry(due, overMs);
  clock.renew(1n, overMs);
  assert.deepEqual(clock.checkpointsDue(overMs + CHECKPOINT_INTERVAL_MS), [{ id: 1n, remainingSeconds: 1 }]);
});

test('revoked leases are freed long before their TTL ends', () => {
  const clock = started([lease(1n, 5)]);
  collectGarbage();
  const before = process.memoryUsage().heapUsed;
  for (let id = 2n; id < 50_000n; id += 1n) {
    clock.add(lease(id, 1_000_000), 0);
    clock.remove(id);
  }
  collectGarbage();
  assert.ok(process.memoryUsage().heapUsed - before < 1 << 20);
  assert.deepEqual(clock.due(5000), [{ id: 1n, epoch: 101 }]);
});
