import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import fc from '../../test/fast-check.ts';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { Admission } from './admission.ts';
import type { ClientRequest } from './client-request.ts';
import { FairQueue } from './fair-queue.ts';
import { testAdmission, testClient } from './testing/test-admission.ts';
import { Transfer } from './transfer.ts';

const MIB = 1 << 20;

async function read(request: ClientRequest, mebibytes: number): Promise<void> {
  for (let n = 0; n < mebibytes; n += 1) await request.pace(1000, MIB);
  request.end('OK');
}

test('any mix of large reads finishes within bounded memory, and canceled reads leave nothing behind', () => {
  const job = fc.record({ client: fc.nat(3), size: fc.nat(32), cancelAt: fc.option(fc.nat(40), { freq: 2 }) });
  return fc.assert(
    fc.property(fc.array(job, { minLength: 4, maxLength: 30 }), async (jobs) => {
      const clock = new ManualClock();
      const admission = testAdmission({ budgetBytes: 16 * MIB, maxOversizedBytes: 32 * MIB }, clock);
      const clients = [1, 1, 2, 3].map((n) => testClient(admission, `127.0.0.${n}`));
      const reads = jobs.map(({ client, size, cancelAt }) => {
        const request = admission.begin(clients[client]!, 'Range');
        if (cancelAt !== null) clock.after(cancelAt * 10, () => request.end('Canceled'));
        return read(request, size).catch(() => assert.equal(request.outcome, 'Canceled'));
      });
      for (let step = 0; admission.requests.size > 0; step += 1) {
        assert.ok(step < 5000, 'the reads wait for each other');
        assert.ok(admission.memory.usedBytes <= (16 + 7 + 32) * MIB);
        clock.advance(10);
        await setImmediate();
      }
      await Promise.all(reads);
      assert.deepEqual([admission.memory.usedBytes, admission.memory.waitingCount], [0, 0]);
      assert.deepEqual(
        [0, 1, 2].map(() => admission.largeReads.tryAcquire()),
        [true, true, false],
      );
    }),
  );
});

test('a small read does not wait behind large reads, even of its own client', () => {
  const admission = testAdmission({}, new ManualClock());
  const client = testClient(admission);
  for (let n = 0; n < 1000; n += 1) void read(admission.begin(client, 'Range'), 30);
  assert.equal(admission.begin(client, 'Range').pace(10, 20_000), undefined);
});

test('rows from the cache count as load, but do not make a read large', () => {
  const admission = testAdmission({}, new ManualClock());
  const request = admission.begin(testClient(admission), 'Range');
  request.countUnpacedRows(5000);
  assert.deepEqual([request.pace(10, 0), request.rowsScanned], [undefined, 5010]);
});

for (const [when, progress] of Object.entries({
  'a batch of entries is slow': { batchAgeMs: () => 101, isLagging: () => false },
  'the member lags': { batchAgeMs: () => 0, isLagging: () => true },
})) {
  test(`large reads pause between their slices while ${when}`, async () => {
    const clock = new ManualClock();
    const admission = new Admission({ budgetBytes: MIB, maxOversizedBytes: MIB, maxConnections: 1 }, clock, progress);
    const request = admission.begin(testClient(admission), 'Range');
    const turn = request.pace(1000, 0);
    clock.advance(1000);
    await turn;
    assert.equal(request.queuedMs, 100);
  });
}

test('turns alternate between hosts, and then between their connections', async () => {
  const admission = testAdmission();
  const queue = new FairQueue('jobs', 1, admission.clock);
  const clients = { a: testClient(admission), b: testClient(admission), X: testClient(admission, '127.0.0.2') };
  const order: string[] = [];
  await Promise.all(
    Object.entries(clients).flatMap(([name, client]) =>
      [0, 1, 2].map(() => admission.begin(client, 'Job').runIn(queue, async () => order.push(name))),
    ),
  );
  assert.equal(order.join(''), 'aaXbXaXbb');
});

test('a request that has queued for too long gets a retryable error, and its job never runs', async () => {
  const clock = new ManualClock();
  const admission = testAdmission({}, clock);
  const queue = new FairQueue('jobs', 0, clock);
  const request = admission.begin(testClient(admission), 'Job');
  request.maxQueuedMs = 5000;
  const outcome = request.runIn(queue, async () => assert.fail());
  clock.advance(5000);
  await assert.rejects(outcome, { code: 'overloaded', message: /too many jobs are queued/ });
  assert.deepEqual([request.queuedMs, queue.waitingCount], [5000, 0]);
});

test('a stream that evicts its own stalled response leaves no memory reserved', () => {
  for (const grow of ['tryHold', 'hold', 'overdraw'] as const) {
    for (const bytes of [2 * MIB, 6 * MIB]) {
      const clock = new ManualClock();
      const admission = testAdmission({ budgetBytes: 4 * MIB }, clock);
      const { memory } = admission;
      const request = admission.begin(testClient(admission), 'RangeStream');
      new Transfer(memory, request.client, 'response', () => request.end('Canceled')).resize(3 * MIB);
      clock.advance(60_000);
      request[grow](bytes);
      assert.deepEqual([request.outcome, memory.usedBytes], ['Canceled', 0]);
      assert.ok(memory.reserve(request.client, 'response').overdraw(8 * MIB), 'another reservation may be oversized');
    }
  }
});
