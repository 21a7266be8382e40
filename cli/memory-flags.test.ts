import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { minimalEnvironment } from '../test/harness/minimal-environment.ts';
import { bufferFlags, givenLimitBytes, missingFlags, operatorNodeFlags, readMissingFlags } from './memory-flags.ts';

const flags = ['--max-semi-space-size=4', '--max-old-space-size=300'];

test('keeps flags that are already set', () => {
  assert.deepEqual(missingFlags(flags, [], 600), flags);
  assert.deepEqual(missingFlags(flags, ['--max-semi-space-size=16', '--max-old-space-size=400'], 600), []);
  assert.deepEqual(missingFlags(flags, ['--max-old-space-size=4000'], Number.POSITIVE_INFINITY), flags.slice(0, 1));
});

test('recognizes a flag that is negated or spelled with underscores', () => {
  assert.deepEqual(missingFlags(flags, ['--max_semi_space_size=16', '--max_old_space_size=200'], 600), []);
  assert.deepEqual(missingFlags(flags, ['--max_old_space_size=512'], 600), flags);
  assert.deepEqual(missingFlags(['--no-memory-reducer'], ['--memory-reducer'], 600), []);
});

test('passes the external memory flag only to a Node.js version that is known to have it', () => {
  const flag = '--external-memory-accounted-in-global-limit';
  assert.ok(bufferFlags('26.15.0').includes(flag));
  assert.ok(!bufferFlags('27.0.0').includes(flag));
});

test('replaces a heap limit that is too large for the container, once', () => {
  const given = ['--max-semi-space-size=4', '--max-old-space-size=512'];
  assert.deepEqual(missingFlags(flags, given, 600), ['--max-old-space-size=300']);
  assert.deepEqual(missingFlags(flags, [...given, '--max-old-space-size=300'], 300), []);
});

test('checks the last of several heap limits, which is the one that V8 uses', () => {
  const [small, large] = ['--max-old-space-size=300', '--max-old-space-size=4096'];
  assert.deepEqual(missingFlags([small], [small, large], 600), [small]);
  assert.deepEqual(missingFlags([small], [large, '--max-old-space-size=200'], 600), []);
});

test('V8 accepts the added flags, and its heap then fits the container', () => {
  const defaultMiB = 300 + 3 * 4;
  for (const [options, expectedMiB] of [
    ['--max-heap-size=400', 400],
    ['"--max-heap-size=400"', 400],
    ['--max-heap-size=4096', defaultMiB],
    ['--max-heap-size=4096 --max-semi-space-size=128', defaultMiB],
    ['--max-heap-size=300 --max-old-space-size=4096', defaultMiB],
    ['--max-heap-size=450 --max-old-space-size=250', defaultMiB],
    ['--max-old-space-size="4096"', defaultMiB],
    ['--max-old-space-size=0', defaultMiB],
    ['--max-semi-space-size=256', defaultMiB],
  ] as const) {
    const given = options.split(' ');
    const added = missingFlags(flags, given, 600);
    assert.deepEqual(missingFlags(flags, [...given, ...added], 600), [], options);
    const args = [...added, '--print', 'v8.getHeapStatistics().heap_size_limit'];
    const bytes = execFileSync(process.execPath, args, { env: minimalEnvironment({ NODE_OPTIONS: options }) });
    assert.equal(Math.round(Number(bytes) / 2 ** 20), expectedMiB, options);
  }
});

test('a heap limit on the command line overrides that in NODE_OPTIONS', (t) => {
  const [small, large] = ['--max-old-space-size=16', `--max-old-space-size=${2 ** 30}`];
  const environment = t.mock.property(process, 'env', { NODE_OPTIONS: small });
  assert.deepEqual(readMissingFlags(flags.slice(1), [large]), flags.slice(1));
  environment.mock.mockImplementation({ NODE_OPTIONS: large });
  assert.deepEqual(readMissingFlags(flags.slice(1), [small]), []);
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
