import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { countWorkers, readCpuQuota } from './machine-capacity.ts';

function readQuota(cgroup: string, files: Record<string, string>) {
  using root = mkdtempDisposableSync(join(tmpdir(), 'quorate-capacity-'));
  const write = (file: string, text: string) => {
    mkdirSync(dirname(join(root.path, file)), { recursive: true });
    writeFileSync(join(root.path, file), `${text}\n`);
  };
  write('proc/self/cgroup', cgroup);
  for (const [file, text] of Object.entries(files)) write(`sys/fs/cgroup/${file}`, text);
  return readCpuQuota(root.path);
}

test('the scarcer of cores and memory decides the number of workers', () => {
  assert.equal(countWorkers({ cores: 2, memoryBytes: 64e9 }, 1), 3);
  assert.equal(countWorkers({ cores: 16, memoryBytes: 64e9 }, 1), 17);
  assert.equal(countWorkers({ cores: 16, memoryBytes: 4e9 }, 1), 3);
  assert.equal(countWorkers({ cores: 16, memoryBytes: 1e9 }, 2), 1);
});

test('the CPU quota is the lowest of a cgroup and its parents', () => {
  assert.equal(readQuota('0::/pod/test', { 'pod/cpu.max': '50000 100000', 'pod/test/cpu.max': 'max 100000' }), 0.5);
  const v1 = (quota: string) =>
    readQuota('4:cpuset:/\n3:cpu,cpuacct:/docker/a', {
      'cpu/cpu.cfs_quota_us': quota,
      'cpu/cpu.cfs_period_us': '100000',
    });
  assert.equal(v1('200000'), 2);
  assert.equal(v1('-1'), Number.POSITIVE_INFINITY);
  assert.equal(readQuota('', {}), Number.POSITIVE_INFINITY);
});
