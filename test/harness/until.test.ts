// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from './until.ts';

test('polls past null, undefined and false, and returns the first other result', async () => {
  const results = [null, undefined, false as const, 0, 1];
  assert.equal(await until('a number', () => results.shift()), 0);
});

test('an error ends the wait unless errors are retried; a failed assertion always does', async () => {
  const failsOnce = (error: Error): (() => boolean) => {
    let calls = 0;
    return () => {
      if (calls++ === 0) throw error;
      return true;
    };
  };
  await assert.rejects(until('success', failsOnce(new Error('refused'))), { message: 'refused' });
  assert.equal(await until('success', failsOnce(new Error('refused')), { retryOnError: true }), true);
  const assertion = new assert.AssertionError({ message: 'wrong' });
  await assert.rejects(until('success', failsOnce(assertion), { retryOnError: true }), assertion);
});

test('a timeout reports the condition, the last error and the current state', async () => {
  const options = { timeoutMs: 0, retryOnError: true, describeState: async () => 'm1: Candidate' };
  await assert.rejects(
    until('a leader', () => Promise.reject(new Error('refused')), options),
    { message: 'timed out after 0 s waiting for: a leader\nLast error: Error: refused\nm1: Candidate' },
  );
});

test('the timeout also holds in a test that has stopped the clock', async (t) => {
  t.mock.method(performance, 'now', () => 0);
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  await assert.rejects(
    until('nothing', () => false, { timeoutMs: 5 }),
    /timed out/,
  );
});
