import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../kube/errors.ts';
import type { Node, Pod } from '../../kube/kinds.ts';
import type { KubeApi, Stored } from '../../kube/types.ts';
import { createNode } from '../testing/nodes.ts';
import { awaitsNode } from './awaited-node.ts';

const pod: Stored<Pod> = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'test', uid: 'test', resourceVersion: '1' },
  spec: { containers: [{ name: 'quorate', resources: { requests: { memory: '8Gi' } } }] },
};

function withMemory(memory: string, spec: Node['spec'] = {}): Stored<Node> {
  const node = createNode(memory, 'a', { spec });
  return { ...node, status: { ...node.status, allocatable: { memory } } };
}

const withEvent = (reason: string) => ({ list: async () => ({ items: [{ reason }] }) }) as unknown as KubeApi;
const unannounced = withEvent('NotTriggerScaleUp');

test('a pod awaits a node if it exceeds every suitable one', async () => {
  const tainted = withMemory('64Gi', { taints: [{ key: 'gpu', effect: 'NoSchedule' }] });
  assert.equal(await awaitsNode(pod, [withMemory('4Gi'), tainted], unannounced), true);
  assert.equal(await awaitsNode(pod, [withMemory('4Gi'), withMemory('8Gi')], unannounced), false);
  assert.equal(await awaitsNode(pod, [], unannounced), false, 'the operator may not read nodes');
});

test('a pod awaits a node that an autoscaler announces', async () => {
  for (const reason of ['TriggeredScaleUp', 'Nominated'])
    assert.equal(await awaitsNode(pod, [], withEvent(reason)), true);
});

test('only a missing permission counts as the absence of an announcement', async () => {
  assert.equal(await awaitsNode(pod, [], { list: () => Promise.reject(new KubeError('Forbidden', 'denied')) }), false);
  assert.equal(await awaitsNode(pod, [], { list: () => Promise.reject(new KubeError('Unreachable', 'reset')) }), true);
});
