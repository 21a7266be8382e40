import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { OpenStreams } from './open-streams.ts';

test('ending thousands of streams after a leader loss yields to the event loop', async () => {
  const streams = new OpenStreams(16, () => {
    throw new RequestError('no_leader', 'no leader for 3 s');
  });
  let open = 2000;
  let endedInTurn = 0;
  for (let left = open; left > 0; left -= 1) {
    const remove = streams.add({
      heartbeat: () => {},
      end: () => {},
      leaderLost: () => {
        remove();
        open -= 1;
        endedInTurn += 1;
      },
    });
  }
  let most = 0;
  await spinUntil(
    () => open === 0,
    async () => {
      endedInTurn = 0;
      await setImmediate();
      most = Math.max(most, endedInTurn);
    },
  );
  assert.ok(most <= 300, `${most} were ended in one turn`);
});
