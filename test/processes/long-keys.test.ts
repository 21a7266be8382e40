import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LocalCluster } from '../harness/local-cluster.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const longKey = (n: number): string => base64(`${'x'.repeat(100_000)}${n}`);

test('long keys are rejected once their indexes reach the total, until their space is reclaimed', async (t) => {
  const cluster = await LocalCluster.form(1, ['--memory-limit=384MiB']);
  t.after(() => cluster.remove());
  const call = async (route: string, body: object): Promise<{ header: { revision: string } }> => {
    const url = `${cluster.members[0]!.url}/v3/${route}`;
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return JSON.parse(text);
  };
  const refusal = /too many requests.*no keys longer than 512 bytes/;
  await assert.rejects(async () => {
    for (let n = 0; n < 1000; n += 1) await call('kv/put', { key: longKey(n) });
  }, refusal);
  await assert.rejects(call('kv/txn', { failure: [{ request_put: { key: longKey(0) } }] }), refusal);
  await call('kv/put', { key: base64('x'.repeat(512)) });

  await call('kv/deleterange', { key: base64('x'), range_end: base64('y') });
  const { header } = await call('kv/put', { key: base64('short') });
  await call('kv/compaction', { revision: header.revision, physical: true });
  await call('maintenance/defragment', {});
  await call('kv/put', { key: longKey(0) });
});
