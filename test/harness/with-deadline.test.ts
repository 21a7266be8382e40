// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withDeadline } from './with-deadline.ts';

test('the wait ends at its deadline and names the event, even with mocked timers', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  assert.equal(await withDeadline('a reply', Promise.resolve('reply')), 'reply');
  await assert.rejects(withDeadline('a reply', new Promise(() => {}), 1), {
    message: 'timed out after 0.001 s waiting for: a reply',
  });
});
