import assert from 'node:assert/strict';
import test from 'node:test';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { Transfer } from '../../admission/transfer.ts';
import type { Stream } from '../../http2/stream.ts';
import { Call } from './call.ts';
import { MessageReader } from './message-reader.ts';
import { StreamingRequests } from './streaming-requests.ts';

/** A call that has received this many one-byte messages. */
function received(count: number) {
  const admission = testAdmission();
  const client = testClient(admission);
  const stream: Partial<Stream> = { destroyed: false, once() {}, pause() {}, resume() {} };
  const call = new Call(admission.begin(client, '/Watch'), {}, stream as Stream, null, 1000);
  const messages = new StreamingRequests(stream as Stream, call, {
    readerOf: (_, fail) => new MessageReader(10, 'identity', new Transfer(admission.memory, client, 'request', fail)),
    closed() {},
  });
  for (let n = 0; n < count; n += 1) messages.data(Buffer.from([0, 0, 0, 0, 1, n % 256]));
  messages.end();
  return { messages, memory: admission.memory };
}

test('a burst of messages arrives in order, and yields to the event loop', async () => {
  let taken = 0;
  let takenAtYield = 0;
  setImmediate(() => {
    takenAtYield = taken;
  });
  for await (const message of received(1000).messages) assert.equal(message[0], taken++ % 256);
  assert.deepEqual([takenAtYield, taken], [32, 1000]);
});

test('messages that wait for the handler count toward the memory budget until the stream closes', () => {
  const { messages, memory } = received(1000);
  assert.ok(memory.usedBytes >= 6000);
  messages.closed();
  assert.equal(memory.usedBytes, 0);
});
