/** Tests the view that the rules and the status share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../api/types.ts';
import { decide } from '../decide/decide.ts';
import {
  configurationOf,
  ledInstances,
  memberOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
} from '../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import { statusOf } from '../status/status-of.ts';
import { isMarkedEmpty, viewOf } from './cluster-view.ts';

const stopping = { deletionDueMs: startMs + 30_000 };
const reported = (ordinal: number, change: Parameters<typeof reportedStatusOf>[1]): ObservedInstance['report'] => ({
  kind: 'Responded',
  status: reportedStatusOf(ordinal, change),
});

/** Three voters whose leader, db-2, is terminating but still leads. */
function withStoppingLeader(spec: RaftClusterSpecInput = {}, change: Partial<Observed> = {}): Observed {
  const target = { replicas: spec.replicas ?? 3, readReplicas: 0, generation: 1 };
  const instances = ledInstances(
    [0, { report: reported(0, { role: 'Follower', leader: 3 }) }],
    [1, { report: reported(1, { leader: 3 }) }],
    [
      2,
      {
        pod: podOf(2, stopping),
        report: reported(2, { role: 'Leader', leader: 3, peers: [peerOf(1), peerOf(2)], last_index: 9 }),
      },
    ],
  );
  return settledOf(spec, { target }, { instances, configuration: configurationOf(3), ...change });
}

test('a terminating leader is still the leader for the rules and the status, but its Service has no endpoint', () => {
  const observed = withStoppingLeader();
  assert.equal(viewOf(observed).leader?.name, 'db-2');
  const decision = decide(viewOf(observed));
  const status = statusOf(viewOf(observed), decision, observed.cluster.status);
  assert.equal(status.leader, 'db-2');
  assert.equal(status.members?.[2]?.role, 'Leader');
  assert.equal(decision.desired.leaderPod, null);
});

test('a terminating leader transfers leadership before a scale-down removes it', () => {
  const { action } = decide(viewOf(withStoppingLeader({ replicas: 1 })));
  assert.equal(action?.kind, 'TransferLeader');
});

test('a terminating leader still reports the progress of its followers', () => {
  const { instances, configuration } = withStoppingLeader();
  assert.ok(configuration !== null);
  const behind = { ...peerOf(2), state: 'Probe' as const, match: 0 };
  const report = reported(2, { role: 'Leader', leader: 3, peers: [peerOf(1), behind], last_index: 9 });
  const lagging = instances.map((instance) => (instance.name === 'db-2' ? { ...instance, report } : instance));
  const health = viewOf(withStoppingLeader({}, { instances: lagging })).instances.map(({ isHealthy }) => isHealthy);
  assert.deepEqual(health, [true, false, false]);
});

test('an unreachable leader is identified from the reports of the other members', () => {
  const silent = withStoppingLeader().instances.map(
    (instance): ObservedInstance =>
      instance.name === 'db-2' ? { ...instance, report: { kind: 'Unreachable', error: 'no answer' } } : instance,
  );
  const view = viewOf(withStoppingLeader({}, { instances: silent }));
  assert.equal(view.leader?.name, 'db-2');
  assert.deepEqual(
    view.instances.map(({ isHealthy }) => isHealthy),
    [true, true, false],
  );
  // The learner's progress is unknown, so it is not promoted yet.
  const learner = memberOf(1, { role: 'Learner' });
  const members = configurationOf(3).members.map((member) => (member.name === learner.name ? learner : member));
  const configuration = { ...configurationOf(3), members };
  const { action, plan } = decide(viewOf(withStoppingLeader({}, { instances: silent, configuration })));
  assert.equal(action, null);
  assert.match(plan.blockers.join('; '), /db-1 must catch up before promotion/);
});

test('an empty member counts as marked only while a lasting claim has its incarnation', () => {
  const { cluster_id: _, ...status } = reportedStatusOf(2, { state: 'Parked', reason: 'NoData' });
  const isMarked = (volume: ObservedInstance['volume']) => {
    const instances = ledInstances([2, { volume, report: { kind: 'Responded', status } }]);
    return isMarkedEmpty(viewOf(settledOf({}, {}, { instances })).instances[2]!);
  };
  assert.equal(isMarked(volumeOf(2)), true);
  assert.equal(isMarked(volumeOf(2, { incarnation: 'another' })), false);
  assert.equal(isMarked(volumeOf(2, { isTerminating: true })), false);
  assert.equal(isMarked(null), false, 'the cache may have the pod before its claim');
});
