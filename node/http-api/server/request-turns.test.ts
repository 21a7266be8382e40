import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { connect, type Socket } from 'node:net';
import test, { type TestContext } from 'node:test';
import { systemClock } from '../../../platform/runtime/clock.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { until } from '../../../test/harness/until.ts';
import { testAdmission } from '../../admission/testing/test-admission.ts';
import { startTestApi } from '../testing/start-test-api.ts';
import { startHttpServer } from './http-server.ts';

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`;

/** Starts a server on which each request takes a millisecond, and each new connection a quarter. */
async function start(
  t: TestContext,
  respond: (...exchange: Parameters<RequestListener>) => unknown = (_, response) => response.end(),
  budgetBytes = 64 << 20,
) {
  const served = { paths: [] as string[], mostInIteration: 0, mostBytes: 0 };
  const admission = testAdmission(
    { budgetBytes },
    { ...systemClock, nowMs: (): number => served.paths.length + admission.clients.size / 4 },
  );
  let inIteration = 0;
  const listener: RequestListener = (request, response) => {
    if (inIteration === 0) {
      setImmediate(() => {
        inIteration = 0;
      });
    }
    served.paths.push(request.url!);
    served.mostInIteration = Math.max(served.mostInIteration, ++inIteration);
    served.mostBytes = Math.max(served.mostBytes, admission.memory.usedBytes);
    respond(request, response);
  };
  const listen = { host: '127.0.0.1', port: 0 };
  const server = await startHttpServer({ api: { listener, endStreams() {} }, listen, tls: null, admission });
  t.after(() => server.close(0));
  const open = (): Socket =>
    connect(server.address.port, listen.host)
      .on('error', () => {})
      .resume();
  return { admission, served, open };
}

test('a flood of probes on many connections yields to the event loop, and none is lost', async (t) => {
  const { admission, served, open } = await start(t);
  const sockets = Array.from({ length: 300 }, open);
  await until('all connections to be accepted', () => admission.clients.size === 300);
  for (const socket of sockets) socket.write(get('/version'));
  await Promise.all(sockets.map((socket) => once(socket, 'data')));
  assert.ok(served.mostInIteration <= 45, `${served.mostInIteration} requests in one iteration`);
  assert.equal(admission.memory.usedBytes, 0);
});

test('pipelined requests start in order, and are read no faster than they are served', async (t) => {
  const { admission, served, open } = await start(t);
  const paths = Array.from({ length: 10_000 }, (_, n) => `/${String(n).padStart(200, '0')}`);
  open().write(paths.map(get).join(''));
  await until('all requests to start', () => served.paths.length === paths.length);
  assert.deepEqual(served.paths, paths);
  assert.ok(served.mostInIteration <= 45, `${served.mostInIteration} requests in one iteration`);
  assert.ok(served.mostBytes < 8 << 20, `${served.mostBytes} bytes were waiting`);
  await until('the memory to be released', () => admission.memory.usedBytes === 0);
});

test('pipelined requests that wait for their turn keep their bodies', async (t) => {
  const received: number[] = [];
  const { open } = await start(t, async (request, response) => {
    received[Number(request.url!.slice(1))] = Buffer.concat(await request.toArray()).length;
    response.end();
  });
  const sizes = Array.from({ length: 500 }, (_, n) => (n % 100 === 99 ? 300_000 : n + 1));
  const put = (size: number, n: number) =>
    `PUT /${n} HTTP/1.1\r\nHost: x\r\nContent-Length: ${size}\r\n\r\n${'v'.repeat(size)}`;
  open().write(sizes.map(put).join(''));
  await until('all bodies to arrive', () => Object.keys(received).length === sizes.length);
  assert.deepEqual(received, sizes);
});

test('a connection is closed if its pipelined requests exceed the memory budget', async (t) => {
  const { admission, open } = await start(t, () => {}, 1 << 20);
  const socket = open();
  socket.write(get('/v1/watch').repeat(1000));
  await until('the connection to close', () => socket.destroyed);
  await until('the memory to be released', () => admission.memory.usedBytes === 0);
});

test('pipelined responses close with their connection, so that their handlers release what they hold', async (t) => {
  let closedCount = 0;
  const { served, open } = await start(t, (_, response) => response.once('close', () => closedCount++));
  const socket = open();
  socket.write(get('/v1/watch').repeat(3));
  await until('all requests to start', () => served.paths.length === 3);
  socket.destroy();
  await until('all responses to close', () => closedCount === 3);
});

test('a busy server accepts a burst of connections without a full iteration for each', async (t) => {
  const { admission, served, open } = await start(t);
  open().write(get('/version').repeat(20_000));
  await until('the load to start', () => served.paths.length > 0);
  const servedBefore = served.paths.length;
  for (let n = 0; n < 120; n += 1) open();
  await spinUntil(() => admission.clients.size > 120 || served.paths.length >= 20_000);
  const servedMeanwhile = served.paths.length - servedBefore;
  assert.ok(servedMeanwhile > 15 && servedMeanwhile < 400, `${servedMeanwhile} requests during the burst`);
});

test('the listen queue holds a thousand connections', { skip: process.platform !== 'linux' }, async (t) => {
  const { admission, open } = await start(t);
  const count = Math.min(1000, Number(readFileSync('/proc/sys/net/core/somaxconn', 'utf8')));
  await Promise.all(Array.from({ length: count }, () => once(open(), 'connect')));
  assert.ok(admission.clients.size < 100, 'some connections had to wait for space in the queue');
});

test('a probe that half-closes its connection while it waits gets its response', async (t) => {
  const { admission, open } = await start(t);
  t.mock.method(admission.scheduler, 'admits', () => false);
  t.mock.method(admission.scheduler, 'defer', () => {});
  assert.match(String(await open().end(get('/health')).toArray()), /^HTTP\/1.1 200/);
});

test('a watch that gets its turn during the shutdown is ended cleanly', async (t) => {
  const { member, server, request } = await startTestApi(t);
  t.mock.method(member.admission.scheduler, 'admits', () => false);
  const defer = t.mock.method(member.admission.scheduler, 'defer', () => {});
  const watch = request('/v1/watch?key=a');
  await until('the watch to wait', () => defer.mock.callCount() === 1);
  const closed = server.close(20_000);
  defer.mock.calls[0]!.arguments[2]!();
  assert.match(await (await watch).text(), /^retry:/);
  await closed;
});
