import assert from 'node:assert/strict';
import test from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { admissionLimits } from './admission-limits.ts';
import type { Client } from './client.ts';
import { testAdmission, testClient } from './testing/test-admission.ts';
import { Transfer } from './transfer.ts';

const MIB = 1 << 20;

function setUp() {
  const clock = new ManualClock();
  const admission = testAdmission({ budgetBytes: 64 * MIB, maxOversizedBytes: 128 * MIB }, clock);
  const { memory } = admission;
  const take = (client: Client, bytes: number) => memory.reserve(client, 'request').tryAdd(bytes);
  return { clock, memory, take, connect: (host?: string) => testClient(admission, host) };
}

test('the limits follow the memory limit, the heap and the open file limit', () => {
  const resources = { memoryBytes: 512 * MIB, heapBytes: 304 * MIB, openFiles: 65_536 };
  assert.deepEqual(admissionLimits(resources, false), {
    budgetBytes: 64 * MIB,
    maxOversizedBytes: 128 * MIB,
    maxConnections: 10_922,
  });
  assert.equal(admissionLimits({ ...resources, heapBytes: 64 * MIB }, false).budgetBytes, 16 * MIB);
  assert.equal(admissionLimits({ ...resources, openFiles: 4096 }, false).maxConnections, 3584);
});

test('memory that is set aside is unavailable to clients', () => {
  const { memory, take, connect } = setUp();
  memory.setAside(4 * MIB);
  const client = connect();
  while (take(client, MIB));
  assert.deepEqual([memory.usedBytesOf(client), memory.usedBytes], [60 * MIB, 64 * MIB]);
});

test('a spent budget refuses large requests first, then their connection, then its host', () => {
  const { memory, take, connect } = setUp();
  const careless = connect();
  while (take(careless, MIB));
  assert.equal(memory.usedBytes, 64 * MIB);
  while (take(careless, 64 << 10));
  assert.equal(memory.usedBytes, 68 * MIB);
  while (take(connect(), 64 << 10));
  assert.equal(memory.usedBytes, 76 * MIB);
  assert.ok(take(connect(), 4096), 'a new connection can always send a small request');
  assert.ok(take(connect('127.0.0.2'), 3 * MIB));
});

test('only one request at a time may exceed the budget, and it takes nothing from the others', () => {
  const { memory, take, connect } = setUp();
  const [first, second] = [memory.reserve(connect(), 'request'), memory.reserve(connect(), 'request')];
  first.addOrThrow(100 * MIB);
  assert.throws(() => second.addOrThrow(100 * MIB), { code: 'overloaded', message: /budget of 67108864 bytes/ });
  assert.throws(() => first.addOrThrow(29 * MIB), { code: 'too_large', message: /134217728 bytes/ });
  assert.ok(take(connect(), 64 * MIB));
  first.release();
  second.addOrThrow(100 * MIB);
});

test('only as many stalled responses are aborted as needed, starting with the largest consumer', () => {
  const { clock, memory, take, connect } = setUp();
  const aborted: number[] = [];
  const [, , reading] = [10, 20, 30].map((size) => {
    const transfer = new Transfer(memory, connect(), 'response', () => aborted.push(size));
    transfer.resize(size * MIB);
    return transfer;
  });
  clock.advance(4000);
  assert.equal(take(connect(), 15 * MIB), false);
  reading!.advance(4 * MIB);
  clock.advance(2000);
  assert.ok(take(connect(), 15 * MIB));
  assert.deepEqual(aborted, [20]);
});

test("responses that were never reserved cannot use up other clients' reserve", () => {
  const { memory, take, connect } = setUp();
  const careless = connect();
  for (let n = 0; n < 1000; n += 1) new Transfer(memory, careless, 'response', () => {}).resize(MIB);
  assert.deepEqual([memory.usedBytes, memory.limits.states.get('memory')!.refusedCount], [71 * MIB, 929]);
  assert.ok(take(connect(), MIB));
});

test('under memory pressure, a host gets a quarter of the budget, and one large request still succeeds', () => {
  const { memory, take, connect } = setUp();
  memory.isUnderPressure = true;
  while (take(connect(), MIB));
  assert.equal(memory.usedBytes, 16 * MIB);
  assert.ok(take(connect(), 64 << 10), 'small requests are exempt');
  assert.ok(take(connect('127.0.0.2'), MIB));
  memory.reserve(connect(), 'request').addOrThrow(17 * MIB);
});
