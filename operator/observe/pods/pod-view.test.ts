import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memberContainer } from '../../api/names.ts';
import type { NodeView } from '../types.ts';
import { nodeView, podView } from './pod-view.ts';

function waitingReasonOf(reason: string): string | null {
  const metadata = { name: 'db-2', namespace: 'default', uid: 'u', resourceVersion: '1' };
  const waiting = { name: memberContainer, state: { waiting: { reason } } };
  const status = { containerStatuses: [{ ...waiting, image: '', imageID: '', ready: false, restartCount: 0 }] };
  return podView({ apiVersion: 'v1', kind: 'Pod', metadata, status }, 'NotKnown').waitingReason;
}

test('ErrImagePull and ImagePullBackOff are reported as one reason', () => {
  assert.equal(waitingReasonOf('ErrImagePull'), waitingReasonOf('ImagePullBackOff'));
  assert.notEqual(waitingReasonOf('ImagePullBackOff'), waitingReasonOf('CrashLoopBackOff'));
  assert.equal(waitingReasonOf('ContainerCreating'), null);
});

function taintedNode(key: string, ready = 'True'): NodeView {
  return nodeView('n1', {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'n1', uid: 'u', resourceVersion: '1' },
    spec: { taints: [{ key, effect: 'NoSchedule' }] },
    status: { conditions: [{ type: 'Ready', status: ready }] },
  });
}

test('a node tainted for removal by any autoscaler counts as cordoned', () => {
  for (const key of ['ToBeDeletedByClusterAutoscaler', 'karpenter.sh/disrupted', 'karpenter.sh/disruption']) {
    assert.equal(taintedNode(key).isCordoned, true, key);
  }
  assert.equal(taintedNode('dedicated').isCordoned, false);
});

test('the out-of-service taint counts only while the node is not ready', () => {
  const isOut = (ready: string): boolean => taintedNode('node.kubernetes.io/out-of-service', ready).isOutOfService;
  assert.equal(isOut('True'), false);
  assert.equal(isOut('Unknown'), true);
});

test('an exit for lack of file permissions is told from other exits', () => {
  const exitWith = (message: string) => {
    const containerStatuses = [{ name: 'member', state: { terminated: { exitCode: 1, message } } }];
    return podView({ metadata: {}, status: { containerStatuses } } as never, 'NotKnown').lacksFileAccess;
  };
  assert.deepEqual([exitWith('EACCES: permission denied'), exitWith('ENOENT: no such file')], [true, undefined]);
});
