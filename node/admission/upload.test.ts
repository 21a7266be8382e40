import assert from 'node:assert/strict';
import test from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { testAdmission, testClient } from './testing/test-admission.ts';
import { Upload } from './upload.ts';

const MIB = 1 << 20;

/** The limit on bodies is 4 MiB. */
function setUp() {
  const clock = new ManualClock();
  const admission = testAdmission({ budgetBytes: 16 * MIB }, clock);
  const announce = (client = testClient(admission), bytes = MIB) => {
    const request = admission.begin(client, 'Put');
    const state = { isAborted: false, isReserved: false };
    const upload = new Upload(request, () => {
      state.isAborted = true;
      request.end('Unavailable');
    });
    void Promise.resolve(upload.reserve(bytes)).then(() => {
      state.isReserved = true;
    });
    return Object.assign(state, { upload, request });
  };
  const advance = async (ms: number) => {
    clock.advance(ms);
    await new Promise(setImmediate);
  };
  return { admission, announce, advance, client: testClient(admission) };
}

test('a body that is late because its connection sends other bodies is not aborted', async () => {
  const { announce, advance, client } = setUp();
  const bodies = Array.from({ length: 13 }, () => announce(client));
  for (let second = 0; second < 9; second += 1) {
    bodies[0]!.upload.advance(100_000);
    await advance(1000);
  }
  assert.ok(!bodies.some(({ isAborted }) => isAborted));
  assert.ok(!bodies[12]!.isReserved);
  await advance(4000);
  assert.ok(bodies.some(({ isAborted }) => isAborted));
  assert.ok(bodies[12]!.isReserved && !bodies[12]!.isAborted, 'the wait does not count as a stall');
});

test('bodies that a proxy holds behind waiting ones make room for them, and none is aborted', async () => {
  const { announce, advance, client } = setUp();
  const bodies = Array.from({ length: 12 }, () => announce(client));
  for (let step = 0; step < 30; step += 1) await advance(100);
  assert.ok(bodies.every(({ isReserved, isAborted }) => isReserved && !isAborted));
});

test('slow requests never admit so many bodies that the admitted ones cannot be decoded', async () => {
  const { admission, announce, advance, client } = setUp();
  const waiting = new Set(Array.from({ length: 40 }, () => announce(client)));
  for (let second = 0; second < 60; second += 1) {
    await advance(1000);
    for (const body of waiting) {
      if (!body.isReserved) continue;
      body.upload.complete(MIB);
      waiting.delete(body);
    }
  }
  assert.equal(admission.memory.usedBytes, 12 * MIB);
});

test("one host's bodies do not hold up another host's", async () => {
  const { admission, announce, advance, client } = setUp();
  announce(client, 6 * MIB);
  const queued = announce(client);
  const other = announce(testClient(admission, '127.0.0.2'));
  await advance(1);
  assert.deepEqual([queued.isReserved, other.isReserved], [false, true]);
});

test("one connection's stalled bodies do not hold up another connection of its host", async () => {
  const { announce, advance, client } = setUp();
  // The fifth begins just below the limit, and exceeds it by more than the reserve for light connections.
  const stalled = Array.from({ length: 20 }, () => announce(client, MIB - 1024));
  const other = announce(undefined, 20_000);
  await advance(1);
  assert.deepEqual([stalled[4]!.isReserved, stalled[5]!.isReserved, other.isReserved], [true, false, true]);
});
