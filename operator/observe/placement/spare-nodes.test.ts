import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { clusterOf, ledInstances, podOf } from '../testing/healthy.ts';
import { createNode } from '../testing/nodes.ts';
import { listSpareNodes } from './spare-nodes.ts';

const instances = ledInstances([2, { pod: podOf(2, { node: { ...podOf(2).node!, isReady: false } }) }]);
const inUse = [
  createNode('node-0', 'zone-0'),
  createNode('node-1', 'zone-1'),
  createNode('node-2', 'zone-2', { status: {} }),
];
const [inOwnZone, inOtherZone] = [createNode('spare', 'zone-2'), createNode('spare', 'zone-0')];
const labelSelector = { matchLabels: { 'quorate.dev/cluster': 'db' } };

function canMove(scheduling: RaftClusterSpecInput['scheduling'], ...spare: typeof inUse): boolean {
  return listSpareNodes(clusterOf({ scheduling }), instances[2]!, instances, [...inUse, ...spare]).length > 0;
}

test('a replacement may share a node, unless anti-affinity is required', () => {
  assert.equal(canMove({}), true);
  assert.equal(canMove({ defaults: 'Required', topologySpreadConstraints: [] }), false);
  assert.equal(canMove({ defaults: 'Required', topologySpreadConstraints: [] }, inOtherZone), true);
});

test("a required zone spread needs a node in the member's own zone", () => {
  const topologyKey = 'topology.kubernetes.io/zone';
  for (const scheduling of [
    { defaults: 'Required' as const },
    { topologySpreadConstraints: [{ topologyKey, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' as const }] },
    {
      affinity: {
        podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey, labelSelector }] },
      },
    },
  ]) {
    assert.equal(canMove(scheduling, inOtherZone), false);
    assert.equal(canMove(scheduling, inOwnZone), true);
  }
});

test('a cordoned or unselected node is no spare', () => {
  assert.equal(canMove({ defaults: 'Required' }, { ...inOwnZone, spec: { unschedulable: true } }), false);
  assert.equal(canMove({ nodeSelector: { pool: 'db' } }, inOwnZone), false);
});

test('a required spread over nodes needs a free node, because the dead one still counts as empty', () => {
  const spread = { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' as const };
  assert.equal(canMove({ topologySpreadConstraints: [spread] }), false);
  assert.equal(canMove({ topologySpreadConstraints: [spread] }, inOtherZone), true);
  assert.equal(canMove({ topologySpreadConstraints: [{ ...spread, maxSkew: 2 }] }), true);
});

test('a malformed node affinity selects no spare, and does not fail the reconciliation', () => {
  const expression = { key: 'topology.kubernetes.io/zone', operator: 'In', values: ['zone-2'] };
  const canMoveWith = (required: object): boolean =>
    canMove({ affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } }, inOwnZone);
  assert.equal(canMoveWith({ nodeSelectorTerms: [{ matchExpressions: [expression] }] }), true);
  assert.equal(canMoveWith({ nodeSelectorTerms: { matchExpressions: [expression] } }), false);
  assert.equal(canMoveWith({ nodeSelectorTerms: [{ matchExpressions: expression }] }), false);
  assert.equal(canMoveWith([{ matchExpressions: [expression] }]), false);
});

test('a required rule that depends on other pods or on a missing label leaves no spare', () => {
  const canMoveWith = (kind: string, change: object): boolean => {
    const term = { topologyKey: 'kubernetes.io/hostname', labelSelector, ...change };
    return canMove({ affinity: { [kind]: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } }, inOwnZone);
  };
  const selecting = (...values: string[]) => ({
    labelSelector: { matchExpressions: [{ key: 'quorate.dev/cluster', operator: 'In', values }] },
  });
  const matchLabels = { 'app.kubernetes.io/name': 'quorate', 'app.kubernetes.io/instance': 'db' };
  for (const known of [{}, selecting('db'), { labelSelector: { matchLabels } }])
    assert.equal(canMoveWith('podAntiAffinity', known), true);
  for (const unknown of [selecting('db', 'other'), { namespaceSelector: {} }, { topologyKey: 'rack' }])
    assert.equal(canMoveWith('podAntiAffinity', unknown), false);
  assert.equal(canMoveWith('podAffinity', {}), false);
});

test('a node affinity may compare a label with an integer', () => {
  const key = 'karpenter.k8s.aws/instance-cpu';
  const canMoveIf = (label: string, operator: string, bound: string): boolean => {
    const required = { nodeSelectorTerms: [{ matchExpressions: [{ key, operator, values: [bound] }] }] };
    const spare = { ...inOwnZone, metadata: { ...inOwnZone.metadata, labels: { [key]: label } } };
    return canMove({ affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } }, spare);
  };
  assert.equal(canMoveIf('16', 'Gt', '8'), true);
  assert.equal(canMoveIf('8', 'Lt', '16'), true);
  assert.equal(canMoveIf('8', 'Gt', '8'), false);
  for (const label of ['8', '', '1.5', '2xlarge']) assert.equal(canMoveIf(label, 'Lt', '8'), false);
});
