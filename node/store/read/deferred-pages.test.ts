// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { type Chunk, isDeferred, isInMemory } from '../../admission/chunk.ts';
import type { LimitName } from '../../admission/limit-table.ts';
import { toBuffer } from '../../admission/spliced-bytes.ts';
import { streamChunks } from '../../admission/streamed-response.ts';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { THRESHOLDS } from '../engine/thresholds.ts';
import { del, put, range, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';
import type { Range, Result } from '../types.ts';
import { chunksOf, type EncodeItems, type ReadContext } from './encoded-pages.ts';

const MIB = 1 << 20;
const KEYS = Array.from({ length: 1500 }, (_, n) => `k${1000 + n}`);

const encode: EncodeItems = (items) =>
  Buffer.from(items.map(({ key, value, modRevision }) => `${key}@${modRevision}=${value}`.padEnd(100)).join(''));

async function setUp(t: TestContext) {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, ...THRESHOLDS });
  // Small values are stored with their key, and larger ones only in history.
  await subject.applyAll(KEYS.map((key, n) => put(key, String((n * 7919) % 1500).padEnd(n % 3 === 0 ? 10 : 6000))));
  await subject.applyAll(KEYS.filter((_, n) => n % 5 === 0).map((key) => put(key, 'again')));
  let openSnapshots = 0;
  const open = subject.engine.snapshot.bind(subject.engine);
  t.mock.method(subject.engine, 'snapshot', () => {
    const snapshot = open();
    openSnapshots += 1;
    return Object.assign(snapshot, { close: async () => void openSnapshots-- });
  });
  const clock = new ManualClock();
  const admission = testAdmission({ budgetBytes: MIB, maxOversizedBytes: 4 * MIB });
  const request = admission.begin(testClient(admission), 'read');
  const context = { request, encode, maxHeldBytes: 100_000 };
  return { subject, clock, admission, request, context, openSnapshots: () => openSnapshots };
}

function chunksIn(result: Result): Chunk[] {
  if (result.kind === 'Txn') return result.results.flatMap(chunksIn);
  assert.ok(result.kind === 'Range');
  return chunksOf(result.encoded ?? []);
}

type Read = (store: StoreUnderTest['store'], context: ReadContext) => Promise<Result>;

function list(extra: Partial<Range> = {}): Read {
  return (store, context) => store.reads.range(range('k', 'l', extra), context);
}

const reads: Record<string, Read> = {
  'a list': list(),
  'a page': list({ limit: 1200 }),
  'a keys-only list': list({ keysOnly: true }),
  'a list at a past revision': list({ revision: 1400 }),
  'a descending list': list({ sort: { target: 'Key', descending: true } }),
  'a descending list at a past revision': list({ revision: 1400, sort: { target: 'Key', descending: true } }),
  'a filtered list': list({ maxModRevision: 1450, minCreateRevision: 50 }),
  'a page sorted by revision': list({ limit: 1400, sort: { target: 'Mod', descending: true } }),
  'a transaction': (store, context) =>
    store.reads.txn(
      { kind: 'Txn', compares: [], success: [range('k1001'), range('k', 'l'), range('k1003')], failure: [] },
      context,
    ),
};

for (const [name, read] of Object.entries(reads)) {
  test(`${name} that does not fit into memory is whole, and unaffected by later changes`, async (t) => {
    const { subject, clock, admission, request, context, openSnapshots } = await setUp(t);
    const expected = await read(subject.store, { encode });
    await subject.reopen(STORE_OPTIONS);
    const result = await read(subject.store, context);
    assert.ok(!isInMemory(chunksIn(result)));
    assert.ok(request.heldBytes < 100_000);
    await subject.applyAll([put('k1100a', 'new'), del('k1200', 'l'), put('k1001', 'changed')]);
    await subject.apply({ kind: 'Compact', revision: subject.store.revision });
    while (await subject.store.background.compactStep(1000));
    const sent: Buffer[] = [];
    await streamChunks(chunksIn(result), request, clock, (bytes) => void sent.push(toBuffer(bytes)));
    assert.ok(Buffer.concat(sent).equals(Buffer.concat(chunksIn(expected) as Buffer[])));
    if (result.kind === 'Range') assert.deepEqual({ ...result, encoded: [] }, { ...expected, encoded: [] });
    request.end('OK');
    await setImmediate();
    assert.deepEqual([admission.memory.usedBytes, openSnapshots()], [0, 0]);
  });
}

test('a response fails if its client stops reading or only trickles, but not if it is merely slow', async (t) => {
  const { subject, clock, request, context } = await setUp(t);
  const chunks = chunksIn(await list()(subject.store, context));
  const readAt = (msPerChunk: number) =>
    streamChunks(chunks, request, clock, async () => {
      await setImmediate();
      clock.advance(msPerChunk);
    });
  await readAt(4000);
  await assert.rejects(readAt(30_000), /less than 64 KiB per second/);
  await assert.rejects(readAt(3_600_000), /less than 64 KiB per second/);
  const refusalsOf = (limit: LimitName) => request.budget.limits.states.get(limit)?.refusedCount;
  assert.deepEqual([refusalsOf('response_pace'), refusalsOf('memory')], [2, 0]);
});

test('a request that ends during the read of a page keeps its snapshot until the read stops', async (t) => {
  const { subject, request, context, openSnapshots } = await setUp(t);
  const [first, second] = chunksIn(await list()(subject.store, context));
  assert.ok(first && second && isDeferred(first) && isDeferred(second));
  const reading = first.read().catch(() => {});
  request.end('Canceled');
  assert.equal(openSnapshots(), 1);
  await reading;
  await assert.rejects(second.read(), /canceled/);
  assert.equal(openSnapshots(), 0);
});

test('a response above the limit of a gRPC message is rejected', async (t) => {
  const { subject, context } = await setUp(t);
  const page = Buffer.allocUnsafe(128 * MIB);
  await assert.rejects(list()(subject.store, { ...context, encode: () => page }), {
    message: /exceed 2 GiB/,
    limit: 'request_size',
  });
});
