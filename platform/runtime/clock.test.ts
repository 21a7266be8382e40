import assert from 'node:assert/strict';
import test from 'node:test';
import { systemClock } from './clock.ts';

test('a delay beyond the 24.8 days of a Node.js timer is kept', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const callback = t.mock.fn();
  systemClock.after(2 ** 31 + 999, callback);
  t.mock.timers.tick(2 ** 31 - 1);
  t.mock.timers.tick(999);
  assert.equal(callback.mock.callCount(), 0);
  t.mock.timers.tick(1);
  assert.equal(callback.mock.callCount(), 1);
});

test('a fractional delay is rounded up', (t) => {
  const { mock } = t.mock.method(globalThis, 'setTimeout');
  systemClock.after(1.2, () => {}).cancel();
  assert.equal(mock.calls[0]?.arguments[1], 2);
});

test('a timer whose deadline has already passed fires without a process warning', async (t) => {
  const emitWarning = t.mock.method(process, 'emitWarning', () => {});
  await new Promise<void>((resolve) => systemClock.after(-1, resolve));
  assert.equal(emitWarning.mock.callCount(), 0);
});
