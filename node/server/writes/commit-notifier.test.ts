import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { CommitNotifier } from './commit-notifier.ts';

function start() {
  const clock = new ManualClock();
  const sentAtMs: number[] = [];
  const news = new CommitNotifier(clock, () => sentAtMs.push(clock.nowMs()));
  return { clock, sentAtMs, news };
}

test('a delayed notification is sent after one millisecond, however many iterations delay it', () => {
  const { clock, sentAtMs, news } = start();
  assert.equal(news.mayWait, true);
  news.iterationEnded(true);
  clock.advance(0.6);
  news.iterationEnded(true);
  assert.deepEqual(sentAtMs, []);
  clock.advance(5);
  assert.deepEqual(sentAtMs, [1]);
});

test('a piggybacked notification is not sent again, and the next one gets its own delay', () => {
  const { clock, sentAtMs, news } = start();
  news.iterationEnded(true);
  clock.advance(0.5);
  news.iterationEnded(false);
  clock.advance(5);
  assert.deepEqual(sentAtMs, []);
  assert.equal(news.mayWait, true);
  news.iterationEnded(true);
  clock.advance(5);
  assert.deepEqual(sentAtMs, [6.5]);
});

test('after a wait without new entries, notifications are sent immediately for a while', () => {
  const { clock, news } = start();
  news.iterationEnded(true);
  clock.advance(1);
  assert.equal(news.mayWait, false);
  clock.advance(99);
  assert.equal(news.mayWait, false);
  clock.advance(1);
  assert.equal(news.mayWait, true);
});
