import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IdleTimeout } from './idle-timeout.ts';

test('the time that a slow reader spends between chunks does not count', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const timeout = new IdleTimeout('azure://c/b', 1000);
  async function* body(): AsyncGenerator<number> {
    yield* [1, 2];
    await new Promise(() => {});
  }
  const chunks = timeout.each(body())[Symbol.asyncIterator]();
  for (const expected of [1, 2]) {
    assert.equal((await chunks.next()).value, expected);
    t.mock.timers.tick(5000);
  }
  const stalled = chunks.next();
  t.mock.timers.tick(999);
  assert.equal(timeout.abortSignal.aborted, false);
  t.mock.timers.tick(1);
  await assert.rejects(stalled, { message: 'azure://c/b: timed out after 1000 ms of inactivity' });
  assert.equal(timeout.abortSignal.aborted, true);
});
