import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { memoryLimit } from './memory-limit.ts';

const MIB = 2 ** 20;
const V1_UNLIMITED = '9223372036854771712';

function rootWith(t: TestContext, cgroups: string, files: Record<string, string | number>): string {
  const root = createTestDirectory(t);
  for (const [name, text] of Object.entries({ '../../../proc/self/cgroup': cgroups, ...files })) {
    const path = join(root, 'sys/fs/cgroup', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `${text}\n`);
  }
  return root;
}

test('on cgroup v2, the lowest limit of all ancestors counts, with the socket buffers of that cgroup', (t) => {
  const root = rootWith(t, '0::/db.slice/a.slice/quorate.service', {
    'db.slice/memory.max': 768 * MIB,
    'db.slice/a.slice/memory.max': 512 * MIB,
    'db.slice/a.slice/memory.stat': 'anon 1\nsock 4096\nvmalloc 2',
    'db.slice/a.slice/quorate.service/memory.max': 'max',
    'db.slice/a.slice/quorate.service/memory.high': 128 * MIB,
  });
  const origin = join(root, 'sys/fs/cgroup/db.slice/a.slice/memory.max');
  assert.deepEqual(memoryLimit(null, root), { bytes: 512 * MIB, origin, socketBytes: 4096 });
  writeFileSync(origin, 'max\n');
  assert.equal(memoryLimit(null, root).bytes, 768 * MIB);
  assert.deepEqual(memoryLimit(900 * MIB, root), { bytes: 900 * MIB, origin: '--memory-limit', socketBytes: 0 });
});

test('in a cgroup namespace, the limit is at the root of the mount', (t) => {
  assert.equal(memoryLimit(null, rootWith(t, '0::/', { 'memory.max': 256 * MIB })).bytes, 256 * MIB);
});

test("on cgroup v1, a hidden parent's hard limit counts, and the soft limit does not", (t) => {
  const root = rootWith(t, '5:cpu,cpuacct:/other\n4:memory:/docker/abc\n0::/', {
    'memory/memory.limit_in_bytes': V1_UNLIMITED,
    'memory/memory.soft_limit_in_bytes': 128 * MIB,
    'memory/memory.stat': `cache 5\nhierarchical_memory_limit ${512 * MIB}\nhierarchical_memsw_limit 7`,
  });
  assert.equal(memoryLimit(null, root).bytes, 512 * MIB);
});

test('on cgroup v1, the limit counts without memory.stat, which gVisor does not have', (t) => {
  const root = rootWith(t, '4:memory:/abc', { 'memory/memory.limit_in_bytes': 256 * MIB });
  assert.equal(memoryLimit(null, root).bytes, 256 * MIB);
});

test("a service's limit counts inside a container whose own cgroup is the root of the mount", (t) => {
  const root = rootWith(t, '4:memory:/docker/abc/system.slice/quorate.service', {
    'memory/memory.stat': `hierarchical_memory_limit ${768 * MIB}`,
    'memory/system.slice/quorate.service/memory.stat': `hierarchical_memory_limit ${256 * MIB}`,
  });
  assert.equal(memoryLimit(null, root).bytes, 256 * MIB);
});

test("a cgroup's name may contain colons, spaces and characters outside ASCII", (t) => {
  const root = rootWith(t, '0::/a:b/büro 1', { 'a:b/büro 1/memory.max': 256 * MIB });
  assert.equal(memoryLimit(null, root).bytes, 256 * MIB);
});

test("without a lower limit, the machine's memory counts", (t) => {
  const unlimited = rootWith(t, '4:memory:/', { 'memory/memory.stat': `hierarchical_memory_limit ${V1_UNLIMITED}` });
  for (const root of [unlimited, rootWith(t, '0::/', { 'memory.max': 2 * totalmem() }), join(unlimited, 'absent')]) {
    assert.deepEqual(memoryLimit(null, root), { bytes: totalmem(), origin: 'machine', socketBytes: 0 });
  }
});
