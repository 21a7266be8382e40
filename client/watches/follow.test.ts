import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { type Client, createClient } from '../client.ts';
import type { KeyValue } from '../keys/key-value.ts';

async function start(t: TestContext): Promise<Client> {
  return createClient({ endpoints: [(await startTestApi(t)).url] });
}

const values = (items: ReadonlyMap<string, KeyValue>) => [...items].map(([key, { value }]) => `${key}=${value}`).sort();

test('follow reads a prefix, then watches from the next revision', async (t) => {
  const client = await start(t);
  await client.put('config/a', '1');
  await client.put('other', 'x');
  const following = client.follow({ prefix: 'config/' });
  assert.deepEqual(values((await following.next()).value!), ['config/a=1']);
  // These writes happen after the read and before the watch starts.
  await client.put('config/b', '2');
  await client.delete('config/a');
  await client.put('other', 'y');
  await client.put('config/c', '3');
  assert.deepEqual(values((await following.next()).value!), ['config/a=1', 'config/b=2']);
  assert.deepEqual(values((await following.next()).value!), ['config/b=2']);
  assert.deepEqual(values((await following.next()).value!), ['config/b=2', 'config/c=3']);
  await following.return();
});

test('follow tracks a key through creation and deletion', async (t) => {
  const client = await start(t);
  for (const key of ['a', Uint8Array.of(97, 255)]) {
    const following = client.follow({ key });
    const next = async () => (await following.next()).value?.value ?? null;
    assert.equal(await next(), null);
    await client.put(key, '1');
    await client.put(`${key}longer`, 'x');
    await client.delete(key);
    await client.put(key, '2');
    assert.deepEqual([await next(), await next(), await next()], ['1', null, '2']);
    await following.return();
  }
});

test('follow accepts an inherited key or prefix, such as a getter of a class', async (t) => {
  const client = await start(t);
  await client.put('a', 'other');
  await client.put('b', 'mine');
  const inherit = <T extends object>(options: T): T => Object.create(options);
  assert.equal((await client.follow(inherit({ key: 'b' })).next()).value?.value, 'mine');
  assert.deepEqual(values((await client.follow(inherit({ prefix: 'b' })).next()).value!), ['b=mine']);
});

test('follow keeps binary keys distinct', async (t) => {
  const client = await start(t);
  const keys = [Uint8Array.of(255), Uint8Array.of(254), '\ufffd', '/w=='];
  for (const key of keys) await client.put(key, 'x');
  for await (const items of client.follow({ prefix: '' })) {
    assert.equal(items.size, keys.length);
    assert.equal(items.get('\ufffd')?.value, 'x');
    break;
  }
});

test('follow recovers when its next revision has been compacted', async (t) => {
  const client = await start(t);
  await client.put('a', '1');
  const following = client.follow({ prefix: '' });
  await following.next();
  await client.put('a', '2');
  const { revision } = await client.delete('a');
  await client.put('b', '1');
  await client.compact(revision + 1);
  assert.deepEqual(values((await following.next()).value!), ['b=1']);
  await client.put('b', '2');
  assert.deepEqual(values((await following.next()).value!), ['b=2']);
  await following.return();
});

test('an abort ends follow without an error', async (t) => {
  const client = await start(t);
  const controller = new AbortController();
  let steps = 0;
  for await (const item of client.follow({ key: 'a', signal: controller.signal })) {
    assert.equal(item, null);
    steps++;
    setImmediate(() => controller.abort());
  }
  assert.equal(steps, 1);
});

test('ending a watch does not move the client to another member', async (t) => {
  const [first, second] = [await startTestApi(t), await startTestApi(t)];
  const client = createClient({ endpoints: [first.url, second.url] });
  const controller = new AbortController();
  const watch = client.watch({ key: 'a', signal: controller.signal });
  await watch.start();
  setImmediate(() => controller.abort());
  await watch[Symbol.asyncIterator]().next();
  await client.get('a');
  assert.deepEqual(second.observed, []);
});
