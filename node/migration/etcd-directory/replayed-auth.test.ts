import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_AUTH } from '../../store/commands/auth-state.ts';
import { NotReplayable } from './import-refused.ts';
import { ReplayedAuth } from './replayed-auth.ts';

test('a change that etcd also rejects is skipped, but one that only Quorate rejects stops the replay', () => {
  const auth = new ReplayedAuth(NO_AUTH, []);
  auth.change({ kind: 'DeleteRole', name: 'missing' }, 6);
  assert.deepEqual(auth.state, NO_AUTH);
  assert.throws(() => auth.change({ kind: 'AddRole', name: 'r'.repeat(4 << 20) }, 6), NotReplayable);
});
