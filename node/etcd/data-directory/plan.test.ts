import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ImportPlan, planImport } from './plan.ts';
import { message } from './testing/wal-writer.ts';
import type { Wal, WalEntry } from './wal.ts';

const [ADD, REMOVE] = [0, 1];

function change(index: number, type: number, id: string, host = id): WalEntry {
  const context = JSON.stringify({ peerURLs: [`http://${host}`] });
  return { index, type: 1, data: message({ 2: type, 3: BigInt(`0x${id}`), 4: context }) };
}

/** Plans for member `a`, whose database has these members at index 3. */
function plan(ids: string, wal: Partial<Wal> = {}, force = false, clusterVersion = '3.6.0'): ImportPlan {
  const members = ids.split('').map((id) => ({ id, name: id, peerUrls: [`http://${id}`] }));
  return planImport(
    { consistentIndex: 3, clusterVersion, membership: { members, removedIds: [] } },
    { memberId: 'a', term: 2, commitIndex: 8, lastIndex: 10, snapshotIndex: 0, confChanges: [], ...wal },
    force,
  );
}

test('a sole member keeps the entries past its recorded commit index', () => {
  for (const force of [false, true]) assert.deepEqual(plan('a', {}, force), { kind: 'Alone', lastIndex: 10 });
});

test('a member of a larger cluster needs --force-new-cluster, which drops uncommitted entries', () => {
  assert.throws(() => plan('abc'), /one of 3 members of an etcd cluster \(a, b, c\)/);
  assert.deepEqual(plan('abc', {}, true), { kind: 'Alone', lastIndex: 8 });
  assert.deepEqual(plan('abc', { commitIndex: 2 }, true), { kind: 'Alone', lastIndex: 3 });
});

test('membership changes in the WAL count, unless etcd rejects them or may not have committed them', () => {
  assert.throws(() => plan('a', { confChanges: [change(10, ADD, 'b')] }), /one of 2 members/);
  assert.throws(() => plan('ab', { confChanges: [change(9, REMOVE, 'b')] }), /one of 2 members/);
  assert.throws(() => plan('ab', { confChanges: [change(8, REMOVE, 'a')] }), /not in its cluster's member list/);
  assert.equal(plan('ab', { confChanges: [change(7, REMOVE, 'b'), change(8, ADD, 'b')] }).kind, 'Alone');
  assert.equal(plan('a', { confChanges: [change(3, ADD, 'b'), change(8, ADD, 'c', 'a')] }).kind, 'Alone');
});

test('a restored member of a larger cluster is recognized only until that cluster holds an election', () => {
  const restored = { term: 1, commitIndex: 3, lastIndex: 3, snapshotIndex: 3 };
  assert.equal(plan('abc', restored).kind, 'Restored');
  for (const later of [{ term: 2 }, { lastIndex: 4 }, { snapshotIndex: 0 }]) {
    assert.throws(() => plan('abc', { ...restored, ...later }), /one of 3 members/);
  }
});

test('data of a later etcd is refused', () => {
  assert.throws(() => plan('a', {}, false, '3.8.0'), /from etcd 3\.8/);
});
