/** Users and roles for tests of authorization. */

import assert from 'node:assert/strict';
import { clientIn } from '../../store/cluster/auth/proposer.ts';
import type { AuthChange } from '../../store/commands/auth-state.ts';
import type { Command, Result } from '../../store/types.ts';
import type { Member } from '../api/types.ts';
import { LONG_TIMEOUT } from './test-cluster.ts';

/** Proposes a command with all permissions, and asserts that it succeeds. */
export async function proposeAsRoot(member: Member, command: Command): Promise<Result> {
  const result = await member.propose(command, { ...LONG_TIMEOUT, proposer: clientIn(member.auth()) });
  assert.notEqual(result.kind, 'Failed', JSON.stringify(result, ['code', 'message']));
  return result;
}

export async function changeAuth(member: Member, ...changes: readonly AuthChange[]): Promise<void> {
  for (const change of changes) await proposeAsRoot(member, { kind: 'ChangeAuth', change });
}

/** The changes that add a user without a password, and give it the root role. */
export function rootUser(name: string): AuthChange[] {
  return [
    { kind: 'AddUser', name, passwordHash: null },
    { kind: 'GrantRole', name, role: 'root' },
  ];
}

export const ENABLE: AuthChange = { kind: 'Enable', tokenKey: Buffer.alloc(32, 7).toString('base64') };
