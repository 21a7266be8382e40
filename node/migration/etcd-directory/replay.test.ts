/** The entries that a test against a real etcd cannot produce reliably, or that depend on etcd's release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Store } from '../../store/store.ts';
import { bootstrappedEngine, STORE_OPTIONS } from '../../store/testing/store-under-test.ts';
import { replay } from './replay.ts';
import { message } from './testing/wal-writer.ts';

function request(field: number, body: Parameters<typeof message>[0], user = 'root', authRevision = 100): Buffer {
  return message({ [field]: message(body), 100: message({ 2: user, 3: authRevision }) });
}

const PUT = { 1: 'key', 2: 'value' };
const NESTED_PUT = { 2: message({ 4: message({ 2: message({ 2: message(PUT) }) }) }) };
const alarm = (action: number, type: number): Buffer => request(10, { 1: action, 2: 7, 3: type });
/** Leaves the auth revision at 4. */
const ENABLE_AUTH = [
  request(1100, { 1: 'root' }),
  request(1104, { 1: 'root', 2: 'root' }),
  request(1100, { 1: 'guest' }),
  request(1000, {}),
];

async function replayed(entries: readonly Buffer[], clusterVersion = '3.6.0'): Promise<Store> {
  const engine = await bootstrappedEngine();
  await replay(
    engine,
    entries.map((data, n) => ({ index: n + 1, type: 0, data })),
    {
      backend: { alarms: [], clusterVersion, passwordlessUsers: [] },
      minLeaseTtlSeconds: 2,
      signal: new AbortController().signal,
    },
  );
  return Store.open(engine, STORE_OPTIONS);
}

test('a write with an outdated auth revision has no effect', async () => {
  assert.equal((await replayed([...ENABLE_AUTH, request(4, PUT, 'root', 3)])).revision, 1);
  assert.equal((await replayed([...ENABLE_AUTH, request(4, PUT, 'root', 4)])).revision, 2);
});

test('writes have no effect during a CORRUPT alarm', async () => {
  assert.equal((await replayed([alarm(1, 2), request(4, PUT), alarm(2, 2), request(4, PUT)])).revision, 2);
});

test("a lease gets etcd's minimum TTL, and a checkpoint does not shorten it", async () => {
  const store = await replayed([request(8, { 1: -5, 2: 9 }), request(11, { 1: message({ 1: 9, 2: 1 }) })]);
  assert.deepEqual([store.lease(9n)?.ttlSeconds, store.lease(9n)?.remainingSeconds], [2, 2]);
});

test('the v2 requests with which etcd 3.5 publishes its member and version are accepted', async () => {
  assert.equal((await replayed([message({ 1: 5, 2: 'PUT', 3: '/0/version', 4: '3.5.0' })])).revision, 1);
});

test('writes of the v2 API are skipped, because its keys are never imported', async () => {
  const writes = ['PUT', 'POST', 'DELETE'].map((method) => message({ 1: 5, 2: method, 3: '/1/key' }));
  assert.equal((await replayed([request(4, PUT), ...writes])).revision, 2);
});

test('a nested put without permission has no effect in etcd 3.7', async () => {
  const entries = [...ENABLE_AUTH, request(6, NESTED_PUT, 'guest')];
  assert.equal((await replayed(entries, '3.7.0')).revision, 1);
  assert.equal((await replayed([request(1300, { 1: '3.7.0' }), ...entries])).revision, 1);
});

test('a grant for an empty key range has no effect in etcd 3.6, and is refused for 3.5', async () => {
  const entries = [request(1200, { 1: 'role' }), request(1203, { 1: 'role', 2: message({ 2: 'b', 3: 'a' }) })];
  assert.deepEqual((await replayed(entries)).auth.roles, [{ name: 'role', permissions: [] }]);
  await assert.rejects(replayed(entries, '3.5.0'), /entry 2 .*empty key range/);
});

test('a request without permission during an alarm has no effect in etcd 3.6, and is refused for 3.5', async () => {
  for (const denied of [request(5, { 1: 'key' }, 'guest'), request(1200, { 1: 'role' }, 'guest')]) {
    const entries = [request(4, PUT), ...ENABLE_AUTH, alarm(1, 1), denied];
    const store = await replayed(entries);
    assert.deepEqual([store.revision, store.auth.roles], [2, []]);
    await assert.rejects(replayed(entries, '3.5.0'), /entry 7 .*during an alarm/);
  }
});

test('a nested put and a later nested delete of its key are one revision', async () => {
  const nested = (operation: Buffer): Buffer => message({ 2: message({ 4: message({ 2: operation }) }) });
  const txn = Buffer.concat([nested(message({ 2: message(PUT) })), nested(message({ 3: message({ 1: 'key' }) }))]);
  const store = await replayed([message({ 6: txn, 100: '' })]);
  assert.deepEqual([store.revision, store.keyCount], [2, 0]);
});

test('an entry whose effect cannot be reproduced is refused with its index and the remedy', async () => {
  const putAndDelete = Buffer.concat([
    message({ 2: message({ 2: message(PUT) }) }),
    message({ 2: message({ 3: message({ 1: 'a', 2: '\0' }) }) }),
  ]);
  const cases: [Buffer[], string][] = [
    [[request(77, {})], 'unknown type 77'],
    [[request(8, { 1: 10, 2: -1n })], 'negative lease ID -1'],
    [[request(1100, { 1: 'user', 2: 'plain' })], 'without a valid hash'],
    [[message({ 1: 5, 4: message(PUT) })], 'no header'],
    [[Buffer.from([0x0a, 0x05])], 'ends in the middle'],
    [[message({ 6: putAndDelete, 100: '' })], 'twice'],
    [[...ENABLE_AUTH, request(6, NESTED_PUT, 'guest')], 'only some etcd releases permit'],
    [[alarm(1, 1), request(6, NESTED_PUT)], 'NOSPACE'],
  ];
  for (const [entries, reason] of cases) {
    await assert.rejects(replayed(entries), new RegExp(`entry ${entries.length} .*${reason}.*stop it with SIGTERM`));
  }
});

test('the replay reports the entries that raised the revision', async () => {
  const [grant, revoke, deleteKey] = [request(8, { 1: 60, 2: 5 }), request(9, { 1: 5 }), request(5, { 1: 'key' })];
  const txn = request(6, { 2: message({ 2: message(PUT) }) });
  const entries = [grant, request(4, { ...PUT, 3: 5 }), request(7, { 1: 99 }), revoke, deleteKey, txn, deleteKey];
  const { writeIndexes } = await replay(
    await bootstrappedEngine(),
    entries.map((data, n) => ({ index: n + 1, type: 0, data })),
    {
      backend: { alarms: [], clusterVersion: '3.6.0', passwordlessUsers: [] },
      minLeaseTtlSeconds: 2,
      signal: new AbortController().signal,
    },
  );
  assert.deepEqual(writeIndexes, [2, 4, 6, 7]);
});
