// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { collectGarbage } from '../../../../test/harness/collect-garbage.ts';
import { testAdmission, testClient } from '../../../admission/testing/test-admission.ts';
import type { WatchedEvent } from '../../../store/types.ts';
import { JoinedEvents, RevisionTooLarge } from './joined-events.ts';

const item = {
  key: Buffer.from('k'),
  value: Buffer.alloc(0),
  createRevision: 0,
  modRevision: 7,
  version: 0,
  lease: 0n,
};
const events: readonly WatchedEvent[] = Array.from({ length: 100 }, () => ({ kind: 'Delete', item, previous: null }));

test('joined events are limited in size, and count toward the budget until they are taken', () => {
  const admission = testAdmission();
  const { memory } = admission;
  const joined = new JoinedEvents(7, memory.reserve(testClient(admission), 'response'), 2500);
  joined.add(events);
  joined.add(events);
  assert.equal(memory.usedBytes, 2200);
  assert.throws(() => joined.add(events), /revision 7 has more than 2500 bytes of events/);
  assert.equal(Buffer.concat(joined.take()).length, 2200);
  assert.equal(memory.usedBytes, 0);
});

test('events are not joined while the memory budget is spent', () => {
  const admission = testAdmission({ budgetBytes: 100_000 });
  const client = testClient(admission);
  admission.memory.reserve(client, 'request').add(150_000);
  const joined = new JoinedEvents(7, admission.memory.reserve(client, 'response'), 2500);
  assert.throws(() => joined.add(events), { code: 'overloaded' });
});

test('the error that ends a watch keeps none of its released events in memory', async () => {
  const admission = testAdmission();
  const failAndRelease = (): [error: unknown, chunk: WeakRef<Buffer>] => {
    const joined = new JoinedEvents(7, admission.memory.reserve(testClient(admission), 'response'), 2500);
    try {
      for (;;) joined.add(events);
    } catch (error) {
      return [error, new WeakRef(joined.take()[0]!)];
    }
  };
  const [error, chunk] = failAndRelease();
  await setImmediate();
  collectGarbage();
  assert.ok(chunk.deref() === undefined, 'the events are still in memory');
  assert.ok(error instanceof RevisionTooLarge);
});
