import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../../client/api/status.ts';
import { clusterId, configurationOf, instanceOf, reportedStatusOf } from '../testing/healthy.ts';
import type { Comparison } from '../types.ts';
import { comparisonOf } from './hash-check.ts';

function comparisonIn(...changes: readonly Partial<ApiStatus>[]): Comparison {
  const instances = changes.map((change, ordinal) =>
    instanceOf(ordinal, { report: { kind: 'Responded', status: reportedStatusOf(ordinal, change) } }),
  );
  return comparisonOf(instances, clusterId, configurationOf(3));
}

test('the member with the highest applied index determines the result', () => {
  const behind = { applied: 8, corrupt_members: [] };
  assert.deepEqual(comparisonIn(behind, { applied: 9, corrupt_members: [2] }, behind), {
    kind: 'Differs',
    members: ['db-1'],
    isDecided: true,
  });
  assert.deepEqual(comparisonIn({ applied: 9, corrupt_members: [] }, { applied: 8, corrupt_members: [2] }), {
    kind: 'Equal',
  });
});

test('an alarm for member 0 means that it is unknown which data is corrupt', () => {
  assert.deepEqual(comparisonIn({ corrupt_members: [0, 3] }), {
    kind: 'Differs',
    members: ['db-2'],
    isDecided: false,
  });
});

test('parked members, members of other clusters and older versions are ignored', () => {
  const silent: readonly Partial<ApiStatus>[] = [
    { state: 'Parked', corrupt_members: [2] },
    { cluster_id: 'another', corrupt_members: [2] },
    {},
  ];
  for (const change of silent) {
    assert.deepEqual(comparisonIn(change), { kind: 'Unknown' });
  }
});

test('an unnamed member added by an etcd client is reported by ID', () => {
  const { members } = configurationOf(3);
  const unnamed = [...members, { ...members[0]!, id: 4, name: '' }];
  assert.deepEqual(comparisonIn({ corrupt_members: [4], members: unnamed }), {
    kind: 'Differs',
    members: ['member 4'],
    isDecided: true,
  });
});
