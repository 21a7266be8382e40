import assert from 'node:assert/strict';
import test from 'node:test';
import { testAdmission } from '../admission/testing/test-admission.ts';
import { systemClock } from '../runtime/clock.ts';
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
