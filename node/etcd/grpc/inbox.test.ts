import assert from 'node:assert/strict';
import test from 'node:test';
import { Inbox } from './inbox.ts';

test('draining thousands of queued messages yields to the event loop and loses none', async () => {
  const inbox = new Inbox(() => {});
  const sent = Array.from({ length: 2000 }, (_, n) => String(n));
  for (const text of sent) inbox.push(Buffer.from(text));
  inbox.end();
  const taken: string[] = [];
  const takenAtTurn = new Promise<number>((resolve) => setImmediate(() => resolve(taken.length)));
  for await (const message of inbox) taken.push(message.toString());
  assert.ok((await takenAtTurn) <= 100);
  assert.deepEqual(taken, sent);
});
