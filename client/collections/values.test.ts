/** Tests which stored keys and values a collection accepts, and what its errors reveal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { operation } from '../keys/transaction.ts';
import { refusal, Scenario } from '../testing/scenario.ts';
import { collection } from './collection.ts';
import type { Schema, SchemaIssue } from './schema.ts';

const anyValue: Schema<unknown, unknown> = { '~standard': { version: 1, validate: (value) => ({ value }) } };

test('the replacement character is valid in a name and a value, and bytes that are not UTF-8 are not', async (t) => {
  const scenario = await Scenario.start(t);
  const { direct: client } = scenario;
  const values = collection(client, 'a/', anyValue);
  await values.put('\ufffd', '\ufffd');
  await client.put(Uint8Array.of(97, 47, 255), '1');
  await client.put('a/binary', Uint8Array.of(34, 255, 34));
  const codes: string[] = [];
  const live = await values.live({ signal: t.signal, onError: ({ code }) => codes.push(code) });
  await client.txn({ then: [operation.delete(Uint8Array.of(97, 47, 255)), operation.put('a/b', '2')] });
  await scenario.passUntil(() => live.has('b'));
  assert.deepEqual([Object.fromEntries(live), codes], [{ '\ufffd': '\ufffd', b: 2 }, ['invalid_value']]);
});

test('a value without a JSON form is rejected', async (t) => {
  const { direct: client } = await Scenario.start(t);
  for (const value of [undefined, 1n, () => {}])
    await assert.rejects(collection(client, 'a/', anyValue).put('b', value), { code: 'invalid_value', key: 'a/b' });
  assert.equal(await client.count(), 0);
});

test('an error lists up to ten distinct fields, each of a limited length', async (t) => {
  const { direct: client } = await Scenario.start(t);
  const digits = Array.from({ length: 12 }, (_, at) => at);
  const cases: [SchemaIssue[], string[]][] = [
    [[{}, { path: [] }], []],
    [[{ path: ['a', 0, { key: 'b' }] }, { path: ['a', '0', 'b'] }, {}], ['a.0.b']],
    [[{ path: [null as never] }], ['undefined']],
    [[{ path: ['x'.repeat(500)] }], ['x'.repeat(200)]],
    [digits.map((at) => ({ path: [at] })), digits.slice(0, 10).map(String)],
  ];
  for (const [issues, fields] of cases) {
    const schema: Schema<unknown, unknown> = { '~standard': { version: 1, validate: () => ({ issues }) } };
    await assert.rejects(collection(client, 'a/', schema).put('b', 1), { code: 'invalid_value', fields });
  }
});

test("only Zod's own schemas with an asynchronous parser bypass the standard interface", async (t) => {
  const { direct: client } = await Scenario.start(t);
  const standard = anyValue['~standard'];
  for (const schema of [
    { '~standard': { ...standard, vendor: 'zod' } },
    { '~standard': { ...standard, vendor: 'other' }, safeParseAsync: () => assert.fail('this is not Zod') },
  ])
    await collection(client, 'a/', schema).put('b', 1);
  for (const schema of [null, {}, { '~standard': {} }])
    assert.throws(() => collection(client, 'a/', schema as never), { code: 'invalid_request' });
});

test('live validates a large read in batches, between which other work runs', async (t) => {
  const scenario = await Scenario.start(t, { limits: { maxTxnOperations: 512 } });
  const { direct: client } = scenario;
  await client.txn({ then: Array.from({ length: 512 }, (_, at) => operation.put(`a/${at}`, '0')) });
  const timesMs: number[] = [];
  const validate = () => ({ value: timesMs.push(performance.now()) });
  const values = collection(client, 'a/', { '~standard': { version: 1, validate } });
  assert.equal((await scenario.finish(values.live({ signal: t.signal, onError: assert.ifError }))).size, 512);
  assert.deepEqual(
    [...Map.groupBy(timesMs, (atMs) => atMs).values()].map(({ length }) => length),
    [256, 256],
  );
});

test('after a reread, live reports a value that was written again, and not one that it had seen deleted', async (t) => {
  const scenario = await Scenario.start(t);
  const { direct } = scenario;
  const link = scenario.connect();
  for (const name of ['rewritten', 'deleted', 'same']) await direct.put(`a/${name}`, '1');
  const changes: string[][] = [];
  await collection(link.client, 'a/', anyValue).live({
    signal: t.signal,
    onChange: (_, names) => changes.push([...names]),
    onError: assert.ifError,
  });
  await direct.delete('a/deleted');
  await scenario.passUntil(() => changes.length === 1);
  link.switchTo(null);
  await direct.put('a/rewritten', '1');
  await direct.compact((await direct.put('other', '')).revision);
  link.switchTo(scenario.api.url);
  await scenario.passUntil(() => changes.length === 2);
  assert.deepEqual(changes, [['deleted'], ['rewritten']]);
});

test('live needs no signal, and then ends only with a permanent error', async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  const reports: unknown[] = [];
  await collection(link.client, 'a/', anyValue).live({
    onChange: (values) => reports.push(values.get('b')),
    onError: ({ code }) => reports.push(code),
  });
  await scenario.direct.put('a/b', '1');
  await scenario.passUntil(() => reports.length === 1);
  link.switchTo(() => refusal(403, 'permission_denied'));
  await scenario.passUntil(() => reports.length === 2);
  assert.deepEqual(reports, [1, 'permission_denied']);
});

test('a missing prefix and missing options of live are invalid requests', async (t) => {
  const { direct: client } = await Scenario.start(t);
  assert.throws(() => collection(client, undefined as never, anyValue), { code: 'invalid_request' });
  await assert.rejects(collection(client, 'a/', anyValue).live(undefined as never), { code: 'invalid_request' });
});
