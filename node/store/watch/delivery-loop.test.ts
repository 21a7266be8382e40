import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { systemClock } from '../../../platform/runtime/clock.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import type { Watch } from '../types.ts';
import { DeliveryLoop } from './delivery-loop.ts';

const BATCH = { revision: 2, events: [] };

/** Each stream has 100 batches, which take 1 ms each. `sent` lists the client of each batch that was sent. */
function setUp() {
  const sent: string[] = [];
  const admission = testAdmission({}, { ...systemClock, nowMs: () => sent.length });
  const open = (address: string, next: ReturnType<Watch['poll']>): void => {
    let left = 100;
    new DeliveryLoop(admission.watches.newAccount(testClient(admission, address)), {
      send: () => void sent.push(address),
      fail: async (_watching, error) => assert.ifError(error),
    }).add({ watch: { poll: () => (left-- > 0 ? next : undefined) } as unknown as Watch });
  };
  return { sent, open };
}

test('batches that wait for a lookup count toward the time for deliveries', async () => {
  const { sent, open } = setUp();
  open('127.0.0.1', Promise.resolve(BATCH));
  await setImmediate();
  assert.equal(sent.length, 15);
});

test('a client with one stream gets as much time as a client with many', async () => {
  const { sent, open } = setUp();
  for (let n = 0; n < 50; n += 1) open('127.0.0.1', BATCH);
  open('127.0.0.2', BATCH);
  await spinUntil(() => sent.length >= 125);
  assert.equal(sent.slice(25, 125).filter((address) => address === '127.0.0.2').length, 50);
});
