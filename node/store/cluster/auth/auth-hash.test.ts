import assert from 'node:assert/strict';
import test from 'node:test';
import { NO_AUTH } from '../../commands/auth-state.ts';
import { hashAuth } from './auth-hash.ts';

function hashWith(passwordHash: string): string {
  return hashAuth({ ...NO_AUTH, users: [{ name: 'root', passwordHash, roles: [], changedAt: 1 }] });
}

test("a standby's copy of a password has the hash of the original, and another password does not", () => {
  const original = hashWith('scrypt$salt$key$$2a$10$first');
  assert.equal(hashWith('$2a$10$first'), original);
  assert.notEqual(hashWith('$2a$10$second'), original);
});
