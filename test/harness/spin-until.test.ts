// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spinUntil } from './spin-until.ts';

test('a state that lasts one iteration is seen, even with mocked timers', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  let iteration = 0;
  const count = (): void => {
    if (++iteration < 10) setImmediate(count);
  };
  count();
  await spinUntil(() => iteration === 5);
  assert.equal(iteration, 5);
});

test('the wait ends at its deadline, and names the condition', async (t) => {
  let seconds = 0;
  t.mock.method(process, 'uptime', () => seconds);
  await assert.rejects(
    spinUntil(
      () => seconds > 1000,
      () => seconds++,
    ),
    { message: 'timed out after 60 s waiting for: () => seconds > 1000' },
  );
});
