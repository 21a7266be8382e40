import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RaftClusterSpecInput, raftClusterSpec } from '../../api/spec.ts';
import type { Node, PersistentVolume } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { ObservedInstance } from '../types.ts';
import { crowdedNode, lacksNodes, nodesFor } from './critical-node.ts';

const placed = (...nodes: string[]) => {
  const names = nodes.map((_, ordinal) => `db-${ordinal}`);
  const members = names.map((name, index) => {
    return { id: index + 1, name, peer_address: name, incarnation: name, role: 'Voter' as const };
  });
  return crowdedNode(
    members,
    names.map((name, ordinal) => ({ name, pod: { node: { name: nodes[ordinal] } } }) as unknown as ObservedInstance),
  );
};

test('a node is critical if the voters on other nodes are not a quorum', () => {
  assert.deepEqual(placed('a', 'b', 'b'), { name: 'b', voters: ['db-1', 'db-2'] });
  assert.equal(placed('a', 'b', 'c'), null);
  assert.equal(placed('a', 'a', 'b', 'b', 'c'), null);
  assert.equal(placed('a', 'a', 'a', 'b', 'c')?.name, 'a');
  assert.equal(placed('a', 'a'), null);
});

const node = (name: string, spec: Node['spec'] = {}, labels = {}): Stored<Node> => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, uid: name, resourceVersion: '1', labels: { 'kubernetes.io/hostname': name, ...labels } },
  spec,
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});
const taint = { key: 'dedicated', value: 'gpu', effect: 'NoSchedule' };
const nodes = [
  node('taken'),
  node('free', {}, { disk: 'fast' }),
  node('cordoned', { unschedulable: true }),
  node('tainted', { taints: [taint] }),
  { ...node('silent'), status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } },
];
const onNetwork: PersistentVolume = { apiVersion: 'v1', kind: 'PersistentVolume', spec: {} };
const inNode = (name: string): PersistentVolume => {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }];
  return { ...onNetwork, spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } } };
};
const found = (scheduling: RaftClusterSpecInput['scheduling'], disk: PersistentVolume | null = onNetwork) =>
  nodesFor(raftClusterSpec.parse({ scheduling }), nodes, new Set(['taken']), disk);

test('a voter can move to a healthy node without voters that its taints, labels and disk allow', () => {
  assert.deepEqual(found({}), ['free']);
  assert.deepEqual(found({ tolerations: [{ key: 'dedicated', operator: 'Exists' }] }), ['free', 'tainted']);
  assert.deepEqual(found({ nodeSelector: { disk: 'slow' } }), []);
  assert.deepEqual(found({}, inNode('taken')), []);
  assert.deepEqual(found({}, null), []);
});

test('no voter moves if the spec does not ask to spread the members', () => {
  assert.deepEqual(found({ defaults: 'None' }), []);
  assert.deepEqual(found({ affinity: { podAffinity: {} } }), []);
});

test('nodes are lacking only if no placement survives the loss of one', () => {
  const lacks = (voterCount: number, all: Stored<Node>[], scheduling = {}) =>
    lacksNodes(raftClusterSpec.parse({ scheduling }), all, new Set(['taken']), voterCount);
  const three = [...nodes, node('third')];
  assert.equal(lacks(3, nodes), true, 'cordoned, tainted and unready nodes do not count');
  assert.equal(lacks(3, nodes, { tolerations: [{ key: 'dedicated', operator: 'Exists' }] }), false);
  assert.deepEqual(
    [3, 4, 5, 7].map((count) => lacks(count, three)),
    [false, true, false, false],
  );
  assert.equal(lacks(3, []), false, 'the operator may not list nodes');
});
