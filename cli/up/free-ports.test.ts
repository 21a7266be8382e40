import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, Server, Socket } from 'node:net';
import { test } from 'node:test';
import { findPortProblem, HOST, reserveFreePorts } from './free-ports.ts';

test('a port that accepts connections is in use, even if it can be bound, as on macOS', async (t) => {
  const port = await reserveFreePorts(2);
  await using other = createServer((socket) => socket.destroy()).listen(port, HOST);
  await once(other, 'listening');
  t.mock.method(Server.prototype, 'listen', (_port: number, _host: string, onListening: () => void) => onListening());
  // If this process stalls, the probe's timeout would fire before it sees the connection.
  t.mock.method(Socket.prototype, 'setTimeout', () => {});
  assert.equal(await findPortProblem(port), 'EADDRINUSE');
  assert.equal(await findPortProblem(port + 1), null);
});
