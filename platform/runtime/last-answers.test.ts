import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { LastAnswers } from './last-answers.ts';

const fail = () => Promise.reject(new Error('down'));

test('a fast answer replaces the last one, which stands in only for its own key', async () => {
  const answers = new LastAnswers<string>(new ManualClock());
  assert.equal(await answers.get('a', async () => 'old'), 'old');
  assert.equal(await answers.get('a', async () => 'new'), 'new');
  assert.equal(await answers.get('a', fail), 'new');
  await assert.rejects(answers.get('b', fail), /down/);
});

test('callers share a slow question, and its late answer serves the next caller', async () => {
  const clock = new ManualClock();
  const answers = new LastAnswers<string>(clock);
  await answers.get('a', async () => 'old');
  const slow = Promise.withResolvers<string>();
  const first = answers.get('a', () => slow.promise);
  clock.advance(500);
  assert.deepEqual([await first, await answers.get('a', async () => 'asked twice')], ['old', 'old']);
  slow.resolve('late');
  await setImmediate();
  assert.equal(await answers.get('a', fail), 'late');
});
