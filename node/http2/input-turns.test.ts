import assert from 'node:assert/strict';
import test from 'node:test';
import { systemClock } from '../../platform/runtime/clock.ts';
import { until } from '../../test/harness/until.ts';
import { testAdmission } from '../admission/testing/test-admission.ts';
import { Flag, FrameType, PREFACE } from './protocol.ts';
import { EMPTY, frameOf, RawClient, serve } from './testing/raw-client.ts';

test('a flood of slow requests on many connections yields to the event loop, and none is lost', async (t) => {
  let served = 0;
  let inIteration = 0;
  let mostInIteration = 0;
  const onStream = (): null => {
    served += 1;
    if (inIteration === 0) {
      setImmediate(() => {
        inIteration = 0;
      });
    }
    mostInIteration = Math.max(mostInIteration, ++inIteration);
    return null;
  };
  // Each request takes a millisecond.
  const server = await serve(t, { onStream, admission: testAdmission({}, { ...systemClock, nowMs: () => served }) });
  const clients = await Promise.all(Array.from({ length: 20 }, () => RawClient.connect(t, server)));
  for (const client of clients) for (let n = 0; n < 100; n += 1) client.request(1 + 2 * n);
  await Promise.all(clients.map((client) => client.settled()));
  assert.equal(served, 2000);
  assert.ok(mostInIteration <= 300, `${mostInIteration} requests in one iteration`);
});

test('a client is not closed for an acknowledgement of SETTINGS that waits for its turn', async (t) => {
  const admission = testAdmission();
  const admits = t.mock.method(admission.scheduler, 'admits', () => false);
  const deferred = Promise.withResolvers<() => void>();
  t.mock.method(admission.scheduler, 'defer', (...args: [string, unknown, () => void]) => deferred.resolve(args[2]));
  const client = await RawClient.open(t, await serve(t, { admission, settingsTimeoutMs: 1000 }));
  const settings = [Flag.None, Flag.Ack].map((flags) => frameOf(FrameType.Settings, flags, 0, EMPTY));
  client.socket.write(Buffer.concat([PREFACE, ...settings]));
  const takeTurn = await deferred.promise;
  // Timers of the same length fire in order, so the connection's has fired before this one.
  await new Promise((resolve) => setTimeout(resolve, 1000));
  admits.mock.restore();
  takeTurn();
  await client.settled();
});

test('on a lagging member, a flood of frames pauses while another connection is served', async (t) => {
  // Without timers, the pause never ends.
  const clock = { ...systemClock, after: () => ({ cancel() {} }) };
  const admission = testAdmission({}, clock, { batchAgeMs: () => 0, isLagging: () => true });
  const onStream = t.mock.fn(() => null);
  const server = await serve(t, { onStream, admission });
  const [heavy, light] = await Promise.all([RawClient.connect(t, server), RawClient.connect(t, server)]);
  heavy.socket.cork();
  for (let n = 0; n < 100; n += 1) heavy.request(1 + 2 * n);
  heavy.socket.uncork();
  await until('the flood to arrive', () => onStream.mock.callCount() > 0);
  for (let n = 0; n < 10; n += 1) await light.settled();
  assert.ok(onStream.mock.callCount() < 100);
});
