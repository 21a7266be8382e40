/** Tests `argv[0]` after a process has re-executed itself. test/etcd/systemd.test.ts checks a running member. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { minimalEnvironment } from '../harness/minimal-environment.ts';

/** Leaves no memory flag to add. */
const OWN_HEAP = { QUORATE_MEMORY_LIMIT: '256MiB', NODE_OPTIONS: '--max-heap-size=128' };

function readName(command: string, variables: Record<string, string>, prelude = ''): string {
  const program = `
    import { applyMemoryFlags } from '${import.meta.resolve('../../cli/memory-flags.ts')}';
    ${prelude}
    applyMemoryFlags(...'${command}'.split(' '));
    process.stdout.write(process.argv0);`;
  const options = { env: minimalEnvironment(variables), encoding: 'utf8', timeout: 120_000 } as const;
  return execFileSync(process.execPath, ['--input-type=module', '--eval', program], options);
}

for (const [situation, variables] of Object.entries({
  'without a memory limit': {},
  "with the user's heap size": OWN_HEAP,
  'after it overrides a heap size': { ...OWN_HEAP, NODE_OPTIONS: '--max-old-space-size=4096' },
})) {
  test(`quorate etcd is named etcd ${situation}`, () => {
    assert.equal(readName('etcd', variables), 'etcd');
  });
}

test('quorate node is not named etcd', () => {
  assert.equal(readName('node', {}), process.execPath);
});

test('quorate etcd check is not named etcd', () => {
  assert.equal(readName('etcd check', {}), process.execPath);
});

test('quorate etcd starts under an emulator that replaces argv[0]', () => {
  const emulator = `
    const { execve } = process;
    process.execve = (file, args, env) => execve(file, args.with(0, file), env);`;
  assert.equal(readName('etcd', OWN_HEAP, emulator), process.execPath);
});
