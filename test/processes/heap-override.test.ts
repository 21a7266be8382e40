import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { minimalEnvironment } from '../harness/minimal-environment.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';

test('a member overrides a heap that exceeds its memory limit, and logs a warning', async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  const addresses = [`--listen-client=127.0.0.1:${port}`, `--listen-peer=127.0.0.1:${port + 1}`];
  await using member = start(
    ['node', '--name=m', `--data-dir=${directory.path}`, '--bootstrap-expect=1', ...addresses],
    {
      env: { NODE_OPTIONS: '--max-old-space-size=4096', QUORATE_MEMORY_LIMIT: '1GiB' },
    },
  );
  await until('the memory_limit event', () => /"heap_bytes":.*\n/.test(member.stderr));
  assert.match(member.stderr, /"warn".*--max-old-space-size=4096.*"heap_size_overridden"/);
  assert.equal(Number(/"heap_bytes":(\d+)/.exec(member.stderr)![1]), (512 + 3 * 16) * 2 ** 20);
});

const PRINT_HEAP_LIMIT = `
  import { getHeapStatistics } from 'node:v8';
  import { applyMemoryFlags } from '${import.meta.resolve('../../cli/memory-flags.ts')}';
  applyMemoryFlags(process.argv[1]);
  console.log(String(getHeapStatistics().heap_size_limit));`;
const DEFAULT_MIB = 250 + 3 * 4;

for (const [command, options, expectedMiB] of [
  ['node', '"--max-heap-size=350"', 350],
  ['node', '--max-old-space-size=4096 --max-old-space-size=375', 375 + 3 * 4],
  ['node', '--max_old_space_size="376"', DEFAULT_MIB],
  ['node', '--max-heap-size=4096 --max-semi-space-size=128', DEFAULT_MIB],
  ['node', '--max-heap-size=300 --max-old-space-size=4096', DEFAULT_MIB],
  ['node', '--max-old-space-size=0', DEFAULT_MIB],
  ['node', '--max-semi-space-size=256', DEFAULT_MIB],
  ['etcd', '--max-old-space-size-percentage 90', DEFAULT_MIB],
  ['up', '--max-old-space-size-percentage=90', DEFAULT_MIB],
  ['operator', '--max-heap-size=4096', 333 + 3 * 2],
] as const) {
  test(`with a limit of 500 MiB and ${options}, the heap of ${command} is ${expectedMiB} MiB`, () => {
    const env = minimalEnvironment({ NODE_OPTIONS: options, QUORATE_MEMORY_LIMIT: '500MiB' });
    const bytes = execFileSync(process.execPath, ['--input-type=module', '--eval', PRINT_HEAP_LIMIT, command], { env });
    assert.equal(Math.round(Number(bytes) / 2 ** 20), expectedMiB);
  });
}
