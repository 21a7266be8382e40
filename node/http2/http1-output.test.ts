import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { duplexPair } from 'node:stream';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { testAdmission, testClient } from '../admission/testing/test-admission.ts';
import { Http1Output } from './http1-output.ts';

test('a large body yields to the event loop, even if the client keeps up', async (t) => {
  const [client, connection] = duplexPair({ highWaterMark: 1 << 30 });
  const server = createServer();
  const requested = once(server, 'request');
  server.emit('connection', connection);
  client.resume().write('GET / HTTP/1.1\r\nHost: member\r\n\r\n');
  const [, response] = await requested;
  const admission = testAdmission();
  const writes = t.mock.method(response, 'write').mock;
  const writesAtFirstYield = setImmediate().then(() => writes.callCount());
  await new Http1Output(response, admission.memory, testClient(admission)).end([Buffer.alloc(5 << 20)]);
  assert.deepEqual([await writesAtFirstYield, writes.callCount()], [8, 20]);
});
