/** Tests when a voter moves off a node whose failure would lose quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  configurationOf,
  instanceOf,
  ledInstances,
  podOf,
  settledOf,
  startMs,
  volumeOf,
} from '../../observe/testing/healthy.ts';
import type { CriticalNode, PodView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';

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
