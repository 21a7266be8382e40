/** Tests examples/job-queue.ts against a member in memory. examples.test.ts runs it as a program. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Client, createClient } from 'quorate/client';
import { type Handler, JobQueue } from '../../examples/job-queue.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../harness/until.ts';

async function start(t: TestContext) {
  const api = await startTestApi(t);
  api.member.machine.stopClock();
  const connect = (): Client => createClient({ endpoints: [api.url] });
  const queue = () => new JobQueue(connect(), 'q');
  const stop = new AbortController();
  t.after(() => stop.abort());
  const work = (handle: Handler) => queue().work(handle, stop.signal);
  return { api, client: connect(), queue, work, stop };
}

const numbers = (from: number, count: number) => Array.from({ length: count }, (_, n) => String(from + n));

for (const backlog of [0, 2000]) {
  test(`eight workers claim jobs in order, with two requests each, while ${backlog} more wait`, async (t) => {
    const { api, client, queue, work, stop } = await start(t);
    const producers = [queue(), queue()];
    for (const [n, payload] of numbers(0, 100).entries()) await producers[n % 2]!.add(payload);
    assert.equal(api.observed.length, 2 * 100);
    for (let n = 0; n < backlog; n += 100) await producers[0]!.add(...numbers(100 + n, 100));
    const watch = client.watch({ prefix: 'q/jobs/' });
    await watch.start();

    // On a slow machine, the workers would read the head more often.
    t.mock.method(performance, 'now', () => 0);
    api.observed.length = 0;
    const payloads = new Map<string, string>();
    const handle: Handler = ({ id, payload }) => {
      assert.ok(!payloads.has(id));
      if (payloads.set(id, payload).size === 100) stop.abort();
    };
    await Promise.all(Array.from({ length: 8 }, () => work(handle)));
    // A worker's start and end take a few more.
    const requestCount = api.observed.filter((request) => !request.includes('/leases')).length;
    assert.ok(requestCount <= 2 * payloads.size + 8 * 4, `${requestCount} requests`);
    assert.equal(await client.count({ prefix: 'q/failed/' }), 0);
    assert.equal(await client.count({ prefix: 'q/jobs/' }), 100 + backlog - payloads.size);

    const claimed: (string | undefined)[] = [];
    for await (const { events } of watch) {
      for (const { type, item } of events) if (type === 'put') claimed.push(payloads.get(item.key.split('/')[2]!));
      if (claimed.length === payloads.size) break;
    }
    assert.deepEqual(claimed, numbers(0, payloads.size));
  });
}

test('an idle worker takes a new job, and the job of a worker whose lease has ended', async (t) => {
  const { api, client, queue, work, stop } = await start(t);
  const runs: string[] = [];
  const hung = Promise.withResolvers<void>();
  const first = work(({ payload }) => {
    runs.push(payload);
    return hung.promise;
  });
  await until(() => api.member.watchesOpen === 1);
  await queue().add('a');
  await until(() => runs.length === 1 && api.member.watchesOpen === 0);
  const [lease] = await client.leases();

  const second = work(({ payload }) => void runs.push(payload));
  await until(() => api.member.watchesOpen === 1);
  await client.revokeLease(lease!.id);
  await until(async () => (await client.count({ prefix: 'q/jobs/' })) === 0);
  assert.deepEqual(runs, ['a', 'a']);
  stop.abort();
  hung.resolve();
  await Promise.allSettled([first, second]);
});

test('a job that throws is set aside, and its worker continues', async (t) => {
  const { client, queue, work, stop } = await start(t);
  const logged = t.mock.method(console, 'error', () => {});
  await queue().add('a', 'b', 'c');
  const runs: string[] = [];
  await work(({ payload }) => {
    if (runs.push(payload) === 3) stop.abort();
    assert.notEqual(payload, 'b');
  });
  assert.deepEqual(runs, ['a', 'b', 'c']);
  const left = await Array.fromAsync(client.range({ prefix: 'q/failed/' }), ({ value }) => value);
  assert.deepEqual([left, await client.count({ prefix: 'q/jobs/' }), logged.mock.callCount()], [['b'], 0, 1]);
});

test('a job that throws because its claim was lost stays in the queue', async (t) => {
  const { client, queue, work } = await start(t);
  await queue().add('a');
  await assert.rejects(
    work(async () => {
      await client.revokeLease((await client.leases())[0]!.id);
      throw new Error('interrupted');
    }),
  );
  assert.deepEqual([await client.count({ prefix: 'q/jobs/' }), await client.count({ prefix: 'q/failed/' })], [1, 0]);
});
