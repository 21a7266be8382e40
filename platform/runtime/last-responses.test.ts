import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { LastResponses } from './last-responses.ts';

const fail = () => Promise.reject(new Error('down'));

test('a fast response replaces the last one, which stands in only for its own key', async () => {
  const responses = new LastResponses<string>(new ManualClock());
  assert.equal(await responses.get('a', async () => 'old'), 'old');
  assert.equal(await responses.get('a', async () => 'new'), 'new');
  assert.equal(await responses.get('a', fail), 'new');
  await assert.rejects(responses.get('b', fail), /down/);
});

test('callers share a slow question, and its late response serves the next caller', async () => {
  const clock = new ManualClock();
  const responses = new LastResponses<string>(clock);
  await responses.get('a', async () => 'old');
  const slow = Promise.withResolvers<string>();
  const first = responses.get('a', () => slow.promise);
  clock.advance(500);
  assert.deepEqual([await first, await responses.get('a', async () => 'asked twice')], ['old', 'old']);
  slow.resolve('late');
  await setImmediate();
  assert.equal(await responses.get('a', fail), 'late');
});
