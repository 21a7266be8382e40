import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  createServer as createHttpServer,
  type IncomingMessage,
  type RequestListener,
  type ServerResponse,
} from 'node:http';
import { connect, constants } from 'node:http2';
import { type AddressInfo, createServer } from 'node:net';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import test, { type TestContext } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { testAdmission } from '../admission/testing/test-admission.ts';
import { Http1Bridge } from './http1-bridge.ts';
import { Http2Server, http2Limits } from './server.ts';
import { testMover } from './testing/test-mover.ts';

async function start(t: TestContext, listener: RequestListener) {
  const http1 = createHttpServer(listener);
  const http2 = new Http2Server({
    service: { takes: () => false, serve: () => null, close: () => {} },
    admission: testAdmission({ budgetBytes: 3 << 20 }),
    mover: testMover(),
    limits: http2Limits,
  });
  const bridges: Duplex[] = [];
  const server = createServer((socket) =>
    http2.accept(socket, (bridge) => {
      bridges.push(bridge);
      http1.emit('connection', bridge);
    }),
  );
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const open = (settings = {}) => {
    const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, { settings });
    t.after(() => session.destroy());
    return session;
  };
  return { open, bridges };
}

test('a response that waits for its window keeps no HTTP/1.1 connection, even if its request continues', async (t) => {
  const { open, bridges } = await start(t, (_, response) => response.end('body'));
  const session = open({ initialWindowSize: 0 });
  const stream = session.request({ ':method': 'PUT', ':path': '/' });
  stream.write('first');
  await until('the connection is freed', () => bridges[0]?.destroyed === true);
  await once(stream.end('second'), 'finish');
  session.settings({ initialWindowSize: 100 });
  assert.equal(await text(stream), 'body');
  assert.equal(bridges.length, 1);
});

test('requests that wait outside the memory budget are bounded, and leave room for other connections', async (t) => {
  const { open, bridges } = await start(t, ({ url }, response) => url === '/quick' && response.end('ok'));
  const session = open();
  const streams = Array.from({ length: 400 }, () => session.request({ ':path': '/health' }).on('error', () => {}));
  const refused = () => streams.filter(({ rstCode }) => rstCode === constants.NGHTTP2_REFUSED_STREAM);
  await until('all requests have arrived', () => bridges.length + refused().length === streams.length);
  assert.equal(bridges.length, 256);
  assert.equal(await text(open().request({ ':path': '/quick' })), 'ok');
  streams[0]!.close(constants.NGHTTP2_CANCEL);
  await until('the connection is freed', () => bridges[0]!.destroyed);
  assert.equal(await text(session.request({ ':path': '/quick' })), 'ok');
});

test('little of a body of unknown length can wait for a handler that reads slowly', async (t) => {
  const { mock: arrivals } = t.mock.method(Http1Bridge.prototype, 'data');
  const arrivedBytes = () => arrivals.calls.reduce((sum, call) => sum + call.arguments[0].length, 0);
  let readBytes = 0;
  let mostWaitingBytes = 0;
  const readSlowly = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    for await (const chunk of request) {
      readBytes += chunk.length;
      // A round trip on the same connection lets the client use its window.
      await text(session.request({ ':path': '/' }));
      mostWaitingBytes = Math.max(mostWaitingBytes, arrivedBytes() - readBytes);
    }
    response.end(`${readBytes}`);
  };
  const { open } = await start(t, (request, response) =>
    request.method === 'GET' ? response.end() : void readSlowly(request, response),
  );
  const session = open();
  const upload = session.request({ ':method': 'PUT', ':path': '/' }).end(Buffer.alloc(2 << 20));
  assert.equal(await text(upload), `${2 << 20}`);
  assert.ok(mostWaitingBytes <= 192 << 10, `${mostWaitingBytes} bytes waited`);
});

test('a request that announces trailers is served, with or without a body', async (t) => {
  const { open } = await start(t, (request, response) => request.pipe(response));
  const session = open();
  assert.equal(await text(session.request({ ':path': '/', trailer: 'x' })), '');
  const withLength = session.request({ ':method': 'POST', ':path': '/', trailer: 'x', 'content-length': 4 });
  assert.equal(await text(withLength.end('body')), 'body');
});
