/** Tests when a voter moves off a node whose failure would lose quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  configurationOf,
  instanceOf,
  ledInstances,
  memberOf,
  podOf,
  settledOf,
  startMs,
  volumeOf,
} from '../../observe/testing/healthy.ts';
import type { CriticalNode, PodView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { spreadVoters } from './spread-voters.ts';
import { ago, check, pod, trial, withQuorum } from './testing/situation.ts';

const calm: Partial<PodView> = { readyChangedMs: 0 };
const shared: CriticalNode = { name: 'b', voters: ['db-0', 'db-1'], candidateNodes: { 'db-0': ['c'], 'db-1': ['c'] } };

function sharing(status: RaftClusterStatus = {}, criticalNode = shared, pod = calm, spec: RaftClusterSpecInput = {}) {
  const instances = ledInstances(...[0, 1, 2].map((n): [number, { pod: PodView }] => [n, { pod: podOf(n, pod) }]));
  return decide(viewOf(settledOf(spec, status, { instances, criticalNode }))).action;
}

test('a follower is evicted after its candidate nodes are recorded', () => {
  const action = sharing();
  assert.ok(action?.kind === 'Record');
  const { lastMove } = action.status;
  assert.deepEqual(lastMove, { name: 'db-1', podUID: 'pod-1', nodes: ['c'], at: new Date(startMs).toISOString() });
  const next = sharing({ lastMove });
  assert.ok(next?.kind === 'EvictPod' && next.pod.name === 'db-1');
});

test('leadership is transferred first if only the leader can move', () => {
  const candidateNodes = { 'db-0': ['c'], 'db-1': [] };
  const action = sharing({}, { ...shared, candidateNodes });
  assert.ok(action?.kind === 'Record' && action.status.lastMove?.name === 'db-0');
  assert.equal(sharing({ lastMove: action.status.lastMove }, { ...shared, candidateNodes })?.kind, 'TransferLeader');
});

test('no voter moves without a candidate node, or again after the scheduler chose the same node', () => {
  assert.equal(sharing({}, { ...shared, candidateNodes: {} }), null);
  const lastMove = { name: 'db-1', podUID: 'before', nodes: ['c'], at: new Date(startMs - 3_600_000).toISOString() };
  assert.equal(sharing({ lastMove }), null);
  const another = { 'db-0': [], 'db-1': ['c', 'd'] };
  assert.equal(sharing({ lastMove }, { ...shared, candidateNodes: another })?.kind, 'Record');
  const old = { ...lastMove, at: new Date(startMs - 90_000_000).toISOString() };
  assert.equal(sharing({ lastMove: old })?.kind, 'Record');
});

test('no voter moves right after pods became ready, or if the user restarts pods manually', () => {
  assert.equal(sharing({}, shared, { readyChangedMs: startMs - 30_000 }), null);
  assert.equal(sharing({}, shared, calm, { updateStrategy: { type: 'Manual' } }), null);
});

test('a recorded move is not performed once no other node can run the voter', () => {
  const lastMove = { name: 'db-1', podUID: 'pod-1', nodes: ['c'], at: new Date(0).toISOString() };
  assert.equal(sharing({ lastMove })?.kind, 'EvictPod');
  assert.equal(sharing({ lastMove }, { ...shared, candidateNodes: { 'db-0': [], 'db-1': [] } }), null);
});

test('a volume retained after a scale-down does not prevent a move', () => {
  const instances = ledInstances(...[0, 1, 2].map((n): [number, { pod: PodView }] => [n, { pod: podOf(n, calm) }]));
  const kept = instanceOf(3, { pod: null, report: null, volume: volumeOf(3, { isReleased: true }) });
  const observed = settledOf(
    {},
    {},
    { instances: [...instances, kept], configuration: configurationOf(3), criticalNode: shared },
  );
  const { action } = decide(viewOf(observed));
  assert.ok(action?.kind === 'Record' && action.status.lastMove?.name === 'db-1');
});

test('no voter moves unless all voters have settled, and their StatefulSet would recreate the pod', () => {
  const moving =
    'Spreading: db-0, db-1 run on node b, whose loss would lose quorum: moving db-1 to c if there is capacity';
  const observed = { criticalNode: shared };
  const withLearner = {
    ...configurationOf(3),
    members: [...configurationOf(3).members, memberOf(3, { role: 'Learner' })],
  };
  const replacing = { name: 'db-2', memberID: '3', incarnation: 'i2', since: ago(1) };
  check(withQuorum(spreadVoters), { observed }, [
    [{ instances: { 2: { pod: pod(2, 'old', 60) } } }, moving],
    [{ instances: { 2: { pod: pod(2, 'old', 59) } } }, null],
    [{ instances: { 2: { pod: pod(2, 'old', 60, { isReady: false }) } } }, null],
    [{ instances: { 2: { report: null } } }, null],
    [{ voters: 4, spec: { replicas: 3 }, observed: { ...observed, configuration: withLearner } }, null],
    [{ spec: { replicas: 4 }, voters: 4, observed: { ...observed, configuration: withLearner } }, null],
    [{ status: { replacing } }, null],
    [{ rollout: { trial } }, null],
    [{ observed: { ...observed, sets: { Voters: null, Readers: null } } }, null],
  ]);
});

test('a recorded move evicts only the recorded pod, and only while it is on the critical node', () => {
  const lastMove = { name: 'db-1', podUID: 'pod-1', nodes: ['c'], at: ago(1) };
  check(withQuorum(spreadVoters), { status: { lastMove }, observed: { criticalNode: shared } }, [
    [{}, 'EvictPod db-1: losing node b would lose quorum'],
    [{ observed: { criticalNode: { ...shared, voters: ['db-0', 'db-2'] } } }, null],
    [{ status: { lastMove: { ...lastMove, podUID: 'earlier', at: ago(86_399) } } }, null],
  ]);
});

test('a move remembers the nodes that were tried within a day', () => {
  const nodesAfter = (seconds: number) => {
    const action = sharing({ lastMove: { name: 'db-1', podUID: 'earlier', nodes: ['a'], at: ago(seconds) } });
    return action?.kind === 'Record' && action.status.lastMove?.nodes;
  };
  assert.deepEqual([nodesAfter(86_399), nodesAfter(86_400)], [['a', 'c'], ['c']]);
});
