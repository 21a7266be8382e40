import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judge, type NotServing, type Outcome, type Serving, secondOpinionState } from './judge.ts';
import { generateState, HISTORIES, type History, type Machine, type State, usualMachine } from './state.ts';

const NO_MAJORITY = "waiting for a majority of etcd's voters";
const OTHER_CLUSTER = 'it belongs to another etcd cluster';
const NO_WAL = 'member/wal holds no write-ahead log';

function stateOf(history: History, ...changes: Partial<Machine>[]): State {
  const machines = HISTORIES[history].map((role, index) => ({ ...usualMachine(role, index + 1), ...changes[index] }));
  return { history, restoreToken: 'New', machines };
}

function serving(numbers: readonly number[], contents = 'latest'): Serving[] {
  return numbers.map((number) => ({ status: 'Serving', number, contents, isWritable: true, seenProbes: numbers }));
}

function refusing(numbers: readonly number[], message: string, isFenced = false): NotServing[] {
  return numbers.map((number) => ({ status: 'Exited', number, message, isFenced }));
}

function kinds(state: State, etcd: Outcome, quorate: Outcome): string[] {
  return [...new Set(judge(state, etcd, quorate).map(({ kind }) => kind))];
}

const ALL = serving([1, 2, 3]);

test("every member must serve what etcd's majority serves", () => {
  const etcd = [...serving([1, 2]), ...serving([3], 'older')];
  assert.deepEqual(kinds(stateOf('Diverged'), etcd, ALL), []);
  assert.deepEqual(kinds(stateOf('Diverged'), etcd, serving([1, 2, 3], 'older')), ['WrongData']);
});

test('no member may serve if etcd serves nothing, or has no majority for one answer', () => {
  const state = stateOf('Diverged', { start: 'Never' });
  assert.deepEqual(kinds(state, refusing([2, 3], ''), serving([2, 3])), ['WrongData']);
  assert.deepEqual(kinds(state, [...serving([2]), ...serving([3], 'older')], serving([2, 3])), ['WrongData']);
});

test('two writable sides are wrong, also if they have the same data and etcd has them too', () => {
  const sides = [...serving([1]), ...serving([2, 3])];
  assert.deepEqual(kinds(stateOf('Plain', { forcesNewCluster: true }), sides, sides), ['TwoSides']);
});

test('a healthy member must accept writes', () => {
  const readOnly = ALL.map((member) => ({ ...member, isWritable: false }));
  assert.deepEqual(kinds(stateOf('Plain'), ALL, readOnly), ['ReadOnly']);
});

test('a healthy cluster has no cause to refuse or wait', () => {
  for (const history of ['Plain', 'SecondUrl', 'Learner', 'Grown', 'Restored'] as const) {
    for (const message of [NO_MAJORITY, OTHER_CLUSTER, NO_WAL, 'no', '']) {
      assert.deepEqual(kinds(stateOf(history), ALL, refusing([1, 2, 3], message)), ['FalseCause']);
    }
  }
});

test('a refusal needs the true cause, and must precede the fence', () => {
  const checkThird = (message: string, isFenced: boolean): string[] =>
    kinds(stateOf('Plain', {}, {}, { wal: 'Forgotten' }), ALL, [
      ...serving([1, 2]),
      ...refusing([3], message, isFenced),
    ]);
  assert.deepEqual(checkThird(NO_WAL, false), []);
  assert.deepEqual(checkThird(OTHER_CLUSTER, false), ['FalseCause']);
  assert.deepEqual(checkThird(NO_WAL, true), ['RefusedAfterFence']);
});

test('a member may wait for a majority only if the voters with its data are none', () => {
  const waiting = refusing([1], NO_MAJORITY);
  assert.deepEqual(kinds(stateOf('Learner', {}, { start: 'Never' }, { data: 'Missing' }), ALL, waiting), []);
  assert.deepEqual(kinds(stateOf('Learner', {}, { start: 'Never' }, { data: 'Behind' }), ALL, waiting), ['FalseCause']);
});

test('a member of another cluster may refuse, but must not stop the majority', () => {
  const state = stateOf('Plain', {}, {}, { data: 'NewerSnapshot' });
  assert.deepEqual(kinds(state, serving([1, 2]), [...serving([1, 2]), ...refusing([3], OTHER_CLUSTER)]), []);
  assert.deepEqual(kinds(state, serving([1, 2]), refusing([1, 2, 3], OTHER_CLUSTER)), ['FalseCause']);
});

test('etcd is asked again only without the members that Quorate has refused', () => {
  const state = stateOf('Plain', { wal: 'Stale' });
  assert.equal(secondOpinionState(state, ALL), null);
  assert.deepEqual(
    secondOpinionState(state, [...refusing([1], ''), ...serving([2, 3])]),
    stateOf('Plain', { wal: 'Stale', start: 'Never' }),
  );
});

test('the first 60 seeds cover every value of every dimension', () => {
  const machines = Array.from({ length: 60 }, (_, seed) => generateState(seed)).flatMap((state) => state.machines);
  const counts = {
    role: 4,
    data: 5,
    wal: 4,
    hasMoved: 2,
    forcesNewCluster: 2,
    clusterState: 2,
    initialCluster: 2,
    start: 4,
  };
  for (const [dimension, count] of Object.entries(counts)) {
    assert.equal(new Set(machines.map((machine) => machine[dimension as keyof Machine])).size, count, dimension);
  }
});
