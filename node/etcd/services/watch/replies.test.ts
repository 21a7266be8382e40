import assert from 'node:assert/strict';
import test from 'node:test';
import type { WatchResponse } from '../../proto/watch-codec.ts';
import { WatchReplies } from './replies.ts';

const header = { revision: 9 } as WatchResponse['header'];

test('a progress response does not overtake a cancellation that waited for fragments', async () => {
  const sent: number[] = [];
  const { send } = new WatchReplies(({ watchId }) => void sent.push(watchId));
  await Promise.all([
    send({ header, watchId: 1, fragment: true }),
    send({ header, watchId: 2, canceled: true }),
    send({ header, watchId: 1 }),
    send({ header, watchId: -1 }),
  ]);
  assert.deepEqual(sent, [1, 1, 2, -1]);
});
