import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

test('a member whose data was deleted turns unready and rejects writes, but serves a snapshot', async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const { url, directory } = cluster.members[0]!;
  await cluster.client().put('key', 'Only-in-memory');
  // The member may rename a temporary file after it has been listed.
  for (const name of await readdir(directory)) await rm(join(directory, name), { recursive: true, force: true });
  await until('the member is unready', async () => (await fetch(`${url}/readyz`)).status === 503);
  for (const method of ['PUT', 'DELETE']) {
    const response = await fetch(`${url}/v1/kv/key`, { method });
    assert.match(`${response.status} ${await response.text()}`, /^503 .*was deleted.*save a snapshot/);
  }
  assert.equal((await fetch(`${url}/livez`)).status, 200);
  assert.equal((await fetch(`${url}/health?exclude=NOSPACE&serializable=true`)).status, 200);
  assert.equal((await fetch(`${url}/health`)).status, 503);
  assert.match(await (await fetch(`${url}/v1/snapshot`)).text(), /Only-in-memory/);
});
