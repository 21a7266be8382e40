import assert from 'node:assert/strict';
import { on, once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import test from 'node:test';
import { type ClientOptions, WebSocket } from 'ws';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { until } from '../../../test/harness/until.ts';
import { testMover } from '../../http2/testing/test-mover.ts';
import { issue, makeCa, makeTlsPaths } from '../../transport/testing/certificates.ts';
import { ReloadingTls } from '../../transport/tls/tls.ts';
import { Code } from '../grpc/status.ts';
import { enableAuth } from '../testing/enable-auth.ts';
import type { Message } from '../testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from '../testing/start-test-etcd.ts';

const key = btoa('k');
const CREATE = { create_request: { key } };

async function open({ url }: TestEtcd, path = 'watch', options: ClientOptions = {}, protocols: string[] = []) {
  const socket = new WebSocket(`${url}/v3/${path}`, protocols, options);
  const messages = on(socket, 'message', { close: ['close'] });
  const closed = new Promise<number>((resolve) => socket.once('close', resolve));
  await once(socket, 'open');
  const next = async (): Promise<Message> => JSON.parse((await messages.next()).value![0]);
  const ask = (message: object): Promise<Message> => {
    socket.send(JSON.stringify(message));
    return next();
  };
  return { socket, closed, next, ask };
}

test('a client creates, queries and cancels watches on one WebSocket, however long it is idle', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const etcd = await startTestEtcd(t);
  const { socket, ask, next } = await open(etcd);
  assert.equal((await ask(CREATE))['result'].created, true);
  t.mock.timers.tick(600_000);
  await etcd.put('/v1/kv/k', 'v');
  assert.equal((await next())['result'].events[0].kv.value, btoa('v'));
  assert.equal((await ask({ progress_request: {} }))['result'].header.revision, '2');
  assert.equal((await ask(CREATE))['result'].watch_id, '1');
  assert.equal((await ask({ cancel_request: { watch_id: 1 } }))['result'].canceled, true);
  socket.close();
  await until(() => etcd.member.watchesOpen === 0 && etcd.calls.length === 1);
  assert.deepEqual(etcd.faults, []);
});

test('keep-alives, Observe and snapshots are served too', async (t) => {
  const etcd = await startTestEtcd(t);
  await etcd.post('/v3/lease/grant', { ID: 7, TTL: 600 });
  const keepAlive = await open(etcd, 'lease/keepalive');
  const renewals = await Promise.all(Array.from({ length: 200 }, () => keepAlive.ask({ ID: 7 })));
  assert.ok(renewals.every(({ result }) => result.TTL === '600'));

  await etcd.post('/v3/election/campaign', { name: key, lease: 7 });
  const observer = await open(etcd, 'election/observe');
  assert.equal((await observer.ask({ name: key }))['result'].kv.lease, '7');
  observer.socket.close(1000);
  assert.equal(await observer.closed, 1000);

  const snapshot = await open(etcd, 'maintenance/snapshot');
  assert.ok((await snapshot.ask({}))['result'].blob);
  assert.equal(await snapshot.closed, 1000);
});

test('the token comes from the Authorization header or the subprotocols', async (t) => {
  const etcd = await enableAuth(t);
  const token = await etcd.tokenOf('root', 'secret');
  const refusalOf = async (headers = {}, protocols: string[] = []) =>
    (await (await open(etcd, 'watch', { headers }, protocols)).ask(CREATE))['result'].cancel_reason;
  assert.match(await refusalOf(), /user name is empty/);
  assert.match(await refusalOf({}, ['Bearer', 'wrong']), /invalid auth token/);
  assert.equal(await refusalOf({ authorization: token }), undefined);
  assert.equal(await refusalOf({}, ['Bearer', token]), undefined);
});

test('a handshake is refused like a request', async (t) => {
  const etcd = await startTestEtcd(t, { maxCalls: 1 });
  const headers = { 'user-agent': 'Mozilla/5.0 (KHTML, like Gecko)' };
  await assert.rejects(open(etcd, 'watch', { origin: 'http://other.test', headers }), /403/);
  await assert.rejects(open(etcd, 'kv/put'), /405/);
  await assert.rejects(open(etcd, 'unknown'), /404/);
  await open(etcd, 'watch', { origin: etcd.url, headers });
  await assert.rejects(open(etcd), /429/);
  await assert.rejects(open(await startTestEtcd(t, { grpcGateway: false })), /404/);
});

test('a program may send any origin', async (t) => {
  const { ask } = await open(await startTestEtcd(t), 'watch', { origin: 'http://localhost/' });
  assert.equal((await ask(CREATE))['result'].created, true);
});

test('other upgrade offers are ignored, and a broken handshake affects only its connection', async (t) => {
  const { url, port, faults } = await startTestEtcd(t);
  const head = 'GET /v3/watch HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n';
  const exchange = (bytes: string): Promise<string> => {
    const socket = connect(port, '127.0.0.1');
    socket.write(bytes);
    return text(socket);
  };
  assert.match(await exchange(head), /^HTTP\/1.1 400 .*Sec-WebSocket-Key/s);
  assert.equal(await exchange(`GET /v1/kv/k HTTP/1.1\r\nHost: a\r\n\r\n${head}`), '');
  for (const [method, path, upgrade, body] of [
    ['POST', '/v3/kv/put', 'h2c', JSON.stringify({ key })],
    ['GET', '/v1/kv/k', 'websocket', ''],
  ] as const) {
    const sent = request(url + path, { method, headers: { connection: 'Upgrade', upgrade } }).end(body);
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    assert.equal(response.resume().statusCode, 200);
  }
  assert.deepEqual(faults, []);
});

test('an invalid or oversized message ends the call, and the size limit applies to each message', async (t) => {
  const etcd = await startTestEtcd(t, { maxRequestBytes: 100 });
  const [invalid, large] = [await open(etcd), await open(etcd)];
  invalid.socket.send('{');
  assert.equal((await invalid.next())['error'].code, Code.InvalidArgument);
  await invalid.closed;
  for (let count = 0; count < 20; count++) assert.equal((await large.ask(CREATE))['result'].created, true);
  large.socket.send(' '.repeat(201));
  assert.equal(await large.closed, 1009);
  await until(() => etcd.calls.length === 2);
  assert.deepEqual(new Set(etcd.calls), new Set(['/etcdserverpb.Watch/Watch InvalidArgument']));
});

test('incomplete messages and unread responses count toward the memory budget, but pings do not', async (t) => {
  const etcd = await startTestEtcd(t, {}, { budgetBytes: 64 << 20 });
  const used = () => etcd.member.admission.memory.bytesByUse;
  const { socket, ask } = await open(etcd);
  const idleBytes = used().request;
  socket.ping('ping');
  await once(socket, 'pong');
  assert.equal(used().request, idleBytes);
  for (let count = 0; count < 16; count++) await ask(CREATE);
  socket.send(' '.repeat(500_000), { fin: false });
  await until(() => used().request >= 500_000);
  socket.pause();
  await etcd.put('/v1/kv/k', 'v'.repeat(1 << 20));
  await until(() => used().response > 1 << 20);
  socket.terminate();
  await until(() => used().request + used().response === 0 && etcd.member.watchesOpen === 0);
});

test('tiny fragments count with the memory of their objects', async (t) => {
  const etcd = await startTestEtcd(t, {}, { budgetBytes: 64 << 20 });
  const { socket, ask } = await open(etcd);
  for (let count = 0; count < 5000; count++) socket.send(' ', { fin: false });
  await until(() => etcd.member.admission.memory.bytesByUse.request > 1_000_000);
  assert.equal((await ask(CREATE))['result'].created, true);
  await until(() => etcd.member.admission.memory.bytesByUse.request < 100_000);
});

for (const [frames, send] of Object.entries({
  pongs: (socket: WebSocket) => socket.pong(),
  'empty fragments': (socket: WebSocket) => socket.send('', { fin: false }),
  'discarded messages': (socket: WebSocket) => socket.send(''),
})) {
  test(`${frames} are parsed in the turns of their client`, async (t) => {
    const etcd = await startTestEtcd(t);
    await etcd.post('/v3/lease/grant', { ID: 7, TTL: 600 });
    await etcd.post('/v3/election/campaign', { name: key, lease: 7 });
    const { socket, ask } = await open(etcd, 'election/observe');
    await ask({ name: key });
    const { scheduler } = etcd.member.admission;
    t.mock.method(scheduler, 'admits', () => false);
    const turns = t.mock.method(scheduler, 'defer');
    for (let count = 0; count < 10_000; count++) send(socket);
    socket.ping();
    await once(socket, 'pong');
    assert.ok(turns.mock.callCount() >= 10, `${turns.mock.callCount()} turns`);
  });
}

for (const transport of ['TCP', 'TLS']) {
  test(`a close behind paced input ends the call, over ${transport}`, async (t) => {
    const paths = makeTlsPaths(t);
    await issue(await makeCa('ours'), paths, ['127.0.0.1']);
    const tls = { files: new ReloadingTls(paths, () => undefined), clientCertificates: 'Request' } as const;
    const etcd = await startTestEtcd(t, {}, transport === 'TLS' ? { tls } : {});
    const { scheduler, memory } = etcd.member.admission;
    let count = 0;
    t.mock.method(scheduler, 'admits', () => ++count % 3 === 0);
    for (const bytes of [0, 4088, 16_384, 300_000]) {
      for (const [ending, code] of [
        ['close', 1005],
        ['terminate', 1006],
      ] as const) {
        const { socket, ask, closed } = await open(etcd, 'watch', { rejectUnauthorized: false });
        await ask({ ...CREATE, unknown: ' '.repeat(bytes) });
        for (let n = 0; n < 3; n++) socket.send(' '.repeat(bytes));
        socket[ending]();
        assert.equal(await closed, code);
        await until(() => etcd.member.watchesOpen === 0 && memory.usedBytes === 0);
      }
    }
    assert.deepEqual(etcd.faults, []);
  });
}

for (const ending of ['drains', 'stops'] as const) {
  test(`a member that ${ending} sends an error, and closes the WebSocket`, async (t) => {
    const clock = new ManualClock();
    const etcd = await startTestEtcd(t, {}, { mover: testMover({ clock, cause: () => 'Draining' }) });
    const streams = [await open(etcd), await open(etcd, 'lease/keepalive')];
    await streams[0]!.ask(CREATE);
    if (ending === 'stops') await etcd.server.close(600_000);
    else for (let seconds = 0; seconds < 5; seconds++) clock.advance(1000);
    for (const { next, closed } of streams) {
      assert.equal((await next())['error'].message, 'etcdserver: server stopped');
      assert.equal(await closed, 1000);
    }
  });
}
