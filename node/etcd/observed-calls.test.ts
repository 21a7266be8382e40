import assert from 'node:assert/strict';
import test from 'node:test';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

test('the observer gets the status code of every call', async (t) => {
  const { call, calls, client } = await startTestEtcd(t);
  await call('KV/Put', 'PutRequest', { key: Buffer.from('a') });
  await assert.rejects(call('KV/Put', 'PutRequest', {}), /key is not provided/);
  const watch = client.open('/etcdserverpb.Watch/Watch', ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse']);
  watch.send({ create_request: { key: Buffer.from('a') } });
  await watch.next();
  assert.deepEqual(calls, ['/etcdserverpb.KV/Put OK', '/etcdserverpb.KV/Put InvalidArgument']);
  watch.http2.close();
  await spinUntil(() => calls.length >= 3);
  assert.equal(calls[2], '/etcdserverpb.Watch/Watch OK');
});
