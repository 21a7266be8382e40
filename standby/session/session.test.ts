import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknownAfter } from '../../client/calls/retry.ts';
import { QuorateError } from '../../client/errors.ts';
import { encodeReplays } from '../../node/store/codec/index.ts';
import { RECORD_BYTES } from '../../node/store/history/index.ts';
import { itemOf } from '../testing/fake-keys.ts';
import { fakeSession } from '../testing/fake-session.ts';
import { skippingClock } from '../testing/skipping-clock.ts';

test('a session whose source is silent still notices that the standby was promoted', async () => {
  const refusal = new QuorateError('follower', 'this cluster does not follow another cluster');
  for (const error of [refusal, unknownAfter(refusal)]) {
    const session = await fakeSession({
      standby: { changeReplication: () => Promise.reject(error) },
      context: { clock: skippingClock() },
    });
    await session.sendHeartbeats();
    await assert.rejects(session.reached(8), error);
  }
});

test("a replay reserves the standby's space for its body and for each record", async (t) => {
  const session = await fakeSession({ standby: { replay: async () => ({ revision: 8 }) } });
  const reserve = t.mock.method(session.compactor, 'reserve', async () => {});
  const events = ['a', 'b'].map((key) => ({ kind: 'Put', item: itemOf(key, 8) }) as const);
  const replays = [{ ...session.emptyReplay(8, 7), events, leases: [{ id: 1n, ttlSeconds: 60 }] }];
  await session.replay(replays);
  assert.deepEqual(reserve.mock.calls[0]!.arguments, [7, encodeReplays(replays).length + 3 * RECORD_BYTES]);
  assert.equal(session.revision, 8);
});
