import assert from 'node:assert/strict';
import { once } from 'node:events';
import { constants } from 'node:http2';
import test from 'node:test';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { frame } from '../testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from '../testing/start-test-etcd.ts';
import { Code } from './status.ts';

const path = '/etcdserverpb.Lease/LeaseKeepAlive';
const types = ['etcdserverpb.LeaseKeepAliveRequest', 'etcdserverpb.LeaseKeepAliveResponse'] as const;
const MAX_RUNNING = 128;

function asked({ member }: TestEtcd): number {
  return member.calls.filter(([name]) => name === 'keepAlive').length;
}

/** Waits until the server has processed everything sent so far, by making a call on another stream. */
async function settled({ client }: TestEtcd): Promise<void> {
  await client.outcome(
    '/grpc.health.v1.Health/Check',
    ['grpc.health.v1.HealthCheckRequest', 'grpc.health.v1.HealthCheckResponse'],
    {},
  );
}

test('messages can be split across chunks or share a chunk', async (t) => {
  const { client } = await startTestEtcd(t);
  const stream = client.open(path, types);
  const bytes = Buffer.concat([1n, 2n, 3n].map((ID) => frame(types[0], { ID })));
  stream.http2.write(bytes.subarray(0, 9));
  await new Promise(setImmediate);
  stream.http2.write(bytes.subarray(9));
  stream.end();
  const { code, replies } = await stream.ended;
  assert.equal(code, Code.Ok);
  assert.deepEqual(
    replies.map(({ ID }) => ID),
    [1n, 2n, 3n],
  );
});

test('concurrent messages per call are limited, and all eventually get a response', async (t) => {
  const etcd = await startTestEtcd(t);
  const { promise, resolve } = Promise.withResolvers<void>();
  etcd.member.gate = promise;
  const stream = etcd.client.open(path, types);
  const ids = Array.from({ length: 3 * MAX_RUNNING }, (_, n) => BigInt(n + 1));
  stream.http2.end(Buffer.concat(ids.map((ID) => frame(types[0], { ID }))));
  await spinUntil(() => asked(etcd) >= MAX_RUNNING);
  await settled(etcd);
  assert.equal(asked(etcd), MAX_RUNNING);
  resolve();
  const { code, replies } = await stream.ended;
  assert.deepEqual([code, replies.length, asked(etcd)], [Code.Ok, ids.length, ids.length]);
});

test('the call ends at its deadline, or when one message fails', async (t) => {
  const etcd = await startTestEtcd(t);
  const late = etcd.client.open(path, types, { 'grpc-timeout': '50m' });
  late.send({ ID: 1n });
  assert.equal((await late.ended).code, Code.DeadlineExceeded);
  const malformed = etcd.client.open(path, types);
  malformed.http2.write(Buffer.from([0, 0, 0, 0, 2, 0x0a, 9]));
  assert.equal((await malformed.ended).code, Code.Internal);
  const flagged = etcd.client.open(path, types);
  flagged.http2.write(Buffer.from([1, 0, 0, 0, 0]));
  assert.equal((await flagged.ended).code, Code.Internal);
  assert.deepEqual(etcd.calls.slice(-2), [`${path} Internal`, `${path} Internal`]);
});

test('a client that cancels before its response causes no internal error', async (t) => {
  const etcd = await startTestEtcd(t);
  const { promise, resolve } = Promise.withResolvers<void>();
  etcd.member.gate = promise;
  const stream = etcd.client.open(path, types);
  stream.send({ ID: 1n });
  await spinUntil(() => asked(etcd) >= 1);
  stream.http2.close(constants.NGHTTP2_CANCEL);
  await once(stream.http2, 'close');
  resolve();
  await settled(etcd);
  assert.deepEqual(etcd.calls.filter((call) => call.startsWith(path)).length, 1);
  assert.deepEqual(etcd.faults, []);
});
