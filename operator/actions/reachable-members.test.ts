import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import { instanceOf } from '../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import { reachableMembers } from './reachable-members.ts';
import { observedCluster, statusOf } from './testing/observed.ts';

function reporting(ordinal: number, change: Partial<ApiStatus> = {}): ObservedInstance {
  return instanceOf(ordinal, {
    report: { kind: 'Responded', status: { ...statusOf(`db-${ordinal}`, false), ...change } },
  });
}

const reachable = (instances: readonly ObservedInstance[], change: Partial<Observed> = {}): readonly string[] =>
  reachableMembers(observedCluster({ instances, ...change }));

test('a change is never sent to a silent pod, a pod without a membership, or a member of another cluster', () => {
  const instances = [
    instanceOf(0, { report: null }),
    instanceOf(1, { report: { kind: 'Unreachable', error: 'refused' } }),
    reporting(2, { state: 'Parked' }),
    reporting(3, { cluster_id: 'another', role: 'Leader' }),
    reporting(4),
  ];
  assert.deepEqual(reachable(instances), ['db-4']);
  assert.deepEqual(reachable(instances, { configuration: null }), ['db-4']);
  assert.deepEqual(reachable(instances, { configuration: { cluster_id: 'another', config_index: 1, members: [] } }), [
    'db-3',
  ]);
});

test('leaders are tried first, and then the members with the latest term', () => {
  const instances = [
    reporting(0, { term: 2 }),
    reporting(1, { term: 4 }),
    reporting(2, { term: 2, role: 'Leader' }),
    reporting(3, { term: 3, role: 'Leader' }),
  ];
  assert.deepEqual(reachable(instances), ['db-3', 'db-2', 'db-1', 'db-0']);
});
