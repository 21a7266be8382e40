import assert from 'node:assert/strict';
import { test } from 'node:test';
import { awaitFence } from './await-fence.ts';

test('waits until any member reports the fence, or until the limit', async () => {
  const serving = [{ error: new Error('down') }, { status: {} }];
  const polls = [serving, [...serving, { status: { replication: { state: 'Fenced' } } }]];
  await awaitFence(
    { statuses: async () => (polls.shift() ?? assert.fail('polled after the fence')) as never },
    600_000,
  );
  assert.deepEqual(polls, []);
  await awaitFence({ statuses: async () => serving as never }, 1);
});
