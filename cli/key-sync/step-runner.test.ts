import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { StepRunner } from './step-runner.ts';

test('tries again after the client has given up on a rate quota', async (t) => {
  const txn = t.mock.fn(async () => ({ succeeded: true, revision: 7 }));
  txn.mock.mockImplementationOnce(() => Promise.reject(new QuorateError('rate_limited', 'too fast', { status: 429 })));
  const runner = new StepRunner(
    { txn } as unknown as Client,
    () => null,
    () => true,
  );
  await runner.apply([{ key: Buffer.from('a'), modRevision: 2, wanted: null }]);
  assert.deepEqual([txn.mock.callCount(), runner.appliedCount, runner.revisions], [2, 1, [{ first: 7, last: 7 }]]);
});

test('a stop records the transaction in flight, and sends no other', async (t) => {
  const response = Promise.withResolvers<object>();
  const txn = t.mock.fn(() => response.promise);
  const runner = new StepRunner(
    { txn } as unknown as Client,
    () => null,
    () => false,
  );
  const step = [{ key: Buffer.from('a'), modRevision: 2, wanted: null }];
  void runner.apply(step);
  setImmediate(() => response.resolve({ succeeded: true, revision: 7 }));
  await runner.stop();
  assert.deepEqual([runner.revisions, runner.stepInDoubt], [[{ first: 7, last: 7 }], null]);
  await assert.rejects(runner.apply(step), /interrupted/);
  assert.equal(txn.mock.callCount(), 1);
});
