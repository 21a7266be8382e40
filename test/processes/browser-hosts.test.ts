import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { test } from 'node:test';
import { LocalCluster } from '../harness/local-cluster.ts';

test('by default, a member refuses a page under a public name until authentication is enabled', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const [url] = cluster.urls;
  const browse = async (host: string): Promise<number | undefined> => {
    const [response] = await once(get(`${url}/ui`, { headers: { host, origin: `http://${host}` } }), 'response');
    return (response as IncomingMessage).resume().statusCode;
  };
  assert.deepEqual([await browse('page.example.com'), await browse('localhost')], [403, 200]);
  for (const [path, body] of [
    ['user/add', { name: 'root', password: 'secret' }],
    ['user/grant', { user: 'root', role: 'root' }],
    ['enable', {}],
  ] as const) {
    const response = await fetch(`${url}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) });
    assert.equal(response.status, 200, await response.text());
  }
  assert.equal(await browse('page.example.com'), 200);
});
