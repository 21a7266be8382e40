import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deletionOf } from '../node/store/keys/key-event.ts';
import type { KeyEvent } from '../node/store/types.ts';
import { EventQueue } from './event-queue.ts';

const eventOf = (revision: number): KeyEvent => deletionOf(Buffer.from('k'), revision);

test('take returns all buffered events, and whether the last revision continues', async () => {
  const queue = new EventQueue();
  await queue.add({ events: [eventOf(2)], isContinued: false });
  await queue.add({ events: [eventOf(3), eventOf(4)], isContinued: true });
  assert.deepEqual(await queue.take(), { events: [2, 3, 4].map(eventOf), isContinued: true });
  const next = queue.take();
  await queue.add({ events: [eventOf(4)], isContinued: false });
  assert.deepEqual(await next, { events: [eventOf(4)], isContinued: false });
});

test('buffered events are returned before the error that ended the queue', async () => {
  const queue = new EventQueue();
  await queue.add({ events: [eventOf(2)], isContinued: false });
  queue.end(new Error('the connection broke'));
  assert.deepEqual((await queue.take()).events, [eventOf(2)]);
  await assert.rejects(queue.take(), /the connection broke/);
});
