import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isStranded, nodeOfDisk } from './disk.ts';

type Expressions = readonly { key: string; operator: string; values?: string[] }[];

const boundBy = (...terms: Expressions[]) =>
  nodeOfDisk({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    spec: { nodeAffinity: { required: { nodeSelectorTerms: terms.map((one) => ({ matchExpressions: [...one] })) } } },
  });
const within = (key: string, ...values: string[]) => ({ key, operator: 'In', values });

test('the node of a local disk is detected for any provisioner', () => {
  for (const key of ['kubernetes.io/hostname', 'topology.topolvm.io/node', 'openebs.io/nodename']) {
    assert.deepEqual(boundBy([within(key, 'n1')]), { key, value: 'n1' });
  }
});

test('a zonal, regional, unconstrained or multi-node disk counts as a network disk', () => {
  assert.equal(boundBy([within('topology.ebs.csi.aws.com/zone', 'eu-1a')]), null);
  assert.equal(boundBy([within('topology.kubernetes.io/region', 'eu')]), null);
  assert.equal(boundBy([within('cloud.google.com/gke-nodepool', 'a')]), null);
  assert.equal(boundBy([within('kubernetes.io/hostname', 'n1')], [within('kubernetes.io/hostname', 'n2')]), null);
  assert.equal(boundBy([within('kubernetes.io/hostname', 'n1', 'n2')]), null);
  assert.equal(nodeOfDisk({ apiVersion: 'v1', kind: 'PersistentVolume', spec: {} }), null);
});

test('a disk is stranded only if the Node objects show that its zone has no ready node', () => {
  const node = (zone: string, status: string, spec = {}) => ({
    metadata: { name: zone, labels: { zone } },
    spec,
    status: { conditions: [{ type: 'Ready', status }] },
  });
  const isStrandedAmong = (nodes: readonly object[], expression = within('zone', 'a')) => {
    const required = { nodeSelectorTerms: [{ matchExpressions: [expression] }] };
    return isStranded(
      { apiVersion: 'v1', kind: 'PersistentVolume', spec: { nodeAffinity: { required } } },
      nodes as never,
    );
  };
  const elsewhere = node('b', 'True');
  assert.equal(isStrandedAmong([elsewhere]), true);
  assert.equal(isStrandedAmong([elsewhere, node('a', 'Unknown')]), true);
  assert.equal(isStrandedAmong([elsewhere, node('a', 'True', { unschedulable: true })]), false);
  assert.equal(isStrandedAmong([]), false, 'the operator may not read nodes');
  assert.equal(isStrandedAmong([elsewhere], within('beta-zone', 'b')), false);
  assert.equal(isStrandedAmong([elsewhere], { ...within('zone', '1'), operator: 'Gt' }), false);
});
