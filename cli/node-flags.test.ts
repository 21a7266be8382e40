import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addDefaults, planRestart } from './node-flags.ts';

const defaults = ['--max-semi-space-size=4', '--max-old-space-size=300'];
const neverMeasure = (): boolean => assert.fail('measured');

test("a default start, also with the operator's NODE_OPTIONS, restarts once and measures nothing", () => {
  for (const [nodeOptions, execArgv] of [
    ['', defaults],
    ['--max-old-space-size=300', defaults.slice(0, 1)],
  ] as const) {
    const restart = planRestart(defaults, { nodeOptions, execArgv: [] }, neverMeasure)!;
    assert.deepEqual(restart, { nodeOptions, execArgv, overridden: [] });
    assert.equal(planRestart(defaults, restart, neverMeasure), null);
  }
});

test('a flag that is negated or spelled with underscores replaces the default', () => {
  const nodeOptions = '--max_semi_space_size=16 --max_old_space_size=200';
  assert.deepEqual(addDefaults(defaults, { nodeOptions, execArgv: [] }).execArgv, []);
  const given = { nodeOptions: '', execArgv: ['--memory-reducer'] };
  assert.deepEqual(addDefaults(['--no-memory-reducer'], given), given);
});

test("a user's sizes are measured once, together with the defaults, and an override keeps all other options", () => {
  const [small, large] = ['--max-old-space-size=100', '--max-old-space-size=4096'];
  const given = { nodeOptions: `--require "a  b.js" ${small}`, execArgv: [large, '--inspect'] };
  const complete = planRestart(defaults, given, neverMeasure)!;
  assert.equal(
    planRestart(defaults, complete, () => false),
    null,
  );
  const override = planRestart(defaults, complete, () => true)!;
  assert.deepEqual(override, {
    nodeOptions: '--require "a  b.js"',
    execArgv: ['--inspect', ...defaults],
    overridden: [small, large],
  });
  assert.equal(planRestart(defaults, override, neverMeasure), null);
});
