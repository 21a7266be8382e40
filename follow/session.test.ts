import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateError } from '../client/errors.ts';
import { unknownAfter } from '../client/retry.ts';
import { fakeSession } from './testing/fake-session.ts';

test('a session whose source is silent still notices that the standby was promoted', async () => {
  const refusal = new QuorateError('follower', 'this cluster does not follow another cluster');
  for (const error of [refusal, unknownAfter(refusal)]) {
    const session = await fakeSession({
      standby: { changeReplication: () => Promise.reject(error) },
      context: { clock: { nowMs: () => 0, sleep: async () => {} } },
    });
    await session.sendHeartbeats();
    await assert.rejects(session.reached(8), error);
  }
});
