/** Tests that every kind of read has the consistency, the revision and the bounds that its caller asked for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '../client.ts';
import { collection } from '../collections/collection.ts';
import { observeLeader } from '../locks/election.ts';
import { lockHolder, tryLock, withLock } from '../locks/lock.ts';
import type { GetOptions, ItemLimits, RangeOptions } from '../options.ts';
import { refusal, Scenario } from '../testing/scenario.ts';
import { register } from './registration.ts';
import { compare, operation } from './transaction.ts';

const anyValue = { '~standard': { version: 1, validate: (value: unknown) => ({ value }) } } as const;

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Each returns the number of keys that it has found under `a/`. */
const reads: Record<string, (client: Client, options: GetOptions) => Promise<number>> = {
  get: async (client, options) => ((await client.get('a/2', options)) === null ? 1 : 2),
  range: async (client, options) => (await collect(client.range({ ...options, prefix: 'a/', pageSize: 1 }))).length,
  count: (client, options) => client.count({ ...options, prefix: 'a/' }),
  "a collection's get": async (client, options) =>
    (await collection(client, 'a/', anyValue).get('2', options)) === null ? 1 : 2,
  "a collection's entries": async (client, options) =>
    (await collect(collection(client, 'a/', anyValue).entries({ ...options, pageSize: 1 }))).length,
};

test('a read is serializable, or of the past, only on request', async (t) => {
  const scenario = await Scenario.start(t);
  const { client, sent } = scenario.connect();
  const { revision } = await scenario.direct.put('a/1', '1');
  await scenario.direct.put('a/2', '2');
  const takeConsistencies = () => [...new Set(sent.splice(0).map(({ query }) => query.get('consistency')))];
  for (const [name, read] of Object.entries(reads)) {
    assert.deepEqual(
      [await read(client, {}), await read(client, { revision }), takeConsistencies()],
      [2, 1, [null]],
      name,
    );
    await read(client, { consistency: 'serializable' });
    assert.deepEqual(takeConsistencies(), ['serializable'], name);
  }
});

test('the reads that updates, locks and watches depend on are linearizable', async (t) => {
  const scenario = await Scenario.start(t);
  const { client, sent } = scenario.connect();
  await client.update('a', () => '1');
  await collect(client.history('a'));
  await client.follow({ key: 'a' }).next();
  await observeLeader(client, 'job').next();
  await lockHolder(client, 'job');
  await (await tryLock(client, 'job'))!.unlock();
  await withLock(client, 'job', () => scenario.pass(200).then(() => client.deletePrefix('job/')));
  await using _ = await register(client, 'service', 'up');
  await scenario.direct.delete('service');
  await scenario.passUntil(async () => (await client.get('service')) !== null);
  assert.deepEqual(
    sent.filter(({ query, json }) => `${query}${json}`.includes('serializable')),
    [],
  );
});

test('all pages of a range are of one revision', async (t) => {
  const { direct: client } = await Scenario.start(t);
  const putAll = (value: string) => client.txn({ then: ['a', 'b', 'c'].map((key) => operation.put(key, value)) });
  const { revision } = await putAll('old');
  for (const options of [{}, { revision }]) {
    const pages: unknown[] = [];
    for await (const { items, more } of client.pages({ ...options, limit: 2 })) {
      pages.push([items.map(({ value }) => value), more]);
      await putAll('new');
    }
    assert.deepEqual(pages, [
      [['old', 'old'], true],
      [['old'], false],
    ]);
  }
});

test('a range has the keys within its bounds, and their values unless keysOnly is set', async (t) => {
  const { direct: client } = await Scenario.start(t);
  await client.txn({ then: ['a', 'b', 'bb', 'c'].map((key) => operation.put(key, '!')) });
  const cases: [RangeOptions, string][] = [
    [{}, 'a! b! bb! c!'],
    [{ prefix: 'b', keysOnly: false }, 'b! bb!'],
    [{ prefix: 'b', keysOnly: true }, 'b bb'],
    [{ from: 'bb' }, 'bb! c!'],
    [{ from: 'a', to: 'bb' }, 'a! b!'],
  ];
  for (const [options, expected] of cases)
    assert.equal((await collect(client.range(options))).map(({ key, value }) => key + value).join(' '), expected);
});

test('first limits the total and pageSize the requests, and limit is refused', async (t) => {
  const scenario = await Scenario.start(t);
  const { client, sent } = scenario.connect();
  await scenario.direct.txn({ then: ['1', '2', '3', '4', '5'].map((name) => operation.put(`a/${name}`, name)) });
  const cases: [ItemLimits, values: string, limits: (string | null)[]][] = [
    [{ first: 3 }, '123', ['3']],
    [{ first: 0 }, '', []],
    [{ first: 50_000 }, '12345', [null]],
    [{ pageSize: 2 }, '12345', ['2', '2', '2']],
    [{ first: 3, pageSize: 2 }, '123', ['2', '1']],
  ];
  for (const [options, values, limits] of cases) {
    const items = await collect(client.range({ ...options, prefix: 'a/' }));
    assert.deepEqual(
      [items.map(({ value }) => value).join(''), sent.splice(0).map(({ query }) => query.get('limit'))],
      [values, limits],
    );
  }
  // This key is in the range, but is no entry of the collection.
  await scenario.direct.put('a/', '0');
  const values = collection(client, 'a/', anyValue);
  for (const [options, expected] of cases)
    assert.equal((await collect(values.entries(options))).map(([name]) => name).join(''), expected);
  for (const list of [(options: object) => client.range(options), values.entries]) {
    await assert.rejects(list({ limit: 2 } as object).next(), {
      code: 'invalid_request',
      message: /'first'.*'pageSize'/,
    });
    await assert.rejects(list({ first: -1 }).next(), /'first' is a number; it must be a whole number, at least 0/);
    for (const pageSize of [0, -1, 1.5, 10_001])
      await assert.rejects(
        list({ pageSize }).next(),
        /'pageSize' is a number; it must be a whole number from 1 to 10000/,
      );
  }
});

test('only pages makes the member count a range', async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  const { client } = link;
  await scenario.direct.txn({ then: ['a/1', 'a/2'].map((key) => operation.put(key, '1')) });
  const counts: unknown[] = [];
  link.intercept = async ({ query }, send) => {
    const response = await send();
    if (query.has('prefix')) counts.push(((await response.clone().json()) as { count?: number }).count);
    return response;
  };
  await collect(client.range({ prefix: 'a/' }));
  await client.follow({ prefix: 'a/' }).next();
  await client.pages({ prefix: 'a/', count: false }).next();
  assert.deepEqual(counts, [undefined, undefined, undefined]);
  assert.deepEqual(
    (await collect(client.pages({ prefix: 'a/', limit: 1 }))).map(({ count }) => count),
    [2, 2],
  );
});

test('history yields the changes of one key, newest first, over any number of pages', async (t) => {
  const scenario = await Scenario.start(t);
  const { client, sent } = scenario.connect();
  for (const [key, value] of ['a1', 'b9', 'a2', 'a3']) await scenario.direct.put(key!, value!);
  for (const [limit, pageCount] of [
    [undefined, 1],
    [2, 2],
  ] as const) {
    const changes = await collect(client.history('a', { limit }));
    assert.deepEqual(
      changes.map(({ item }) => [item.value, item.modRevision]),
      [
        ['3', 5],
        ['2', 4],
        ['1', 2],
      ],
    );
    assert.equal(sent.splice(0).length, pageCount);
  }
});

test('revisionAt takes a Date or its text, and get reports every error but a missing key', async (t) => {
  const link = (await Scenario.start(t)).connect();
  link.intercept = () => refusal(403, 'permission_denied');
  const at = '2026-12-18T14:05:00.000Z';
  for (const time of [at, new Date(at)])
    await assert.rejects(link.client.revisionAt(time), { code: 'permission_denied' });
  assert.deepEqual(
    link.sent.map(({ query }) => query.get('at')),
    [at, at],
  );
  await assert.rejects(link.client.get('a'), { code: 'permission_denied' });
});

test('each comparison of a transaction tests its own property of the key', async (t) => {
  const { direct: client } = await Scenario.start(t);
  for (const key of ['other', 'a', 'other', 'a']) await client.put(key, 'v');
  const cases = [
    [compare.exists('a'), compare.exists('missing')],
    [compare.absent('missing'), compare.absent('a')],
    [compare.value('a', '!=', 'w'), compare.value('missing', '!=', 'w')],
    [compare.createRevision('a', '=', 3), compare.createRevision('a', '>', 3)],
    [compare.modRevision('a', '=', 5), compare.modRevision('a', '<', 5)],
    [compare.version('a', '=', 2), compare.version('a', '!=', 2)],
  ] as const;
  for (const [met, unmet] of cases) {
    assert.equal((await client.txn({ if: [met] })).succeeded, true, JSON.stringify(met));
    assert.equal((await client.txn({ if: [unmet] })).succeeded, false, JSON.stringify(unmet));
  }
});

test('a transaction returns the result of each operation', async (t) => {
  const { direct: client } = await Scenario.start(t);
  await client.txn({ then: ['a', 'b', 'bb'].map((key) => operation.put(key, 'old')) });
  const { results } = await client.txn({
    then: [
      operation.put('a', 'new', { prev: true }),
      operation.get('b', { prefix: true, limit: 1 }),
      { txn: { then: [operation.delete('b', { prefix: true, prev: true })] } },
    ],
  });
  const [put, get, nested] = results;
  assert.ok(put?.kind === 'put' && get?.kind === 'get' && nested?.kind === 'txn');
  const [deletion] = nested.txn.results;
  assert.ok(deletion?.kind === 'delete');
  assert.deepEqual(
    [put.put.previous?.value, get.get.items.length, get.get.count, deletion.delete.previous.map(({ key }) => key)],
    ['old', 1, 2, ['b', 'bb']],
  );
});

test('count asks for no keys, because the range can be large', async (t) => {
  const { client, sent } = (await Scenario.start(t)).connect();
  await client.count({ prefix: 'a/' });
  assert.equal(sent.at(-1)!.query.get('count_only'), 'true');
});
