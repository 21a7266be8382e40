/**
 * Tests that the members in the operator's pods get their V8 flags. The program sets them itself, because NODE_OPTIONS
 * rejects most of them, and a change of the pod template would restart every cluster.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { memberContainer } from '../../operator/api/names.ts';
import { quantityValue } from '../../operator/api/quantity.ts';
import type { RaftClusterSpecInput } from '../../operator/api/spec.ts';
import { podTemplate } from '../../operator/resources/pod-template.ts';
import { clusterOf, desired } from '../../operator/resources/testing/specs.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';

/** A process that re-executes itself emits no exit event, so this prints only the final flags. */
const PRINT_FLAGS = "process.on('exit', () => console.log(JSON.stringify(process.execArgv)))";

/** Optimizes a function that reads a short-lived object, and prints whether its code survives ten full collections. */
const PRINT_IS_OPTIMIZED = `
  class Reader { position = 0; }
  const positionOf = (reader) => reader.position;
  const read = () => positionOf(new Reader());
  %PrepareFunctionForOptimization(positionOf);
  read();
  %OptimizeFunctionOnNextCall(positionOf);
  read();
  for (let count = 0; count < 10; count++) gc();
  console.log(String(%ActiveTierIsTurbofan(positionOf)));`;

const cases: readonly (readonly [string, RaftClusterSpecInput])[] = [
  ['the default resources', {}],
  ['no resources', { resources: {} }],
  ['only a memory request', { resources: { requests: { memory: '384Mi' } } }],
  ['a limit of 512Mi', { resources: { limits: { memory: '512Mi' } } }],
];

for (const [name, spec] of cases) {
  test(`a member with ${name} runs without V8's memory reducer`, () => {
    assert.ok(readNodeFlags(spec).includes('--no-memory-reducer'));
  });
}

test("a member's optimized code survives the full collections between two uses", () => {
  const readIsOptimized = (flags: readonly string[], setup = ''): string => {
    const args = [...flags, '--allow-natives-syntax', '--expose-gc', '--eval', setup + PRINT_IS_OPTIMIZED];
    return execFileSync(process.execPath, args, { encoding: 'utf8' }).trim();
  };
  assert.equal(readIsOptimized([]), 'false', 'V8 keeps the code by default, so the flag may be obsolete');
  const flags = readNodeFlags({}).filter((flag) => !flag.startsWith('--import'));
  const file = JSON.stringify(`${import.meta.dirname}/../../cli/memory-flags.ts`);
  const setup = `require(${file}).applyCollectorFlags();`;
  assert.equal(readIsOptimized(flags, setup), 'true');
  assert.equal(readIsOptimized([...flags, '--retain-maps-for-n-gc=2'], setup), 'false', "the user's flag wins");
});

test('a member with a limit below 512Mi keeps the memory reducer', () => {
  const flags = readNodeFlags({ resources: { limits: { memory: '511Mi' } } });
  assert.ok(flags.includes('--max-semi-space-size=4'));
  assert.ok(!flags.includes('--no-memory-reducer'));
});

function readNodeFlags(spec: RaftClusterSpecInput): readonly string[] {
  const { containers } = podTemplate(clusterOf(spec), desired, 'Voters').spec!;
  const { command, args = [], env = [], resources } = containers.find(({ name }) => name === memberContainer)!;
  assert.equal(command, undefined, "the pod must use the image's entrypoint");
  const limitBytes = quantityValue(String(resources?.limits?.['memory'] ?? ''));
  const output = execFileSync(
    process.execPath,
    [`--import=data:text/javascript,${PRINT_FLAGS}`, CLI, ...args, '--help'],
    {
      encoding: 'utf8',
      env: {
        ...process.env,
        ...Object.fromEntries(env.map(({ name, value }) => [name, value])),
        // This variable stands in for the container's cgroup.
        QUORATE_MEMORY_LIMIT: limitBytes?.toString(),
      },
    },
  );
  return JSON.parse(output.trim().split('\n').at(-1)!);
}
