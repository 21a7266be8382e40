import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { del, put, range, StoreUnderTest } from '../../testing/store-under-test.ts';
import { advanceWindow, RESULT_LIMITS, RESULT_PERIOD_MS } from './idempotency.ts';
import { IdempotentResults } from './idempotent-results.ts';

const PERIOD = RESULT_PERIOD_MS;
const fingerprint = Buffer.alloc(32, 1);
const keyed = (key: string, timeMs = 0) => ({ timeMs, idempotency: { key, fingerprint } });
async function resultRows({ engine, store }: StoreUnderTest): Promise<number> {
  await store.writeBack();
  return engine.rows.filter(({ key }) => key[0] === 0x64).length;
}

test('a retry gets the original result and changes nothing, even after a restart', async () => {
  const subject = await StoreUnderTest.create();
  const first = await subject.apply(put('a', '1', { returnPrevious: true }), keyed('k'));
  await subject.apply(put('a', '2'));
  assert.deepEqual(await subject.apply(put('a', '1', { returnPrevious: true }), keyed('k')), first);
  await subject.reopen();
  assert.deepEqual(await subject.apply(put('a', '1', { returnPrevious: true }), keyed('k')), first);
  assert.deepEqual(await subject.values(range('a')), ['a=2']);
  assert.equal(subject.store.revision, 3);
});

test('a retry gets the original result before it reaches the engine, without forcing a write', async () => {
  const subject = await StoreUnderTest.create();
  subject.engine.beforeWrite = () => assert.fail('a write was requested');
  const first = await subject.apply(put('a', '1'), keyed('k'));
  await subject.apply(put('b', '2'), keyed('l'));
  assert.deepEqual(await subject.apply(put('a', '1'), keyed('k')), first);
  assert.equal(subject.store.revision, 3);
});

test('a retry within the same batch is executed only once', async () => {
  const subject = await StoreUnderTest.create();
  const [first, second] = await subject.applyAll([put('a', '1'), put('a', '1')], keyed('k'));
  assert.deepEqual(second, first);
  assert.equal(subject.store.revision, 2);
});

test('reusing an idempotency key for a different request is rejected', async () => {
  const subject = await StoreUnderTest.create();
  await subject.apply(put('a', '1'), keyed('k'));
  const other = { idempotency: { key: 'k', fingerprint: Buffer.alloc(32, 2) } };
  const result = await subject.apply(put('a', '2'), other);
  assert.equal(result.kind === 'Failed' && result.code, 'idempotency_key_reused');
});

test('a failure that depends on the state is stored, and one that depends only on the request is not', async () => {
  const subject = await StoreUnderTest.create();
  const refused = await subject.apply({ kind: 'LeaseRevoke', id: 5n }, keyed('k'));
  await subject.apply({ kind: 'LeaseGrant', id: 5n, ttlSeconds: 10 });
  assert.deepEqual(await subject.apply({ kind: 'LeaseRevoke', id: 5n }, keyed('k')), refused);
  await subject.apply(put('', 'x'), keyed('l'));
  assert.equal(subject.store.stats().storedResultCount, 1);
});

test('the result of every command kind is returned again on a retry', async () => {
  const subject = await StoreUnderTest.create();
  const commands = [
    put('a', 'x'.repeat(3000)),
    { ...del('a'), returnPrevious: true },
    { kind: 'Txn', compares: [], success: [put('b', '1'), range('b')], failure: [] } as const,
    { kind: 'Compact', revision: 2 } as const,
    { kind: 'LeaseGrant', id: 1n, ttlSeconds: 9 } as const,
    { kind: 'LeaseRevoke', id: 1n } as const,
    { kind: 'RaiseFormat', format: 2 } as const,
    {
      kind: 'ChangeMembership',
      expectedConfigIndex: 1,
      change: { kind: 'AddLearner', name: 'n4', peerAddress: 'n4:1', incarnation: 'i4' },
    } as const,
  ];
  for (const [n, command] of commands.entries()) {
    const first = await subject.apply(command, keyed(`k${n}`));
    assert.notEqual(first.kind, 'Failed');
    await subject.reopen();
    assert.deepEqual(await subject.apply(command, keyed(`k${n}`)), first);
  }
});

test('results are kept for ten minutes of leader time and gone after twenty, and leader time never goes backward', async () => {
  const subject = await StoreUnderTest.create();
  const startMs = 7 * PERIOD + PERIOD - 1;
  const first = await subject.apply(put('a', '1'), keyed('k', startMs));
  assert.deepEqual(await subject.apply(put('a', '1'), keyed('k', startMs + PERIOD)), first);
  assert.deepEqual(await subject.apply(put('a', '1'), keyed('k', 0)), first);
  assert.equal(subject.store.timeMs, startMs + PERIOD);
  await subject.apply(put('b', '1'), { timeMs: startMs + 2 * PERIOD });
  assert.equal(await resultRows(subject), 0);
  assert.equal(subject.store.stats().storedResultCount, 0);
  const second = await subject.apply(put('a', '1'), keyed('k', startMs + 2 * PERIOD));
  assert.notDeepEqual(second, first);
});

test('a result is never dropped early or kept for more than two periods', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(PERIOD / 2), { maxLength: 80 }), (gapsMs) => {
      const storedResults = new IdempotentResults(
        {
          generation: 0,
          storedResults: [
            { keys: 0, sizeBytes: 0 },
            { keys: 0, sizeBytes: 0 },
          ],
        },
        RESULT_LIMITS,
      );
      const givenMs: number[] = [];
      let nowMs = 0;
      for (const gapMs of gapsMs) {
        nowMs += gapMs;
        storedResults.advance(nowMs);
        for (const [n, atMs] of givenMs.entries()) {
          const isKept = storedResults.find({ key: `k${n}`, fingerprint }) !== null;
          if (nowMs - atMs < PERIOD) assert.ok(isKept);
          if (nowMs - atMs >= 2 * PERIOD) assert.ok(!isKept);
        }
        storedResults.add({ key: `k${givenMs.length}`, fingerprint }, { kind: 'Format', format: 1 });
        givenMs.push(nowMs);
      }
    }),
    { numRuns: 50 },
  );
});

test('at the limit, new keys are rejected and existing ones are still served until a period expires', () => {
  const empty = { keys: 0, sizeBytes: 0 };
  for (const limits of [
    { keys: 2, sizeBytes: 1e9 },
    { keys: 1e9, sizeBytes: 80 },
  ]) {
    const storedResults = new IdempotentResults({ generation: 0, storedResults: [empty, empty] }, limits);
    for (const key of ['k', 'l']) storedResults.add({ key, fingerprint }, { kind: 'Format', format: 1 });
    const refusal = storedResults.find({ key: 'm', fingerprint });
    assert.equal(refusal?.kind === 'Failed' && refusal.code, 'too_many_idempotency_keys');
    assert.deepEqual(storedResults.find({ key: 'k', fingerprint }), { kind: 'Format', format: 1 });
    storedResults.advance(2 * PERIOD);
    assert.equal(storedResults.find({ key: 'm', fingerprint }), null);
  }
});

test('a large jump in leader time empties the window without iterating over each period', () => {
  const window = {
    generation: 3,
    storedResults: [
      { keys: 5, sizeBytes: 9 },
      { keys: 1, sizeBytes: 1 },
    ] as const,
  };
  assert.deepEqual(advanceWindow(window, 1e6 * PERIOD), {
    generation: 1e6,
    storedResults: [
      { keys: 0, sizeBytes: 0 },
      { keys: 0, sizeBytes: 0 },
    ],
  });
  assert.deepEqual(advanceWindow(window, 4 * PERIOD).storedResults[1], window.storedResults[0]);
});
