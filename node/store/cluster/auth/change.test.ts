import assert from 'node:assert/strict';
import test from 'node:test';
import { NEWEST_FORMAT } from '../../../formats/data-formats.ts';
import { type AuthChange, type AuthState, byName, NO_AUTH } from '../../commands/auth-state.ts';
import { applyAuthChange } from './change.ts';

function changed(from: AuthState, ...changes: readonly AuthChange[]): AuthState {
  return changes.reduce((state, change) => {
    const next = applyAuthChange(state, change, NEWEST_FORMAT);
    if ('kind' in next) throw new Error(next.message);
    return next;
  }, from);
}

const STATE = changed(
  NO_AUTH,
  { kind: 'AddUser', name: 'bob', passwordHash: null },
  { kind: 'AddUser', name: 'ann', passwordHash: null },
  { kind: 'AddRole', name: 'writer' },
  { kind: 'AddRole', name: 'reader' },
  { kind: 'GrantRole', name: 'ann', role: 'writer' },
  { kind: 'GrantRole', name: 'ann', role: 'reader' },
);

const grantsOf = ({ users }: AuthState): string[] => users.map(({ name, roles }) => `${name}:${roles}`);
const rolesOf = ({ roles }: AuthState): string[] => roles.map(({ name }) => name);

test('users, roles and the roles of a user are sorted by name', () => {
  assert.deepEqual(grantsOf(STATE), ['ann:reader,writer', 'bob:']);
  assert.deepEqual(rolesOf(STATE), ['reader', 'writer']);
  assert.deepEqual(
    ['a', 'b', 'c'].map((name) => byName({ name }, { name: 'b' })),
    [-1, 0, 1],
  );
});

test('a role can be revoked only from a user who has it', () => {
  const revoke = (name: string) => changed(STATE, { kind: 'RevokeRole', name, role: 'writer' });
  assert.deepEqual(grantsOf(revoke('ann')), ['ann:reader', 'bob:']);
  assert.throws(() => revoke('bob'), /role is not granted to the user/);
});

test('deleting a role revokes it, and keeps the other roles', () => {
  const state = changed(STATE, { kind: 'DeleteRole', name: 'writer' });
  assert.deepEqual([rolesOf(state), grantsOf(state)], [['reader'], ['ann:reader', 'bob:']]);
});
