import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PRIMARY, type Replication, type ReplicationChange } from '../../commands/replication-state.ts';
import { transition } from './transitions.ts';

const store = { clusterId: 'a', revision: 1, authRevision: 1, wallMs: 0 };
const fence = (attempt: number): ReplicationChange => ({ kind: 'Fence', cluster: 'a', successor: 'b', attempt });

/** The state after these changes, of which refused ones have no effect. */
function stateAfter(...changes: readonly ReplicationChange[]): string {
  let current: Replication = PRIMARY;
  for (const change of changes) {
    const next = transition(current, change, store);
    if (!('kind' in next)) current = next;
  }
  return current.role.state;
}

test('a delayed request of the session that promoted a cluster cannot make it follow after it is fenced', () => {
  const promotion: ReplicationChange[] = [
    { kind: 'Attach', source: 'b', epoch: 1 },
    { kind: 'Synced', epoch: 1, revision: 1 },
    { kind: 'Promote', epoch: 1, revision: 1 },
  ];
  assert.equal(stateAfter(...promotion), 'Promoted');
  assert.equal(stateAfter(...promotion, fence(1), { kind: 'Resume', epoch: 1 }), 'Fenced');
});

test('an aborted switchover neither lifts a later fence nor raises its own again', () => {
  const unfence: ReplicationChange = { kind: 'Unfence', successor: 'b', attempt: 1 };
  assert.equal(stateAfter(fence(1), fence(2), unfence), 'Fenced');
  assert.equal(stateAfter(fence(1), unfence, fence(1)), 'Primary');
});
