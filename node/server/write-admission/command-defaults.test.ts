import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command } from '../../store/types.ts';
import { withDefaults } from './command-defaults.ts';

const grant = (id: bigint, ttlSeconds: number): Command => ({ kind: 'LeaseGrant', id, ttlSeconds });
const half = (): number => 0.5;

test('a lease gets the requested TTL, but at least enough to outlast an election', () => {
  assert.deepEqual(withDefaults(grant(7n, 1), 3000, half), grant(7n, 5));
  assert.deepEqual(withDefaults(grant(7n, 60), 3000, half), grant(7n, 60));
});

test('a generated lease ID is always positive and exactly representable as a double', () => {
  const drawn = (random: number): bigint => {
    const command = withDefaults(grant(0n, 60), 1000, () => random);
    assert.equal(command.kind, 'LeaseGrant');
    return command.kind === 'LeaseGrant' ? command.id : -1n;
  };
  assert.equal(drawn(0), 1n);
  assert.equal(drawn(0.5), 2n ** 52n);
  assert.equal(drawn(1 - 2 ** -53), 2n ** 53n - 1n);
});

test('other commands are unchanged', () => {
  const command: Command = { kind: 'LeaseRevoke', id: 0n };
  assert.equal(withDefaults(command, 1000, half), command);
});
