import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { EXIT_TIMEOUT_MS, stopWhenStuck } from './stuck-file.ts';

test('a file is stopped only after a failure, and never during a later test', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const events = new EventEmitter();
  const stop = t.mock.fn();
  stopWhenStuck(events, 'a.test.ts', stop);
  const isStoppedAfter = (...steps: string[]): boolean => {
    for (const [type, name] of steps.map((step) => step.split(' '))) events.emit(`test:${type}`, { name, nesting: 0 });
    t.mock.timers.tick(EXIT_TIMEOUT_MS);
    return stop.mock.callCount() > 0;
  };
  assert.equal(isStoppedAfter('dequeue a.test.ts', 'dequeue one', 'pass one'), false);
  assert.equal(isStoppedAfter('dequeue two', 'fail two', 'dequeue slow'), false);
  assert.equal(isStoppedAfter('pass slow'), true);
});
