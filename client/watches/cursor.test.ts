import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi, type TestApi } from '../../node/http-api/testing/start-test-api.ts';
import { PRIMARY } from '../../node/store/commands/replication-state.ts';
import { apiHeaders } from '../api/headers.ts';
import { type Client, createClient } from '../client.ts';
import { CompactedError } from '../errors.ts';
import { relationOf } from './cursor.ts';

/** A client whose endpoint leads to the first API until `replace` is called. */
function switching(first: TestApi, second: TestApi, omitted: readonly string[]): { client: Client; replace(): void } {
  let current = first;
  const cut = new AbortController();
  const fetch: typeof globalThis.fetch = async (url, init) => {
    const signal = current === first ? AbortSignal.any([cut.signal, init!.signal!]) : init!.signal!;
    const response = await globalThis.fetch((url as string).replace(first.url, current.url), { ...init, signal });
    const headers = [...response.headers].filter(([name]) => !omitted.includes(name));
    return new Response(response.body, { status: response.status, headers });
  };
  const replace = (): void => {
    current = second;
    cut.abort();
  };
  return { client: createClient({ endpoints: [first.url], fetch }), replace };
}

const replacements = [
  { what: 'recreated and has passed the old revision', id: 'c2', puts: 9, omitted: [], why: /different cluster/ },
  { what: 'rolled back', id: 'c1', puts: 1, omitted: [], why: /from revision 6 to 2/ },
  {
    what: 'recreated with members of an earlier release',
    id: 'c2',
    puts: 1,
    omitted: [apiHeaders.history, apiHeaders.revision],
    why: /from revision 6 to 2/,
  },
];

for (const { what, id, puts, omitted, why } of replacements) {
  test(`follow reads again and watch fails when the cluster is ${what}`, async (t) => {
    const [first, second] = [await startTestApi(t), await startTestApi(t)];
    const position = second.member.position.bind(second.member);
    t.mock.method(second.member, 'position', () => ({ ...position(), clusterId: id.padStart(16, '0') }));
    for (let count = 0; count < 5; count++) await first.put('/v1/kv/color', 'old');
    await second.put('/v1/kv/color', 'new');
    for (let count = 1; count < puts; count++) await second.put('/v1/kv/other', '');
    const { client, replace } = switching(first, second, omitted);
    const following = client.follow({ key: 'color' });
    assert.equal((await following.next()).value?.value, 'old');
    const watch = client.watch({ key: 'color' });
    await watch.start();
    replace();
    assert.equal((await following.next()).value?.value, 'new');
    await following.return();
    await assert.rejects(watch[Symbol.asyncIterator]().next(), { code: 'history_changed', message: why });
  });
}

/** Follows `color` on `first` up to revision 3. `pause` advances one of the clocks. */
async function followColor(t: TestContext, first: TestApi, second: TestApi, clock: { now(): number } = performance) {
  t.mock.method(Math, 'random', () => 0);
  let nowMs = clock.now();
  t.mock.method(clock, 'now', () => nowMs);
  const { client, replace } = switching(first, second, []);
  const following = client.follow({ key: 'color' });
  const next = async () => (await following.next()).value?.value;
  for (const value of ['good', 'bad']) {
    await first.put('/v1/kv/color', value);
    assert.equal(await next(), value);
  }
  const pause = (durationMs: number): void => {
    nowMs += durationMs;
  };
  return { next, pause, replace, [Symbol.asyncDispose]: async () => void (await following.return()) };
}

for (const [what, clock, hasBufferedData] of [
  ['a long outage', performance, false],
  ['a pause of its process', performance, true],
  ['a sleep of its machine', Date, false],
] as const) {
  test(`follow notices a rollback during ${what}`, { timeout: 60_000 }, async (t) => {
    const [first, second] = [await startTestApi(t), await startTestApi(t)];
    for (const key of ['color', 'a', 'b', 'c']) await second.put(`/v1/kv/${key}`, 'good');
    await using follower = await followColor(t, first, second, clock);
    follower.pause(16_000);
    if (hasBufferedData) {
      await first.put('/v1/kv/color', 'buffered');
      assert.equal(await follower.next(), 'buffered');
    }
    follower.replace();
    assert.equal(await follower.next(), 'good');
  });
}

for (const [what, gapMs, readCount] of [
  ['does not read again after a failover', 10_000, 0],
  ['reads once after a long gap', 16_000, 1],
] as const) {
  test(`follow ${what}, and yields each change once`, async (t) => {
    const [first, second] = [await startTestApi(t), await startTestApi(t)];
    for (const value of ['good', 'bad', 'next', 'last']) await second.put('/v1/kv/color', value);
    t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
    await using follower = await followColor(t, first, second);
    follower.pause(gapMs);
    follower.replace();
    assert.deepEqual([await follower.next(), await follower.next()], ['next', 'last']);
    assert.equal(second.observed.filter((request) => request.startsWith('GET /v1/kv')).length, readCount);
  });
}

test('a watch resumes on a member that lags, and keeps waiting for a future revision', async (t) => {
  const api = await startTestApi(t);
  await api.put('/v1/kv/a', '2');
  const { client, replace } = switching(api, { ...api }, []);
  const watches = [client.watch({ key: 'a' }), client.watch({ key: 'a', startRevision: 4 })];
  for (const watch of watches) await watch.start();
  const position = api.member.position.bind(api.member);
  t.mock.method(api.member, 'position', () => ({ ...position(), revision: 1 }));
  replace();
  const firsts = watches.map(async (watch) => {
    for await (const { revision } of watch) return revision;
    return null;
  });
  for (const value of ['3', '4']) await api.put('/v1/kv/a', value);
  assert.deepEqual(await Promise.all(firsts), [3, 4]);
});

test('a standby continues the history of its source, but a cluster with the same etcd ID does not', () => {
  assert.equal(relationOf('a alias', 'b b alias'), 'Replica');
  assert.equal(relationOf('b b alias', 'a alias'), 'Replica');
  assert.equal(relationOf('b b alias', 'c c alias'), 'Replica');
  assert.equal(relationOf('a alias', 'c alias'), 'Unrelated');
  assert.equal(relationOf('a a', 'b b c'), 'Unrelated');
});

test('a watch fails if it returns to the former source after a failover, but not after a switchover', async (t) => {
  const [standby, source] = [await startTestApi(t), await startTestApi(t)];
  const position = standby.member.position.bind(standby.member);
  t.mock.method(standby.member, 'position', () => ({ ...position(), clusterId: 'c2'.padStart(16, '0') }));
  await standby.put('/v1/kv/a', 'standby');
  for (const value of ['behind', 'next']) await source.put('/v1/kv/a', value);
  for (const isForced of [true, false]) {
    const promotion = { source: position().clusterId, lastRevision: 1, authRevision: 1, isForced, epoch: 1 };
    t.mock.method(standby.member, 'replication', () => ({ ...PRIMARY, role: { state: 'Promoted', promotion } }));
    const { client, replace } = switching(standby, source, []);
    const watch = client.watch({ key: 'a' });
    await watch.start();
    replace();
    const batches = watch[Symbol.asyncIterator]();
    if (isForced) await assert.rejects(batches.next(), { code: 'history_changed' });
    else assert.equal((await batches.next()).value?.revision, 3);
    await batches.return();
  }
});

test('a watch that resumes from the compactedRevision of a changed history skips no event silently', async (t) => {
  const [first, second] = [await startTestApi(t), await startTestApi(t)];
  for (let count = 0; count < 5; count++) await first.put('/v1/kv/a', 'old');
  for (const value of ['first', 'second']) await second.put('/v1/kv/a', value);
  const { client, replace } = switching(first, second, []);
  const watch = client.watch({ key: 'a' });
  await watch.start();
  replace();
  const error: unknown = await watch[Symbol.asyncIterator]()
    .next()
    .catch((thrown) => thrown);
  assert.ok(error instanceof CompactedError);
  assert.equal(error.code, 'history_changed');

  const resume = async (startRevision: number): Promise<string | undefined> => {
    const resumed = client.watch({ key: 'a', startRevision });
    await resumed.start();
    await client.put('a', 'later');
    for await (const { events } of resumed) return events[0]?.item.value;
    return undefined;
  };
  const starts = [error.compactedRevision, error.compactedRevision + 1];
  for (const start of starts) assert.equal(await resume(start), 'first');
  await client.compact(3);
  for (const start of starts) await assert.rejects(resume(start), { code: 'compacted' });
});
