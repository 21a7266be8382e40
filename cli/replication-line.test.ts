import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replicationLine } from './replication-line.ts';

test('quorate status says whether a cluster is a standby or fenced, and why its follower fails', () => {
  assert.equal(replicationLine({}), null);
  assert.match(replicationLine({ following: 'c2' })!, /read-only, follows cluster c2/);
  assert.match(
    replicationLine({ following: 'c2', replication: { state: 'Fenced', complete: true, epoch: 0 } })!,
    /fenced.*c2/,
  );
  assert.match(
    replicationLine({ following: 'c2', replication: { state: 'Fenced', complete: true, epoch: 0, replaced: true } })!,
    /replaced by cluster c2/,
  );
  const synced = { revision: 9, time: '2026-01-01T00:00:00.000Z' };
  assert.equal(
    replicationLine({
      following: 'c2',
      replication: { state: 'Following', complete: true, epoch: 1, synced, problem: 'no route' },
    }),
    'Replication: read-only standby of cluster c2. Last in sync at revision 9, 2026-01-01T00:00:00.000Z. The follower reports: no route.',
  );
});
