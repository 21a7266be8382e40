import { podOf, startMs } from '../../observe/testing/healthy.ts';
import type { NodeView } from '../../observe/types.ts';
import { type InstanceChange, type Scene, testRule } from '../testing/rule-cases.ts';
import { releaseDeadNodes } from './release-dead-nodes.ts';

const healing = { deadNodeAfterSeconds: 900 };
const deadNode = { ...podOf(3).node!, isReady: false, unreadySinceMs: startMs - 3_600_000 };
const ranLong = { pod: { createdMs: 0 } };

type Situation = Pick<InstanceChange, 'pod' | 'volume' | 'reports'> &
  Pick<Scene, 'spec' | 'voters'> & {
    readonly replicas?: number;
    readonly policy?: 'Retain' | 'Delete';
    /** Why the API server rejects the deletion of the claim. */
    readonly refusal?: string | null;
  };

/** The pod of db-3 has no member, and its node has been dead for an hour. */
function stranded({
  volume = {},
  pod = {},
  reports = null,
  replicas = 5,
  policy = 'Retain',
  spec,
  voters = 3,
  refusal = null,
}: Situation): Scene {
  const change = {
    isEmpty: true,
    reports,
    volume,
    pod: pod && { createdMs: 0, node: deadNode, ...pod },
  };
  return {
    voters,
    spec: { replicas, healing, storage: { scaleDownPolicy: policy }, ...spec },
    changes: { 'db-0': ranLong, 'db-1': ranLong, 'db-2': ranLong, 'db-3': change },
    observed: { successors: [{ name: 'db-3', lacks: null }], claimDeletions: [{ name: 'data-db-3', refusal }] },
  };
}

const unmarked = { incarnation: null };
const withData = { clusterId: 'a1' };
const terminating = { isTerminating: true };
const onReadyNode = (node: Partial<NodeView>, isReady = false) =>
  stranded({ pod: { isReady, node: { ...podOf(3).node!, ...node } } });

testRule(releaseDeadNodes, {
  'the empty claim of a pod on a dead node is deleted': [
    stranded({}),
    'DeleteVolume data-db-3: its pod is on a dead node, and has no member',
  ],
  'a claim on a dead node is kept without deadNodeAfterSeconds': [stranded({ spec: { healing: {} } }), null],
  'a claim on a dead node is kept if healing is disabled': [
    stranded({ spec: { healing: { ...healing, mode: 'Disabled' } } }),
    null,
  ],
  'a claim on a dead node is kept if it has data': [stranded({ volume: withData }), null],
  'a claim on a dead node is kept if its member was added': [stranded({ voters: 4 }), null],
  'a claim on a dead node is kept if its pod responds': [stranded({ reports: { state: 'Joining' } }), null],
  'an unmarked claim on a dead node is kept under the policy Retain': [stranded({ volume: unmarked }), null],
  'an unmarked claim on a dead node is deleted under the policy Delete': [
    stranded({ volume: unmarked, policy: 'Delete' }),
    'DisposeVolume data-db-3: its pod is on a dead node, and has no member',
  ],
  'a surplus claim on a dead node is deleted under the policy Delete': [
    stranded({ volume: withData, replicas: 3, policy: 'Delete' }),
    'DeleteVolume data-db-3: its member was removed by a scale-down',
  ],
  'a surplus claim is not released while its pod is on a dead node': [
    stranded({ volume: withData, replicas: 3 }),
    null,
  ],
  'the plan says why a claim on a dead node cannot be deleted': [
    stranded({ refusal: 'denied' }),
    'node node-3 of db-3 is not ready; spec.healing.deadNodeAfterSeconds needs a claim that the operator may delete (denied)',
  ],
  'a pod on a dead node is force-deleted once its claim terminates': [
    stranded({ volume: terminating }),
    'DeletePod db-3: its node is dead, so it gets no grace period',
  ],
  'a pod that only awaits a finalizer is not force-deleted again': [
    stranded({ volume: terminating, pod: { awaitsFinalizer: true } }),
    null,
  ],
  'a terminating claim is not deleted again while the node may return': [
    stranded({ volume: terminating, pod: { node: { ...deadNode, unreadySinceMs: startMs } } }),
    null,
  ],
  'a pod on a dead node is kept if its claim is not visible': [stranded({ volume: null }), null],
  'a claim without a pod holds no ordinal': [stranded({ pod: null }), null],
  'the plan says that dead nodes cannot be detected without access to nodes': [
    onReadyNode({}),
    'spec.healing.deadNodeAfterSeconds has no effect: the operator may not read nodes (rbac.nodes)',
  ],
  'the missing access to nodes is not reported for a ready pod': [onReadyNode({}, true), null],
  'a claim on a ready node is kept': [onReadyNode({ readySinceMs: 0 }), null],
});
