import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { collectAfterStart } from './startup-gc.ts';

test('what a start has left is freed once the member serves', { timeout: 60_000 }, async () => {
  const left = new WeakRef({});
  collectAfterStart({ onEvent: () => () => undefined }, true);
  while (left.deref() !== undefined) await sleep(10);
  assert.equal('gc' in globalThis, false);
});

test('a member that has work is not held up: it collects once it rests', { timeout: 60_000 }, async () => {
  let collections = 0;
  collectAfterStart({ onEvent: () => () => undefined }, true, () => {
    collections += 1;
  });
  const untilMs = performance.now() + 1200;
  while (performance.now() < untilMs) await new Promise(setImmediate);
  assert.equal(collections, 0);
  while (collections === 0) await sleep(10);
});
