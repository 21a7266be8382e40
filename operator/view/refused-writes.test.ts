/** Tests which decisions wait while the API server refuses an object. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RefusedWrite } from '../api/refused-write.ts';
import { finalizer } from '../api/types.ts';
import { decide } from '../decide/decide.ts';
import {
  clusterOf,
  configurationOf,
  instanceOf,
  ledInstances,
  memberOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
  votersSet,
} from '../observe/testing/healthy.ts';
import type { ObservedInstance, PodView } from '../observe/types.ts';
import { viewOf } from './cluster-view.ts';
import { bootstrapBlocker, unprotectedRestartBlocker } from './refused-writes.ts';
import { assertCases, withVoters } from './testing/scene.ts';

const refusal = (kind: string, task: RefusedWrite['task'] = 'change', name = 'db'): RefusedWrite => ({
  kind,
  name,
  task,
  errorMessage: 'the quota is used up',
  advice: 'Raise it.',
});
const outdated: Partial<PodView> = { templateHash: 'before', readyChangedMs: 0 };

function withPods(pods: readonly Partial<PodView>[], refused: readonly RefusedWrite[]) {
  const instances = ledInstances(...pods.map((pod, n): [number, { pod: PodView }] => [n, { pod: podOf(n, pod) }]));
  return decide(viewOf(settledOf({}, {}, { instances, refused })));
}

test("an otherwise idle plan waits and reports the object and the API server's message", () => {
  const settled = { readyChangedMs: 0 };
  const { action, plan } = withPods([settled, settled, settled], [refusal('PodMonitor', 'create')]);
  assert.equal(action, null);
  assert.equal(plan.action, 'Wait');
  assert.deepEqual(plan.blockers, ['could not create PodMonitor db: the quota is used up']);
});

test('a rollout proceeds without a PodMonitor, but waits for the disruption budget and its pod labels', () => {
  const pods = [outdated, outdated, outdated];
  assert.equal(withPods(pods, [refusal('PodMonitor')]).action?.kind, 'EvictPod');
  for (const refused of [refusal('PodDisruptionBudget'), refusal('Pod', 'label', 'db-1')]) {
    const { action, plan } = withPods(pods, [refused]);
    assert.equal(action, null);
    assert.match(plan.reason, /^db-2 is not restarted yet: could not (change|label) .*: the quota is used up$/);
  }
  assert.equal(withPods(pods, [refusal('PodDisruptionBudget', 'delete')]).action?.kind, 'EvictPod');
});

test('a refused read replica label blocks a rollout only if the budget counts the pod as a voter', () => {
  const withReader = (roleLabel: string | null) => {
    const pods = [0, 1, 2].map((n): [number, Partial<ObservedInstance>] => [n, { pod: podOf(n, outdated) }]);
    const name = 'db-read-0';
    const pod = podOf(0, { name, readyChangedMs: 0, roleLabel });
    const reader = instanceOf(0, { set: 'Readers', name, pod, volume: null, report: null });
    const refused = [refusal('Pod', 'label', name)];
    return decide(viewOf(settledOf({}, {}, { instances: [...ledInstances(...pods), reader], refused }))).action?.kind;
  };
  assert.equal(withReader(null), 'EvictPod');
  assert.equal(withReader('voter'), undefined);
});

test('a rollout waits for the label of a voter that the budget does not count yet', () => {
  const pods = [outdated, { ...outdated, roleLabel: null }, outdated];
  assert.equal(withPods(pods, []).action?.kind, 'EvictPod');
  assert.equal(withPods(pods, [refusal('Pod', 'label', 'db-1')]).action, null);
});

test('a lost member is replaced regardless of refused writes', () => {
  const kinds = ['PodDisruptionBudget', 'Pod', 'Service', 'EndpointSlice', 'StatefulSet', 'Secret', 'PodMonitor'];
  const volume = volumeOf(2, { incarnation: 'another', memberId: null, clusterId: null });
  const instances = ledInstances([2, { volume, report: null }]);
  const { action } = decide(viewOf(settledOf({}, {}, { instances, refused: kinds.map((kind) => refusal(kind)) })));
  assert.ok(action?.kind === 'Record');
  assert.equal(action.status.replacing?.name, 'db-2');
});

test('a promotion waits only if the existing budget would let a drain break quorum', () => {
  const learner = memberOf(3, { role: 'Learner' });
  const { cluster_id, config_index, members } = configurationOf(3);
  const leader = reportedStatusOf(0, { peers: [peerOf(2), peerOf(3), peerOf(4)], last_index: 9 });
  const joining = (minAvailable: number | null, refused: readonly RefusedWrite[]) =>
    decide(
      viewOf(
        settledOf(
          { replicas: 5 },
          { target: { replicas: 5, readReplicas: 0, generation: 1 } },
          {
            instances: [
              instanceOf(0, { report: { kind: 'Responded', status: leader } }),
              instanceOf(1),
              instanceOf(2),
              instanceOf(3),
            ],
            configuration: { cluster_id, config_index, members: [...members, learner] },
            sets: { Voters: { ...votersSet, replicas: 5 }, Readers: null },
            pdb: minAvailable === null ? null : { minAvailable, disruptionsAllowed: 1 },
            refused,
          },
        ),
      ),
    );
  const refused = [refusal('PodDisruptionBudget')];
  assert.equal(joining(3, refused).action?.kind, 'Promote');
  assert.equal(joining(null, refused).action?.kind, 'Promote');
  assert.equal(joining(2, []).action?.kind, 'Promote');
  const { action, plan } = joining(2, refused);
  assert.equal(action, null);
  assert.match(plan.blockers.join(), /db-3 cannot be promoted yet: the PodDisruptionBudget would allow a drain/);
});

test('bootstrap waits if the members cannot reach each other', () => {
  const refused = [refusal('Service', 'create', 'db-peers')];
  const target = { replicas: 3, readReplicas: 0, generation: 1 };
  const cluster = clusterOf({}, { target, hasFormed: false });
  const empty = (ordinal: number) => {
    const { incarnation } = memberOf(ordinal);
    const {
      cluster_id: _,
      member_id: __,
      role: ___,
      leader: ____,
      ...reported
    } = reportedStatusOf(ordinal, { state: 'Parked' });
    const volume = volumeOf(ordinal, { clusterId: null, memberId: null });
    const report = { kind: 'Responded' as const, status: { ...reported, incarnation, reason: 'NoData' as const } };
    return instanceOf(ordinal, { volume, report });
  };
  const forming = (refusals: readonly RefusedWrite[]) => {
    const { clusterID: _, ...status } = cluster.status;
    const metadata = { ...cluster.metadata, finalizers: [finalizer] };
    const instances = [empty(0), empty(1), empty(2)];
    const bare = { cluster: { ...cluster, metadata, status }, instances, configuration: null, refused: refusals };
    return decide(viewOf(settledOf({}, {}, bare)));
  };
  const { action } = forming([]);
  assert.ok(action?.kind === 'Record' && action.status.founding !== undefined);
  assert.equal(forming(refused).action, null);
  assert.deepEqual(forming(refused).plan.blockers, ['could not create Service db-peers: the quota is used up']);
});

test('only a refused creation of the peer Service blocks the bootstrap', () => {
  const blockerFor = (write: RefusedWrite) =>
    bootstrapBlocker(viewOf(settledOf({}, {}, { refused: [write] })), 'db-peers');
  assert.equal(
    blockerFor(refusal('Service', 'create', 'db-peers')),
    'the members cannot reach each other without Service db-peers',
  );
  assert.equal(blockerFor(refusal('Service', 'change', 'db-peers')), null);
  assert.equal(blockerFor(refusal('Service', 'create', 'db')), null);
  assert.equal(blockerFor(refusal('Secret', 'create', 'db-peers')), null);
});

test('a restart waits for a disruption budget only if one is expected', () => {
  assertCases(
    unprotectedRestartBlocker,
    { observed: { pdb: null } },
    {
      'three voters': ['the PodDisruptionBudget does not exist yet'],
      'two voters': [null, withVoters(0, 1)],
      disabled: [null, { spec: { disruption: { mode: 'Disabled' } } }],
    },
  );
});
