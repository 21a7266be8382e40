import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { duplexPair, Writable } from 'node:stream';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { testAdmission, testClient } from '../admission/testing/test-admission.ts';
import { writeGathered } from './gathered-write.ts';
import { Http1Output } from './http1-output.ts';

/** Serves one request on an in-memory connection. */
async function connect(highWaterMark: number) {
  const [client, connection] = duplexPair({ highWaterMark });
  const server = createServer();
  const requested = once(server, 'request');
  server.emit('connection', connection);
  client.write('GET / HTTP/1.1\r\nHost: member\r\n\r\n');
  const [, response] = await requested;
  const admission = testAdmission();
  return { client, response, output: new Http1Output(response, admission.memory, testClient(admission)) };
}

test('a large body yields to the event loop, even if the client keeps up', async (t) => {
  const { client, response, output } = await connect(1 << 30);
  client.resume();
  const writes = t.mock.method(response, 'write').mock;
  const writesAtFirstYield = setImmediate().then(() => writes.callCount());
  await output.end([Buffer.alloc(2 << 20)]);
  assert.deepEqual([await writesAtFirstYield, writes.callCount()], [1, 8]);
});

test('an in-memory connection gets bytes that no later write reuses', async () => {
  const { client, response, output } = await connect(1 << 30);
  const received: Buffer[] = [];
  client.on('data', (chunk: Buffer) => received.push(chunk));
  await Promise.all([output.end([Buffer.alloc(100_000, 'a')]), once(response, 'finish')]);
  writeGathered(new Writable({ write: () => {} }), [Buffer.alloc(100_000, 'b')]);
  assert.ok(Buffer.concat(received).includes('a'.repeat(100_000)));
});
