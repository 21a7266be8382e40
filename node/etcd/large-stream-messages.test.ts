// @test {"suite": "integration"}

/** A stream's messages count toward the memory budget for as long as they are in memory, and take turns. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import test from 'node:test';
import { gzipSync } from 'node:zlib';
import { WebSocket } from 'ws';
import { collectGarbage } from '../../test/harness/collect-garbage.ts';
import { until } from '../../test/harness/until.ts';
import { frame, type GrpcStream } from './testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from './testing/start-test-etcd.ts';

const MESSAGE_BYTES = 1 << 20;
const COUNT = 16;
const LIMITS = [{ maxRequestBytes: 2 * MESSAGE_BYTES }, { budgetBytes: 64 << 20 }] as const;
const KEY = Buffer.from('k');
const CREATE = { create_request: { key: KEY } };
/** Field 15, with a length of `MESSAGE_BYTES`. */
const UNKNOWN_FIELD = Buffer.concat([Buffer.of(0x7a, 0x80, 0x80, 0x40), Buffer.alloc(MESSAGE_BYTES)]);

/** Starts a call, and sends large messages that gzip reduces to a kilobyte each. */
function sendCompressed({ client }: TestEtcd, method: string, request: object, count = 1): GrpcStream {
  const type = `etcdserverpb.${method.split('/')[1]}`;
  const message = gzipSync(Buffer.concat([frame(`${type}Request`, request).subarray(5), UNKNOWN_FIELD]));
  const framed = Buffer.concat([Buffer.of(1, 0, 0, 0, 0), message]);
  framed.writeUInt32BE(message.length, 1);
  const stream = client.open(`/etcdserverpb.${method}`, [`${type}Request`, `${type}Response`], {
    'grpc-encoding': 'gzip',
  });
  stream.http2.write(Buffer.alloc(count * framed.length, framed));
  return stream;
}

async function askOverWebSocket({ url }: TestEtcd, path: string, request: object): Promise<void> {
  const socket = new WebSocket(`${url}/v3/${path}`);
  await once(socket, 'open');
  socket.send(JSON.stringify({ ...request, unknown: 'x'.repeat(MESSAGE_BYTES) }));
  await once(socket, 'message');
}

function measureLiveBytes(): number {
  // The second collection waits until the buffers of the first are freed.
  collectGarbage();
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

for (const [stream, ask] of Object.entries<(etcd: TestEtcd) => Promise<unknown>>({
  'gRPC watch': (etcd) => sendCompressed(etcd, 'Watch/Watch', CREATE).next(),
  'WebSocket watch': (etcd) => askOverWebSocket(etcd, 'watch', { create_request: { key: btoa('k') } }),
  'stream with a canceled watch': async ({ client }) => {
    const stream = client.open('/etcdserverpb.Watch/Watch', [
      'etcdserverpb.WatchRequest',
      'etcdserverpb.WatchResponse',
    ]);
    for (const request of [{ create_request: { key: Buffer.alloc(MESSAGE_BYTES) } }, { cancel_request: {} }]) {
      stream.send(request);
      await stream.next();
    }
  },
  'WebSocket keep-alive': (etcd) => askOverWebSocket(etcd, 'lease/keepalive', { ID: 7 }),
})) {
  test(`an idle ${stream} does not keep its messages`, async (t) => {
    const etcd = await startTestEtcd(t, ...LIMITS);
    await ask(etcd);
    const bytesBefore = measureLiveBytes();
    for (let n = 0; n < COUNT; n += 1) await ask(etcd);
    // The test member records the arguments of its calls.
    etcd.member.calls.length = 0;
    const keptBytes = measureLiveBytes() - bytesBefore;
    assert.ok(keptBytes < (COUNT * MESSAGE_BYTES) / 2, `${keptBytes} bytes`);
    assert.ok(etcd.member.admission.memory.usedBytes < MESSAGE_BYTES);
  });
}

test('the only message of a WebSocket is charged while its call runs', async (t) => {
  const etcd = await startTestEtcd(t, ...LIMITS);
  const socket = new WebSocket(`${etcd.url}/v3/election/observe`);
  await once(socket, 'open');
  socket.send(JSON.stringify({ name: btoa('x'.repeat(MESSAGE_BYTES)) }));
  await until(() => etcd.member.watchesOpen === 1);
  assert.ok(etcd.member.admission.memory.bytesByUse.request > MESSAGE_BYTES);
});

test('large keep-alives are charged, and run one at a time', async (t) => {
  const etcd = await startTestEtcd(t, ...LIMITS);
  const { memory } = etcd.member.admission;
  const gate = Promise.withResolvers<void>();
  etcd.member.gate = gate.promise;
  const stream = sendCompressed(etcd, 'Lease/LeaseKeepAlive', { ID: 7 }, COUNT);
  await until(() => etcd.member.calls.some(([name]) => name === 'keepAlive'));
  const chargedMessages = Math.floor(memory.usedBytes / MESSAGE_BYTES);
  gate.resolve();
  assert.equal(chargedMessages, 1);
  await until(() => stream.replies.length === COUNT && memory.usedBytes < MESSAGE_BYTES);
});

for (const [messages, send] of Object.entries<(etcd: TestEtcd) => GrpcStream[]>({
  'watch requests': (etcd) => [sendCompressed(etcd, 'Watch/Watch', CREATE, COUNT)],
  'keep-alives': (etcd) => [sendCompressed(etcd, 'Lease/LeaseKeepAlive', { ID: 7 }, COUNT)],
  'unary calls': (etcd) => Array.from({ length: COUNT }, () => sendCompressed(etcd, 'KV/Range', { key: KEY })),
})) {
  test(`compressed ${messages} take a turn each if they are large`, async (t) => {
    const etcd = await startTestEtcd(t, ...LIMITS);
    const { scheduler } = etcd.member.admission;
    t.mock.method(scheduler, 'admits', () => false);
    const jobs = t.mock.method(scheduler, 'defer');
    const streams = send(etcd);
    await until(() => streams.flatMap(({ replies }) => replies).length === COUNT);
    const turns = jobs.mock.calls.filter((call) => ['input', 'bulkInput'].includes(call.arguments[0])).length;
    assert.ok(turns >= COUNT, `${turns} turns`);
  });
}
