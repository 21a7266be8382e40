// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { collectGarbage } from '../../../test/harness/collect-garbage.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import type { Admission } from '../../admission/admission.ts';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { THRESHOLDS } from '../engine/thresholds.ts';
import { put, range, StoreUnderTest, UNCACHED_OPTIONS } from '../testing/store-under-test.ts';
import type { Range, RangeResult, Txn } from '../types.ts';
import { chunksOf, type EncodeItems, type ReadContext, totalBytes } from './encoded-pages.ts';
import { pacedRead, TooLargeToHold, type WrapReader } from './paced-read.ts';

const MIB = 1 << 20;
const KEYS = Array.from({ length: 3000 }, (_, n) => `k${1000 + n}`);
const VALUE_BYTES = 2000;
const LEASE = 7n;

const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, blockSizes: THRESHOLDS.blockSizes });
await subject.apply({ kind: 'LeaseGrant', id: LEASE, ttlSeconds: 60 });
await subject.applyAll(KEYS.map((key) => put(key, key.padEnd(VALUE_BYTES), { lease: LEASE })));
await subject.applyAll([put('large', 'x'.repeat(MIB)), put('large', 'y'.repeat(MIB)), put('small/a', 'v')]);
test.beforeEach(() => subject.reopen(UNCACHED_OPTIONS));

type Read<T> = (context: ReadContext) => Promise<T>;

const encode: EncodeItems = (items) => Buffer.concat(items.map(({ value }) => value));

function list(extra: Partial<Range> = {}): Read<RangeResult> {
  return (context) => subject.store.reads.range(range('k', 'l', extra), context);
}

function txnOf(...success: Range[]): Txn {
  return { kind: 'Txn', compares: [], success, failure: [] };
}

function run<T>(admission: Admission, read: Read<T>, client = testClient(admission)): Promise<T> {
  const request = admission.begin(client, 'read');
  return read({ request, encode }).finally(() => request.end('OK'));
}

const largeReads: Record<string, Read<unknown>> = {
  'a list': list(),
  'a keys-only list': list({ keysOnly: true }),
  'a sorted read': list({ limit: 1, sort: { target: 'Create', descending: true } }),
  'a count at a past revision': list({ countOnly: true, revision: KEYS.length }),
  'a read of a large value': (context) => subject.store.reads.range(range('large'), context),
  'a transaction with a list': (context) => subject.store.reads.txn(txnOf(range('k', 'l')), context),
  'a transaction with a large value': (context) => subject.store.reads.txn(txnOf(range('large')), context),
  'a history': (context) =>
    subject.store.reads.history(Buffer.from('large'), { from: null, limit: 9, maxBytes: 4 * MIB }, context),
  "a read of a lease's keys": (context) => subject.store.reads.leaseKeyPages(LEASE, Buffer.concat, context),
  'a hash': (context) => subject.store.reads.hash(0, undefined, context),
};

for (const [name, read] of Object.entries(largeReads)) {
  test(`${name} waits for a turn, lets small reads pass, and stops when it is canceled`, async () => {
    const admission = testAdmission();
    while (admission.largeReads.tryAcquire());
    const request = admission.begin(testClient(admission), 'read');
    const ended = assert.rejects(read({ request, encode }), /canceled/);
    await spinUntil(
      () => admission.largeReads.waitingCount > 0,
      () => Promise.race([ended, setImmediate()]),
    );
    const small = await run(
      admission,
      (context) => subject.store.reads.range(range('small/', 'small0'), context),
      request.client,
    );
    assert.equal(small.count, 1);
    request.end('Canceled');
    await ended;
    assert.equal(admission.memory.usedBytes, 0);
  });
}

test('a list consists of small encoded pages, and keeps exactly their memory reserved', async () => {
  const admission = testAdmission();
  const request = admission.begin(testClient(admission), 'read');
  const { items, encoded } = await list()({ request, encode });
  const chunks = chunksOf(encoded!);
  assert.deepEqual(items, []);
  assert.ok(chunks.every(({ length }) => length < MIB / 2));
  assert.deepEqual(chunks.map(String).join('').match(/\S+/g), KEYS);
  assert.deepEqual([request.heldBytes, request.rowsScanned], [KEYS.length * VALUE_BYTES, 2 * KEYS.length]);
});

test('lists that exceed the budget all succeed, and hold no snapshot while they wait', async (t) => {
  const admission = testAdmission({ budgetBytes: MIB, maxOversizedBytes: 16 * MIB });
  const client = testClient(admission);
  const other = admission.begin(client, 'read');
  other.hold(8 * MIB);
  let openSnapshots = 0;
  const open = subject.engine.snapshot.bind(subject.engine);
  t.mock.method(subject.engine, 'snapshot', () => {
    const snapshot = open();
    openSnapshots += 1;
    return Object.assign(snapshot, { close: async () => void openSnapshots-- });
  });
  const lists = Array.from({ length: 4 }, () => run(admission, list(), client));
  await spinUntil(() => admission.memory.waitingCount >= lists.length);
  assert.equal(openSnapshots, 0);
  other.end('OK');
  for (const { encoded } of await Promise.all(lists))
    assert.equal(totalBytes(chunksOf(encoded!)), KEYS.length * VALUE_BYTES);
});

test('a result that can never fit fails with an error that names the limit', async () => {
  const admission = testAdmission({ budgetBytes: MIB, maxOversizedBytes: 5 * MIB });
  const refusal = { code: 'too_large', message: /5242880 bytes.*--memory-limit/ };
  await assert.rejects(run(admission, list()), refusal);
  const gets = txnOf(...Array.from({ length: 8 }, () => range('large')));
  await assert.rejects(
    run(admission, (context) => subject.store.reads.txn(gets, context)),
    refusal,
  );
  assert.equal((await run(admission, list({ limit: 500 }))).count, KEYS.length);
});

for (const { cause, maxHeldBytes, expected } of [
  { cause: 'its size', maxHeldBytes: 1, expected: TooLargeToHold },
  { cause: 'any other failure', maxHeldBytes: 2, expected: RangeError },
]) {
  test(`the error of a read that ends because of ${cause} keeps none of its result in memory`, async () => {
    const admission = testAdmission();
    const request = admission.begin(testClient(admission), 'read');
    let abandoned: WeakRef<object> | undefined;
    const read = async (wrap: WrapReader) => {
      const result = {
        add() {
          wrap(subject.engine).retain!(2, 'result');
          throw new RangeError('the engine is closed');
        },
      };
      abandoned = new WeakRef(result);
      result.add();
    };
    const error = await pacedRead(request, read, () => 0, THRESHOLDS.sliceRows, maxHeldBytes).catch((error) => error);
    await setImmediate();
    collectGarbage();
    assert.equal(abandoned!.deref(), undefined);
    assert.ok(error instanceof expected);
    assert.match(error.stack!, /Object\.add/);
  });
}
