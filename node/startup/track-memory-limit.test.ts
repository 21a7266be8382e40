import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import type { Admission } from '../admission/admission.ts';
import { testAdmission } from '../admission/testing/test-admission.ts';
import { trackMemoryLimit } from './track-memory-limit.ts';

const memberWith = (admission: Admission) => ({ admission, cacheBytes: () => 0, resizeCache: () => {} });

test('the budgets follow a resized container, and each limit is logged once with its origin', (t) => {
  const root = createTestDirectory(t);
  const origin = join(root, 'sys/fs/cgroup/memory.max');
  mkdirSync(dirname(origin), { recursive: true });
  writeFileSync(origin, `${1 << 30}\n`);
  const clock = new ManualClock();
  const admission = testAdmission({}, clock);
  const logged: unknown[] = [];
  const log = (_level: string, event: string, fields: Record<string, unknown> = {}): void =>
    void logged.push([event, fields['limit_bytes'], fields['origin']]);
  trackMemoryLimit({ memoryLimitBytes: null, cacheBytes: null, clientTls: null }, memberWith(admission), log, root);
  assert.deepEqual([admission.memory.limitBytes, admission.cacheLimitBytes], [128 << 20, 128 << 20]);
  writeFileSync(origin, `${512 << 20}\n`);
  clock.advance(5000);
  assert.deepEqual([admission.memory.limitBytes, admission.memory.maxOversizedBytes], [64 << 20, 128 << 20]);
  assert.equal(admission.cacheLimitBytes, 64 << 20);
  assert.deepEqual(logged, [
    ['memory_limit', 1 << 30, origin],
    ['memory_limit_changed', 512 << 20, origin],
  ]);
});

test('--cache-size may take half of the limit, and a larger one is reported', () => {
  const eventsWith = (cacheBytes: number): string[] => {
    const admission = testAdmission({}, new ManualClock());
    const events: string[] = [];
    const config = { memoryLimitBytes: 1 << 30, cacheBytes, clientTls: null };
    trackMemoryLimit(config, memberWith(admission), (_level, event) => void events.push(event));
    assert.equal(admission.cacheLimitBytes, 512 << 20);
    return events;
  };
  assert.deepEqual(eventsWith(512 << 20), ['memory_limit']);
  assert.deepEqual(eventsWith(513 << 20), ['memory_limit', 'cache_size_reduced']);
});

test('a member without free file descriptors keeps running, and keeps its limit', (t) => {
  const root = createTestDirectory(t);
  mkdirSync(join(root, 'sys/fs/cgroup'), { recursive: true });
  writeFileSync(join(root, 'sys/fs/cgroup/memory.max'), `${512 << 20}\n`);
  const script = `
    import { closeSync, openSync, writeFileSync } from 'node:fs';
    import { ManualClock } from '../../test/harness/manual-clock.ts';
    import { testAdmission } from '../admission/testing/test-admission.ts';
    import { trackMemoryLimit } from './track-memory-limit.ts';
    const root = process.argv[1];
    const clock = new ManualClock();
    const limits = [];
    const log = (level, event, fields) => limits.push(fields.limit_bytes);
    trackMemoryLimit({ memoryLimitBytes: null, cacheBytes: null, clientTls: null }, { admission: testAdmission({}, clock), cacheBytes: () => 0 }, log, root);
    const files = [];
    try {
      for (;;) files.push(openSync('/dev/null'));
    } catch {}
    clock.advance(5000);
    for (const file of files) closeSync(file);
    writeFileSync(root + '/sys/fs/cgroup/memory.max', String(1 << 30));
    clock.advance(5000);
    console.log(JSON.stringify(limits));`;
  const node = [process.execPath, '--input-type=module', '--eval', script, root];
  const output = execFileSync('sh', ['-c', 'ulimit -n 256 && exec "$@"', 'sh', ...node], { cwd: import.meta.dirname });
  assert.deepEqual(JSON.parse(output.toString()), [512 << 20, 1 << 30]);
});
