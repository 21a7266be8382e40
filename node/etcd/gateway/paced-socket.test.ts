import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { systemClock } from '../../../platform/runtime/clock.ts';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { PacedSocket } from './paced-socket.ts';

test('during a slow batch, a flooded socket pauses while another one is read', async () => {
  let nowMs = 0;
  // Without timers, the pause never ends.
  const clock = { ...systemClock, nowMs: () => nowMs, after: () => ({ cancel() {} }) };
  const admission = testAdmission({}, clock, { batchAgeMs: () => 1000, isLagging: () => false });
  const [flooded, light] = [400_000, 100].map((bytes) => {
    const socket = new PassThrough();
    new PacedSocket(socket as unknown as Socket, testClient(admission), admission.scheduler);
    socket.on('data', () => {
      nowMs += 5;
    });
    socket.write(Buffer.alloc(bytes));
    return socket;
  });
  for (let iterations = 0; iterations < 100; iterations += 1) await setImmediate();
  assert.equal(light!.readableLength, 0);
  assert.ok(flooded!.readableLength > 300_000, `only ${flooded!.readableLength} bytes are unread`);
});
