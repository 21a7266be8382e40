import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { until } from '../test/harness/until.ts';
import { GrpcConnection } from './grpc-connection.ts';

const WATCH = {
  path: 'etcdserverpb.Watch/Watch',
  request: 'etcdserverpb.WatchRequest',
  reply: 'etcdserverpb.WatchResponse',
};

test('a connection sends pings only while it has a stream, because etcd closes it otherwise', async (t) => {
  let pings = 0;
  const server = createServer((request, response) => {
    if (request.method === 'GET') response.end('ok');
  });
  server.on('session', (session) => session.on('ping', () => (pings += 1)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  t.mock.timers.enable({ apis: ['setInterval'] });
  const connection = await GrpcConnection.open(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, {});
  try {
    t.mock.timers.tick(30_000);
    await connection.get('/version', 60_000);
    assert.equal(pings, 0);
    connection.stream(WATCH, {});
    t.mock.timers.tick(10_000);
    await until('a ping', () => pings > 0);
  } finally {
    connection.close();
  }
});
