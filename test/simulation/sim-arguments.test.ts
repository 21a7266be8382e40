// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSimArguments } from './sim-arguments.ts';

test('the default is 200 seeds, starting at the first', () => {
  assert.deepEqual(readSimArguments([]), { kind: 'Many', subject: 'Members', from: 1, count: 200 });
});

test('--seed is used verbatim, and --trace enables its trace', () => {
  assert.deepEqual(readSimArguments(['--seed', '17', '--trace']), {
    kind: 'Single',
    subject: 'Members',
    seed: '17',
    withTrace: true,
  });
});

test('--operator selects the operator simulation, whose seeds are numbers', () => {
  assert.deepEqual(readSimArguments(['--operator', '--seeds', '3000', '--from', '7']), {
    kind: 'Many',
    subject: 'Operator',
    from: 7,
    count: 3000,
  });
  assert.throws(
    () => readSimArguments(['--operator', '--seed', 'x']),
    /--seed is 'x'; it must be a whole number above 0/,
  );
});

test('an invalid seed count is rejected instead of passing as a successful run', () => {
  for (const text of ['many', '0', '1.5', '']) {
    assert.throws(() => readSimArguments(['--seeds', text]), /--seeds is '.*'; it must be a whole number above 0/);
  }
  assert.throws(() => readSimArguments(['--from', 'x']), /--from is 'x'/);
  assert.throws(() => readSimArguments(['--help']), /Unknown option '--help'/);
});

test('incompatible flags are rejected', () => {
  assert.throws(() => readSimArguments(['--seeds', '10', '--trace']), /--trace requires --seed/);
  assert.throws(() => readSimArguments(['--trace']), /--trace requires --seed/);
  assert.throws(() => readSimArguments(['--seed', '1', '--seeds', '10']), /--seed cannot be combined with --seeds/);
  assert.throws(() => readSimArguments(['--seed', '1', '--from', '10']), /--seed cannot be combined with --seeds/);
  assert.throws(() => readSimArguments(['--seed', '']), /--seed is empty/);
});

test('--standby selects the simulation of two clusters', () => {
  assert.deepEqual(readSimArguments(['--standby', '--seeds', '5']), {
    kind: 'Many',
    subject: 'Standby',
    from: 1,
    count: 5,
  });
  assert.throws(() => readSimArguments(['--standby', '--operator']), /cannot be combined/);
});
