// @test {"sharesProcess": false}
// Node.js warns only once per process.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from './wait.ts';

test('a wait whose deadline has already passed times out without a process warning', async (t) => {
  const emitWarning = t.mock.method(process, 'emitWarning', () => {});
  const waiting = waitFor(new Promise(() => {}), -920.5, () => new Error('too late'));
  await assert.rejects(waiting, /too late/);
  assert.equal(emitWarning.mock.callCount(), 0);
});
