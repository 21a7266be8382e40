import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { LONG_TIMEOUT_MS, SHORT_TIMEOUT_MS, stopWhenStuck } from './stuck-file.ts';

test('a file is stopped early only after a failure, and never during a later test', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const events = new EventEmitter();
  const stop = t.mock.fn();
  stopWhenStuck(events, 'a.test.ts', LONG_TIMEOUT_MS, stop);
  const isStoppedAfter = (...steps: string[]): boolean => {
    for (const [type, name] of steps.map((step) => step.split(' '))) events.emit(`test:${type}`, { name, nesting: 0 });
    t.mock.timers.tick(SHORT_TIMEOUT_MS);
    return stop.mock.callCount() > 0;
  };
  assert.equal(isStoppedAfter('dequeue a.test.ts', 'dequeue one', 'pass one'), false);
  assert.equal(isStoppedAfter('dequeue two', 'fail two', 'dequeue slow'), false);
  assert.equal(isStoppedAfter('pass slow'), true);
});

for (const testCount of [0, 10]) {
  test(`a file with ${testCount} slow tests is stopped only when its progress ends`, (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const events = new EventEmitter();
    const stop = t.mock.fn();
    stopWhenStuck(events, 'a.test.ts', LONG_TIMEOUT_MS, stop);
    for (let count = 0; count < testCount; count++) {
      events.emit('test:dequeue', { name: 'slow', nesting: 0 });
      t.mock.timers.tick(LONG_TIMEOUT_MS - 1);
      events.emit('test:pass', { name: 'slow', nesting: 0 });
    }
    assert.equal(stop.mock.callCount(), 0);
    t.mock.timers.tick(LONG_TIMEOUT_MS);
    assert.equal(stop.mock.callCount(), 1);
  });
}

test('an event after the end of a run stops nothing', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const events = new EventEmitter();
  const stop = t.mock.fn();
  stopWhenStuck(events, 'a.test.ts', LONG_TIMEOUT_MS, stop)[Symbol.dispose]();
  events.emit('test:fail', { name: 'late', nesting: 0 });
  t.mock.timers.tick(LONG_TIMEOUT_MS);
  assert.equal(stop.mock.callCount(), 0);
});

test('a process that starts tests without sending events is stopped only after its last one has had its time', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const stop = t.mock.fn();
  const lastStartMs = SHORT_TIMEOUT_MS - 1_000;
  stopWhenStuck(new EventEmitter(), 'a.test.ts', SHORT_TIMEOUT_MS, stop, () => Date.now() - lastStartMs);
  t.mock.timers.tick(SHORT_TIMEOUT_MS);
  assert.equal(stop.mock.callCount(), 0);
  t.mock.timers.tick(lastStartMs);
  assert.equal(stop.mock.callCount(), 1);
});
