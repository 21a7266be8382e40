import assert from 'node:assert/strict';
import test from 'node:test';
import { ResponseBudget } from '../../../server/response-budget.ts';
import type { WatchedEvent } from '../../../store/types.ts';
import { JoinedEvents } from './joined-events.ts';

const item = {
  key: Buffer.from('k'),
  value: Buffer.alloc(0),
  createRevision: 0,
  modRevision: 7,
  version: 0,
  lease: 0n,
};
const events: readonly WatchedEvent[] = Array.from({ length: 100 }, () => ({ kind: 'Delete', item, previous: null }));
const ignore = (): void => undefined;

test('joined events are limited in size, and count toward the budget until they are taken', () => {
  const answers = new ResponseBudget(() => 0, 1 << 20);
  const joined = new JoinedEvents(7, answers, 2500, ignore);
  joined.add(events);
  joined.add(events);
  assert.equal(answers.bytes, 2200);
  assert.throws(() => joined.add(events), /revision 7 has more than 2500 bytes of events/);
  assert.equal(Buffer.concat(joined.take()).length, 2200);
  assert.equal(answers.bytes, 0);
});

test('events are not joined while the response budget is exhausted', () => {
  const answers = new ResponseBudget(() => 0, 1000);
  answers.hold(1000, ignore, { isWhole: true });
  assert.throws(() => new JoinedEvents(7, answers, 2500, ignore).add(events), { code: 'overloaded' });
});
