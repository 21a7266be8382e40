import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ImportPlan, planImport } from './plan.ts';
import { message } from './testing/wal-writer.ts';
import type { Wal, WalEntry } from './wal.ts';

const [ADD, REMOVE, ADD_LEARNER] = [0, 1, 3];

function change(index: number, type: number, id: string, host: string | null = id): WalEntry {
  const context = JSON.stringify({ peerURLs: host && [`http://${host}`] });
  return { index, type: 1, data: message({ 2: type, 3: BigInt(`0x${id}`), 4: context }) };
}

/** Plans for member `a`, whose database has these members at index 3. */
function plan(ids: string, wal: Partial<Wal> = {}, force = false, clusterVersion = '3.6.0'): ImportPlan {
  const members = ids
    .split('')
    .map((id) => ({ id, name: id, peerUrls: [`http://${id}`], clientUrls: [], isLearner: false }));
  return planImport(
    { consistentIndex: 3, consistentTerm: 1, clusterVersion, membership: { members, removedIds: [] } },
    { memberId: 'a', term: 2, commitIndex: 8, lastIndex: 10, lastTerm: 2, snapshot: null, confChanges: [], ...wal },
    force,
  );
}

function snapshot(index: number, voters: string, learners = '', term = 1): Wal['snapshot'] {
  return { index, term, voters: voters.split(''), learners: learners.split('') };
}

function voters(ids: string, wal: Partial<Wal>): string[] {
  return plan(ids, wal).voterSets.map((set) => set.toSorted().join(''));
}

test('the entries past the recorded commit index are kept', () => {
  for (const { position } of [plan('a'), plan('a', {}, true), plan('abc')])
    assert.deepEqual(position, { term: 2, index: 10 });
});

test("the position is the last entry's, unless a snapshot or the database has replaced that entry", () => {
  assert.deepEqual(plan('abc', { term: 9 }).position, { term: 2, index: 10 });
  assert.deepEqual(plan('abc', { term: 9, snapshot: snapshot(8, 'abc', '', 3) }).position, { term: 3, index: 8 });
  assert.deepEqual(plan('abc', { lastTerm: 0, lastIndex: 0, commitIndex: 2 }).position, { term: 1, index: 3 });
});

test('in a larger cluster, --force-new-cluster drops the other members and uncommitted entries', () => {
  const { position, voterSets, members } = plan('abc', {}, true);
  assert.deepEqual([position.index, voterSets, members.map(({ peerUrls }) => peerUrls)], [8, [['a']], [['http://a']]]);
  assert.equal(plan('abc', { commitIndex: 2 }, true).position.index, 3);
});

test('every configuration from the commit index on counts, unless etcd rejects the change', () => {
  assert.deepEqual(voters('a', { confChanges: [change(10, ADD, 'b')] }), ['a', 'ab']);
  assert.deepEqual(voters('ab', { confChanges: [change(9, REMOVE, 'b')] }), ['ab', 'a']);
  assert.throws(() => plan('ab', { confChanges: [change(8, REMOVE, 'a')] }), /not in its cluster's member list/);
  assert.equal(plan('ab', { confChanges: [change(9, REMOVE, 'a')] }).members.length, 2);
  assert.deepEqual(voters('ab', { confChanges: [change(7, REMOVE, 'b'), change(8, ADD, 'b')] }), ['a']);
  assert.deepEqual(voters('a', { confChanges: [change(3, ADD, 'b'), change(8, ADD, 'c', 'a')] }), ['a']);
  assert.deepEqual(voters('a', { confChanges: [change(8, ADD_LEARNER, 'b'), change(9, ADD, 'b', null)] }), ['a', 'ab']);
});

test("Raft's configuration overrides the database's member list", () => {
  assert.deepEqual(voters('abc', { snapshot: snapshot(2, 'a', 'b') }), ['a']);
  assert.deepEqual(voters('ab', { snapshot: snapshot(2, 'abc') }), ['abc']);
  assert.deepEqual(voters('ab', { snapshot: snapshot(2, 'a', 'b'), confChanges: [change(3, ADD, 'b', null)] }), ['ab']);
  const confChanges = [change(1, ADD, 'a'), change(2, ADD, 'b'), change(3, REMOVE, 'b')];
  assert.deepEqual(voters('ab', { snapshot: snapshot(0, ''), confChanges }), ['a']);
  assert.deepEqual(voters('ab', { snapshot: snapshot(2, '') }), ['ab'], 'etcd 3.4 records no configuration');
});

test("the database's member list counts if the WAL ends before the changes that led to it", () => {
  const stale = { snapshot: snapshot(0, ''), commitIndex: 1, lastIndex: 1, confChanges: [change(1, ADD, 'a')] };
  assert.deepEqual(voters('abc', stale), ['abc']);
  assert.deepEqual(voters('ab', { ...stale, snapshot: snapshot(1, 'a', 'b') }), ['a'], 'the WAL still knows the roles');
});

test('a learner that etcd rejected is not imported', () => {
  const ids = (...confChanges: WalEntry[]): string[] =>
    plan('ab', { snapshot: snapshot(1, 'a'), confChanges })
      .members.map(({ id }) => id)
      .sort();
  assert.deepEqual(ids(change(2, ADD_LEARNER, 'b'), change(3, ADD_LEARNER, 'c')), ['a', 'b']);
  assert.deepEqual(ids(change(2, ADD_LEARNER, 'c'), change(3, ADD, 'c', null)), ['a', 'c']);
});

test('a restored member is recognized only until its cluster holds an election', () => {
  const restored = { term: 1, commitIndex: 3, lastIndex: 3, lastTerm: 1, snapshot: snapshot(3, 'abc') };
  assert.ok(plan('abc', restored).isRestored);
  for (const later of [{ term: 2 }, { lastIndex: 4 }, { snapshot: null }])
    assert.ok(!plan('abc', { ...restored, ...later }).isRestored);
});

test('data of a later etcd is refused', () => {
  assert.throws(() => plan('a', {}, false, '3.8.0'), /from etcd 3\.8/);
});
