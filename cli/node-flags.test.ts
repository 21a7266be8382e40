import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { minimalEnvironment } from '../test/harness/minimal-environment.ts';
import { combineFlags } from './node-flags.ts';

const defaults = ['--max-semi-space-size=4', '--max-old-space-size=300'];
const DEFAULT_MIB = 300 + 3 * 4;
const MAX_MIB = 450;
const combine = (nodeOptions: string, ...execArgv: string[]) =>
  combineFlags(defaults, { nodeOptions, execArgv }, MAX_MIB);

test("a default start, also with the operator's NODE_OPTIONS, measures nothing", () => {
  const add = (nodeOptions: string) =>
    combineFlags(defaults, { nodeOptions, execArgv: [] }, 1, () => assert.fail('measured')).execArgv;
  assert.deepEqual(add(''), defaults);
  assert.deepEqual(add('--max-old-space-size=300'), defaults.slice(0, 1));
});

test('a flag that is negated or spelled with underscores replaces the default', () => {
  assert.deepEqual(combine('--max_semi_space_size=16 --max_old_space_size=200').execArgv, []);
  const given = { nodeOptions: '', execArgv: ['--memory-reducer'] };
  assert.deepEqual(combineFlags(['--no-memory-reducer'], given, MAX_MIB).execArgv, given.execArgv);
});

test('V8 accepts the combined flags, and its heap then fits the container', () => {
  for (const [options, expectedMiB] of [
    ['--max-heap-size=400', 400],
    ['"--max-heap-size=400"', 400],
    ['--max-old-space-size=4096 --max-old-space-size=200', 212],
    ['--max-heap-size=4096', DEFAULT_MIB],
    ['--max-heap-size=4096 --max-semi-space-size=128', DEFAULT_MIB],
    ['--max-heap-size=300 --max-old-space-size=4096', DEFAULT_MIB],
    ['--max-heap-size=450 --max-old-space-size=250', DEFAULT_MIB],
    ['--max_old_space_size="4096"', DEFAULT_MIB],
    ['--max-old-space-size=0', DEFAULT_MIB],
    ['--max-semi-space-size=256', DEFAULT_MIB],
    ['--max-old-space-size-percentage=90', DEFAULT_MIB],
    ['--max-old-space-size-percentage 90', DEFAULT_MIB],
  ] as const) {
    const { nodeOptions, execArgv } = combine(options);
    assert.deepEqual(combine(nodeOptions, ...execArgv), { nodeOptions, execArgv, overridden: [] }, options);
    const args = [...execArgv, '--print', 'v8.getHeapStatistics().heap_size_limit'];
    const bytes = execFileSync(process.execPath, args, { env: minimalEnvironment({ NODE_OPTIONS: nodeOptions }) });
    assert.equal(Math.round(Number(bytes) / 2 ** 20), expectedMiB, options);
  }
});

test('the command line takes precedence over NODE_OPTIONS, and an override keeps all other options', () => {
  const [small, large] = ['--max-old-space-size=100', '--max-old-space-size=4096'];
  assert.deepEqual(combine(large, small).overridden, []);
  assert.deepEqual(combine(`--require "a  b.js" ${small}`, large, '--inspect'), {
    nodeOptions: '--require "a  b.js"',
    execArgv: ['--inspect', ...defaults],
    overridden: [small, large],
  });
});
