/** The correct requests that come closest to being refused for the cost of their JSON. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { LocalCluster } from '../../harness/local-cluster.ts';

const cluster = await LocalCluster.form(1, [
  '--memory-limit=256MiB',
  '--max-txn-operations=65536',
  '--request-timeout=60s',
]);
after(() => cluster.remove());

async function post(path: string, body: string | object): Promise<Response> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const response = await fetch(cluster.urls[0] + path, { method: 'POST', body: text });
  if (!response.ok) assert.fail(await response.text());
  return response;
}

const listOf = <T>(length: number, item: (key: string) => T) => Array.from({ length }, (_, n) => item(String(n)));

test('a value may be dense JSON', async () => {
  const value = JSON.stringify(listOf(500_000, () => ({})));
  await post('/v1/txn', { then: [{ put: { key: 'dense', value } }] });
  assert.ok((await (await fetch(`${cluster.urls[0]}/v1/kv/dense`)).text()) === value);
});

test('a transaction may have 65,536 operations in both JSON APIs', async () => {
  // The branch that does not run is parsed too.
  await post('/v1/txn', { else: listOf(65_536, (key) => ({ put: { key, value: 'v' } })) });
  await post('/v3/kv/txn', { failure: listOf(65_536, (key) => ({ request_put: { key: btoa(key) } })) });
});

test('documents that together exceed the memory budget all succeed', async () => {
  const body = JSON.stringify({ key: btoa('k'), unknown: listOf(30_000, () => ({})) });
  await Promise.all(listOf(40, () => post('/v3/kv/range', body)));
});

test('one body may create 15,000 watches', async () => {
  const requests = listOf(15_000, (key) => JSON.stringify({ create_request: { key: btoa(key) } }));
  let text = '';
  for await (const part of (await post('/v3/watch', requests.join('\n'))).body!.pipeThrough(new TextDecoderStream())) {
    text = text.slice(-100) + part;
    assert.doesNotMatch(text, /canceled|error/);
    if (text.includes('"watch_id":"14999"')) return;
  }
  assert.fail('the stream ended');
});

test('a body may have millions of line endings', async () => {
  const body = `${' \r'.repeat(10_000_000)}{"kind":"Heartbeat","epoch":1}`;
  const response = await fetch(`${cluster.urls[0]}/v1/replication`, { method: 'POST', body });
  assert.match(await response.text(), /does not follow another cluster/);
});
