import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agreeingPeers, compareData, type DataSummary, sharesLog } from './comparison.ts';

function at(
  index: number,
  revision: number,
  hashes: DataSummary['hashes'] = {},
  compactedRevision = 0,
): { data: DataSummary } {
  return {
    data: {
      history: { compactedRevision, revision },
      applied: [{ index, revision }],
      hashes,
      beginsWithRestore: false,
    },
  };
}

test('hashes are compared at the lower revision and the higher compaction', () => {
  const behind = at(10, 5, { '3-5': 'x' });
  assert.equal(compareData(behind, at(12, 7, { '3-5': 'x' }, 3)), 'Same');
  assert.equal(compareData(behind, at(12, 7, { '3-5': 'y' }, 3)), 'Different');
  assert.equal(compareData(behind, at(12, 7, {}, 3)), 'Pending');
  assert.equal(compareData(behind, at(12, 7, {}, 6)), 'Unknown');
});

test('revisions that one log cannot explain differ, even without a common history', () => {
  for (const other of [at(10, 6), at(11, 4), at(12, 8, {}, 7)])
    assert.equal(compareData(at(10, 5), other), 'Different');
});

test('only a member that takes a side settles a difference', () => {
  const [self, ally, other] = [
    at(10, 5, { '0-5': 'x', '0-2': 'z' }),
    at(10, 5, { '0-5': 'x' }),
    at(10, 5, { '0-5': 'y', '0-2': 'z' }),
  ];
  const behind = at(5, 2, { '0-2': 'z' });
  assert.deepEqual(agreeingPeers(self, [behind]), [behind]);
  assert.deepEqual(agreeingPeers(self, [behind, other, ally]), [ally]);
});

test('an unused restore does not vote with the cluster that it replaces', () => {
  const member = (lineage: string, beginsWithRestore: boolean) => ({
    lineage,
    data: { ...at(3, 9).data, beginsWithRestore },
  });
  const restored = member('c1-hash', true);
  assert.ok(sharesLog(restored, member('c1', true)));
  for (const other of [member('c1', false), member('c1-other', true), member('c', true)])
    assert.ok(!sharesLog(restored, other));
});
