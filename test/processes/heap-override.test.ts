import assert from 'node:assert/strict';
import { test } from 'node:test';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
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
