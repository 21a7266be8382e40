import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { QuorateError } from '../errors.ts';
import { mockTime } from '../testing/mock-time.ts';
import { HeldLease } from './lease.ts';

function leases(keepAlive: (id: string) => Promise<{ ttlSeconds: number }>) {
  const revoked: string[] = [];
  return { revoked, keepAlive, revokeLease: async (id: string) => void revoked.push(id) };
}

test('a lease is renewed several times per TTL, and revoked on release', async (t) => {
  const time = mockTime(t);
  let count = 0;
  const fake = leases(async () => {
    count++;
    return { ttlSeconds: 1.5 };
  });
  const lease = new HeldLease(fake, '7', 1.5, performance.now());
  for (let renewals = 1; renewals <= 6; renewals++) {
    time.advance(500);
    await setImmediate();
    assert.equal(count, renewals);
  }
  assert.equal(lease.lost.aborted, false);
  await lease.release();
  assert.deepEqual(fake.revoked, ['7']);
  assert.equal(lease.lost.aborted, false);
});

test('a lease that cannot be renewed is lost when its TTL expires, and not before', async () => {
  const startMs = performance.now();
  const fake = leases(async () => {
    throw new QuorateError('no_leader', 'nobody leads');
  });
  const lease = new HeldLease(fake, '7', 0.15, startMs);
  await once(lease.lost, 'abort');
  assert.ok(performance.now() - startMs >= 149);
  assert.equal(lease.lost.reason.code, 'lease_lost');
});

test('a lease is lost immediately if the cluster no longer has it', async (t) => {
  const time = mockTime(t);
  const fake = leases(async () => {
    throw new QuorateError('lease_not_found', 'no lease 7', { status: 404 });
  });
  const lease = new HeldLease(fake, '7', 1.5, performance.now());
  time.advance(500);
  await once(lease.lost, 'abort');
  assert.match(lease.lost.reason.message, /no lease 7/);
  await lease.release();
});

test('a slow renewal does not postpone the next one', async (t) => {
  const time = mockTime(t);
  const fake = leases(() => new Promise((resolve) => setTimeout(resolve, 4_000, { ttlSeconds: 9 })));
  const keepAlive = t.mock.method(fake, 'keepAlive');
  const lease = new HeldLease(fake, '7', 9, performance.now());
  for (const stepMs of [3_000, 4_000, 1]) {
    time.advance(stepMs);
    await setImmediate();
  }
  assert.equal(keepAlive.mock.callCount(), 2);
  assert.equal(lease.lost.aborted, false);
});
