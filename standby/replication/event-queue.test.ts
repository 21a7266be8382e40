import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { deletionOf } from '../../node/store/keys/key-event.ts';
import type { KeyEvent } from '../../node/store/types.ts';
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

test('the source is held back above 16 MiB, until the events are taken or the queue ends', async () => {
  const event = eventOf(2);
  // With its key and its overhead, each event counts as 8 MiB.
  const large = { ...event, item: { ...event.item, value: Buffer.alloc((8 << 20) - 257) } };
  for (const isEnded of [false, true]) {
    const queue = new EventQueue();
    const add = (...events: KeyEvent[]) => queue.add({ events, isContinued: false }).then(() => 'added');
    const stateOf = (adding: Promise<string>) => Promise.race([adding, setImmediate('waiting')]);
    assert.equal(await stateOf(add(large, large)), 'added');
    const adding = add(event);
    assert.equal(await stateOf(adding), 'waiting');
    if (isEnded) queue.end(new Error('the connection broke'));
    else await queue.take();
    assert.equal(await stateOf(adding), 'added');
  }
});
