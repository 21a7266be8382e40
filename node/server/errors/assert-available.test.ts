import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_FOLLOWER, type Replication } from '../../store/commands/replication-state.ts';
import { readIfAvailable } from './assert-available.ts';

type State = 'Copying' | 'Following';

async function readDuring(before: State, after: State): Promise<string> {
  const standby = (state: State): Replication => ({
    role: { state, source: 'c1', synced: null },
    follower: NO_FOLLOWER,
  });
  const store = { replication: standby(before), revision: 1, auth: { revision: 1 } };
  return readIfAvailable(store, 'AllKeys', async () => {
    store.replication = standby(after);
    return 'keys';
  });
}

test('a read succeeds only if the copy is complete both before and after it', async () => {
  assert.equal(await readDuring('Following', 'Following'), 'keys');
  await assert.rejects(readDuring('Copying', 'Following'), { code: 'follower' });
  await assert.rejects(readDuring('Following', 'Copying'), { code: 'follower' });
});
