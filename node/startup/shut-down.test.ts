import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import test, { type TestContext } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { Code } from '../etcd/grpc/status.ts';
import { startTestEtcd } from '../etcd/testing/start-test-etcd.ts';
import { shutDown } from './shut-down.ts';

const HOUR_MS = 3_600_000;
const KEY_COUNT = 200;

/** The port's own deadline never passes, so only the stop itself can end a connection. */
async function start(t: TestContext) {
  const etcd = await startTestEtcd(t);
  const port = { ...etcd, server: { close: () => etcd.server.close(HOUR_MS) } };
  return { etcd, stop: (timeoutMs: number) => shutDown(etcd.member.machine.member, port, timeoutMs) };
}

/** Starts a list of several parts, whose client stops reading after the first bytes. */
async function startWithPausedList(t: TestContext) {
  const { etcd, stop } = await start(t);
  await Promise.all(Array.from({ length: KEY_COUNT }, (_, n) => etcd.put(`/v1/kv/k${n}`, 'v'.repeat(10_000))));
  const types = ['etcdserverpb.RangeRequest', 'etcdserverpb.RangeStreamResponse'] as const;
  const list = etcd.client.open('/etcdserverpb.KV/RangeStream', types);
  list.send({ key: Buffer.from('k'), range_end: Buffer.from('l') });
  list.end();
  await once(list.http2.pause(), 'response');
  return { etcd, stop, list };
}

test('the process stays alive while a stopping member waits only for its clock', () => {
  const script = `
    import { systemClock } from '../../platform/runtime/clock.ts';
    import { shutDown } from './shut-down.ts';
    const stop = () => new Promise((resolve) => systemClock.after(100, resolve));
    await shutDown({ replica: null, stop }, null, 0);
    console.log('stopped');`;
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const;
  assert.equal(execFileSync(process.execPath, ['--input-type=module', '--eval', script], options), 'stopped\n');
});

test('a member without lists does not wait for any', async (t) => {
  const { stop } = await start(t);
  await stop(HOUR_MS);
});

test('a list that has begun completes, although other requests have had their time', async (t) => {
  const { etcd, stop, list } = await startWithPausedList(t);
  const finished = t.mock.method(etcd.lists, 'finished');
  const stopped = stop(HOUR_MS);
  await until('the stop waits for the list', () => finished.mock.callCount() > 0);
  list.http2.resume();
  const { code, replies } = await list.ended;
  assert.deepEqual([code, replies.flatMap((reply) => reply['range_response'].kvs).length], [Code.Ok, KEY_COUNT]);
  await stopped;
});

test('a list that outlasts half the stop timeout ends with "server stopped"', async (t) => {
  const { etcd, stop, list } = await startWithPausedList(t);
  t.mock.method(etcd.lists, 'disconnectReaders', () => void list.http2.resume());
  await stop(100);
  const { code, message } = await list.ended;
  assert.deepEqual([code, message], [Code.Unavailable, 'etcdserver: server stopped']);
  assert.deepEqual(etcd.faults, []);
});

test('a reader that never continues is disconnected', async (t) => {
  const { etcd, stop } = await startWithPausedList(t);
  await stop(100);
  assert.equal(etcd.member.admission.clients.size, 0);
});
