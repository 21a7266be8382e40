import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import test from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { testAdmission } from '../admission/testing/test-admission.ts';
import { followMemoryLimit } from './follow-memory-limit.ts';

test('the budget follows a resized container, and each limit is logged once with its origin', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'quorate-cgroup-'));
  t.after(() => rmSync(root, { recursive: true }));
  const origin = join(root, 'sys/fs/cgroup/memory.max');
  mkdirSync(dirname(origin), { recursive: true });
  writeFileSync(origin, `${1 << 30}\n`);
  const clock = new ManualClock();
  const admission = testAdmission({}, clock);
  const logged: unknown[] = [];
  const log = (_level: string, event: string, fields: Record<string, unknown> = {}): void =>
    void logged.push([event, fields['limit_bytes'], fields['origin']]);
  followMemoryLimit({ memoryLimitBytes: null, clientTls: null }, admission, log, root);
  assert.equal(admission.memory.limitBytes, 128 << 20);
  writeFileSync(origin, `${512 << 20}\n`);
  clock.advance(5000);
  assert.deepEqual([admission.memory.limitBytes, admission.memory.maxOversizedBytes], [64 << 20, 128 << 20]);
  assert.deepEqual(logged, [
    ['memory_limit', 1 << 30, origin],
    ['memory_limit_changed', 512 << 20, origin],
  ]);
});
