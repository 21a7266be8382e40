/** Injects a bug into each part of the client port. Only the connection that meets it may end. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { ClientRequest, ServerResponse } from 'node:http';
import { connect, type Socket } from 'node:net';
import test, { type TestContext } from 'node:test';
import { WebSocket } from 'ws';
import { until } from '../../test/harness/until.ts';
import { Transfer } from '../admission/transfer.ts';
import { logContainedErrors } from '../diagnostics/contained-error-log.ts';
import { Exchange } from '../http-api/server/exchange.ts';
import { Output } from '../http2/output.ts';
import { RequestHeads } from '../http2/request-head.ts';
import { Stream } from '../http2/stream.ts';
import { Gateway } from './gateway/gateway.ts';
import { Call } from './grpc/call.ts';
import { StreamReply } from './grpc/reply.ts';
import { UnaryRequest } from './grpc/unary-request.ts';
import { GrpcClient } from './testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from './testing/start-test-etcd.ts';

const BUG = new Error('injected bug');
const key = Buffer.from('k');
const WATCH = ['/etcdserverpb.Watch/Watch', ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse']] as const;

/** Connects, calls `inject`, sends a request, and resolves when the member has closed the connection. */
type Victim = (t: TestContext, etcd: TestEtcd, inject: () => void) => Promise<unknown>;

const closeOf = (emitter: Pick<Socket, 'once'>) => new Promise((resolve) => emitter.once('close', resolve));

function overHttp2(send: (client: GrpcClient) => unknown): Victim {
  return async (t, etcd, inject) => {
    const client = await GrpcClient.connect(t, etcd.url);
    // The connection has a watch, whose memory must be freed too.
    const watch = client.open(...WATCH);
    watch.send({ create_request: { key } });
    await watch.next();
    inject();
    send(client);
    await closeOf(client.session as never);
  };
}

function overHttp1(request: string): Victim {
  return async (_, { port }, inject) => {
    const socket = connect(port, '127.0.0.1').on('error', () => {});
    inject();
    socket.resume().write(request);
    await closeOf(socket);
  };
}

const grpc = (path: string, type: string, request: object) =>
  overHttp2((client) =>
    client.outcome(`/etcdserverpb.${path}`, [`etcdserverpb.${type}Request`, `etcdserverpb.${type}Response`], request),
  );
const bridged = (headers = {}) =>
  overHttp2(({ session }) => session.request({ ':path': '/version', ...headers }).on('error', () => {}));
const range = grpc('KV/Range', 'Range', { key });
const GET = 'GET /v1/kv/missing HTTP/1.1\r\nHost: a\r\n\r\n';

const afterItsTurn: Victim = (t, etcd, inject) => {
  t.mock.method(etcd.member.admission.scheduler, 'admits', () => false);
  return overHttp1(GET)(t, etcd, inject);
};

const overWebSocket: Victim = async (_, { url }, inject) => {
  const socket = new WebSocket(`${url}/v3/watch`);
  socket.once('open', () => socket.send(JSON.stringify({ create_request: { key: btoa('k') } })));
  await once(socket, 'message');
  inject();
  socket.send('{}');
  await closeOf(socket as never);
};

const cases: Record<string, readonly [owner: object, method: string, Victim]> = {
  'the header parser': [RequestHeads.prototype, 'read', range],
  'the frame writer': [Output.prototype, 'take', range],
  'the start of a streaming call': [Call.prototype, 'onAbort', overHttp2((client) => client.open(...WATCH))],
  'the reply of a unary call': [Stream.prototype, 'sendHeaders', range],
  'the end of a gRPC request': [UnaryRequest.prototype, 'end', range],
  'the end of a streaming call': [StreamReply.prototype, 'end', grpc('KV/RangeStream', 'Range', { key })],
  'the reply to a keep-alive': [Stream.prototype, 'send', grpc('Lease/LeaseKeepAlive', 'LeaseKeepAlive', { ID: 1 })],
  "the bridge's request": [ClientRequest.prototype, 'end', bridged()],
  "the bridge's start": [ClientRequest.prototype, 'flushHeaders', bridged({ expect: '100-continue' })],
  "the bridge's response": [Stream.prototype, 'sendHeaders', bridged()],
  'the dispatch of a bridged request': [Gateway.prototype, 'serve', bridged()],
  'the dispatch of a request': [Gateway.prototype, 'serve', overHttp1(GET)],
  'the dispatch of a request that waited for its turn': [Gateway.prototype, 'serve', afterItsTurn],
  'an error response of the HTTP API': [Exchange.prototype, 'refuse', overHttp1(GET.replace('missing', '%'))],
  'an error response of the gateway': [
    ServerResponse.prototype,
    'writeHead',
    overHttp1('GET /v3/kv/range HTTP/1.1\r\nHost: a\r\n\r\n'),
  ],
  'a WebSocket handshake': [
    ServerResponse.prototype,
    'once',
    overHttp1('GET /v3/watch HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'),
  ],
  'the input of a WebSocket': [Transfer.prototype, 'advance', overWebSocket],
};

for (const [name, [owner, method, victim]] of Object.entries(cases)) {
  test(`a bug in ${name} ends only its connection, and frees its memory`, async (t) => {
    const etcd = await startTestEtcd(t);
    const { clients, memory, requests } = etcd.member.admission;
    const contained: unknown[] = [];
    clients.onContainedError = (error) => void contained.push(error);
    const read = () => etcd.call('KV/Range', 'RangeRequest', { key });
    await read();
    await victim(t, etcd, () =>
      t.mock.method(owner as Record<string, () => void>, method).mock.mockImplementationOnce(() => {
        throw BUG;
      }),
    );
    assert.deepEqual(contained, [BUG]);
    await until('its requests have ended', () => requests.size === 0 && etcd.member.watchesOpen === 0);
    assert.deepEqual(
      [...clients].map(({ usage }) => usage.memory),
      [0],
    );
    await until('its memory is free', () => memory.usedBytes === 0);
    await read();
  });
}

test('the log has the stack of a contained error, at a bounded rate', async (t) => {
  const etcd = await startTestEtcd(t);
  const lines: unknown[] = [];
  logContainedErrors(etcd.member.admission, (level, event, fields) => lines.push([level, event, fields['err']]));
  t.mock.method(Gateway.prototype, 'serve', () => {
    throw BUG;
  });
  await Promise.all(Array.from({ length: 50 }, () => overHttp1(GET)(t, etcd, () => {})));
  assert.deepEqual(lines, Array(3).fill(['error', 'client_connection_failed', BUG]));
});

test("an error in the store's apply path is not contained, and stops the member", async (t) => {
  const etcd = await startTestEtcd(t);
  const fatal = Promise.withResolvers<unknown>();
  etcd.member.machine.onFatal = fatal.resolve;
  t.mock.method(etcd.member.store, 'apply', () => {
    throw BUG;
  });
  etcd.call('KV/Put', 'PutRequest', { key }).catch(() => {});
  assert.equal(await fatal.promise, BUG);
});
