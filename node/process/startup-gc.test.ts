import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { collectAfterStart } from './startup-gc.ts';

/** Returns a function that lets one check interval pass with the given event loop utilization. */
function mockLoad(t: TestContext): (utilization: number) => void {
  const load = { idle: 0, active: 0, utilization: 0 };
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(performance, 'eventLoopUtilization', () => load);
  return (utilization) => {
    load.utilization = utilization;
    t.mock.timers.tick(500);
  };
}

test('startup garbage is collected once the member serves', async (t) => {
  const runAt = mockLoad(t);
  const garbage = new WeakRef({});
  collectAfterStart({ onEvent: () => () => undefined }, true);
  // A WeakRef keeps its target alive until the current task ends.
  await setImmediate();
  runAt(0);
  assert.equal(garbage.deref(), undefined);
  assert.equal('gc' in globalThis, false);
});

test('a busy member postpones the collection until it is idle, and collects only once', (t) => {
  const runAt = mockLoad(t);
  const collect = t.mock.fn();
  collectAfterStart({ onEvent: () => () => undefined }, true, collect);
  for (const utilization of [1, 0.3]) runAt(utilization);
  assert.equal(collect.mock.callCount(), 0);
  for (const utilization of [0.2, 0]) runAt(utilization);
  assert.equal(collect.mock.callCount(), 1);
});
