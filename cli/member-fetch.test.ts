import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { test } from 'node:test';
import { describeConnectionFailure } from '../client/calls/connection-errors.ts';
import { memberFetch } from './member-fetch.ts';

test('reaches a port that fetch blocks', async () => {
  await using server = createServer((_, response) => response.end('reached'));
  for (const port of [10080, 6000, 6665, 6666, 6667, 6668, 6669]) {
    await once(server.listen(port, '127.0.0.1'), 'listening').catch(() => undefined);
    if (server.listening) break;
  }
  const response = await (await memberFetch(null))(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  assert.equal(await response.text(), 'reached');
});

test('a timeout leaves a request in doubt only if it was sent', async (t) => {
  let timeout = new AbortController();
  const server = createTcpServer((socket) => {
    t.after(() => socket.destroy());
    socket.once('data', () => timeout.abort(new Error('timed out')));
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  // With https, the silent server stalls the handshake.
  for (const [scheme, readTls, wasSent] of [
    ['http', null, true],
    ['https', null, false],
    ['http', () => ({}), true],
    ['https', () => ({}), false],
  ] as const) {
    const send = await memberFetch(readTls);
    timeout = new AbortController();
    const error = await send(`${scheme}://${address}`, { method: 'PUT', signal: timeout.signal }).catch(
      (one: unknown) => one,
    );
    assert.deepEqual(describeConnectionFailure(error, ''), { wasConnected: wasSent, why: 'timed out' }, scheme);
  }
});
