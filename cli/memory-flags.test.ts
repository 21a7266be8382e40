import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bufferFlags, givenLimitBytes, operatorNodeFlags } from './memory-flags.ts';

test('passes the external memory flag only to a Node.js version that is known to have it', () => {
  const flag = '--external-memory-accounted-in-global-limit';
  assert.ok(bufferFlags('26.15.0').includes(flag));
  assert.ok(!bufferFlags('27.0.0').includes(flag));
});

test('--memory-limit is found in either spelling, and overrides its variable', () => {
  const env = { QUORATE_MEMORY_LIMIT: '1GiB' };
  assert.equal(givenLimitBytes(['node', '--memory-limit', '512MiB'], env), 512 << 20);
  assert.equal(givenLimitBytes(['node', '--memory-limit=256MiB'], env), 256 << 20);
  assert.equal(givenLimitBytes(['node'], env), 1 << 30);
  assert.equal(givenLimitBytes(['node'], {}), null);
});

test("the operator's heap follows its memory limit, and leaves space for the runtime", () => {
  const heaps = [512, 3072].map((limitMiB) => operatorNodeFlags(limitMiB)[1]?.split('=')[1]);
  assert.deepEqual(heaps, ['341', '2048']);
});
