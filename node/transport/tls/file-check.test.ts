import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { FileCheck } from './file-check.ts';

test('only one read hangs at a time, and later callers share one new check', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const hang = Promise.withResolvers<void>();
  const read = t.mock.fn(() => hang.promise);
  const [peer, client] = [new FileCheck(read, 100), new FileCheck(read, 100)];
  const waits = [peer.run(), client.run()];
  await setImmediate();
  waits.push(peer.run(), peer.run());
  t.mock.timers.tick(100);
  for (const wait of [...waits, peer.run()]) assert.equal(await wait, 'TimedOut');
  assert.equal(read.mock.callCount(), 1);
  hang.resolve();
  await setImmediate();
  assert.equal(read.mock.callCount(), 3);
  assert.equal(await peer.run(), 'Completed');
});
