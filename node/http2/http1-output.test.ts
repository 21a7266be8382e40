import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { duplexPair } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { testAdmission, testClient } from '../admission/testing/test-admission.ts';
import { Http1Output } from './http1-output.ts';

/** Returns the number of writes before the first yield to the event loop, and in total. */
async function countWrites(t: TestContext, chunks: Buffer[]): Promise<number[]> {
  const [client, connection] = duplexPair({ highWaterMark: 1 << 30 });
  const server = createServer();
  const requested = once(server, 'request');
  server.emit('connection', connection);
  client.resume().write('GET / HTTP/1.1\r\nHost: member\r\n\r\n');
  const [, response] = await requested;
  const admission = testAdmission();
  const writes = t.mock.method(response, 'write').mock;
  const writesAtFirstYield = setImmediate().then(() => writes.callCount());
  await new Http1Output(response, admission.memory, testClient(admission)).end(chunks);
  return [await writesAtFirstYield, writes.callCount()];
}

test('a large body yields to the event loop, even if the client keeps up', async (t) => {
  assert.deepEqual(await countWrites(t, [Buffer.alloc(5 << 20)]), [8, 20]);
});

test("the many small chunks of a transaction's response are written in one iteration", async (t) => {
  const chunks = Array.from({ length: 300 }, () => Buffer.alloc(100));
  assert.deepEqual(await countWrites(t, chunks), [300, 300]);
});
