import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finalizer } from '../api/types.ts';
import {
  clusterOf,
  configurationOf,
  image,
  instanceOf,
  ledInstances,
  observedOf,
  podOf,
  reportedStatusOf,
} from '../observe/testing/healthy.ts';
import type { Observed } from '../observe/types.ts';
import { testViews } from '../procedures/testing/rule-cases.ts';
import { viewOf } from '../view/cluster-view.ts';
import { decide } from './decide.ts';
import { desiredStateOf } from './desired-state.ts';

const target = { replicas: 3, readReplicas: 0, generation: 1 };
const bare = clusterOf({}, { image, target, hasFormed: true });
const cluster = { ...bare, metadata: { ...bare.metadata, finalizers: [finalizer] } };

function rolesOf(change: Partial<Observed>): ReturnType<typeof decide>['desired']['roleLabels'] {
  return decide(viewOf(observedOf({ cluster, ...change }))).desired.roleLabels;
}

test('every pod is labeled with the role of its member', () => {
  const configuration = configurationOf(3);
  const members = configuration.members.map((member) =>
    member.name === 'db-2' ? { ...member, role: 'Learner' as const } : member,
  );
  assert.deepEqual(rolesOf({ configuration: { ...configuration, members } }), {
    'db-0': 'voter',
    'db-1': 'voter',
    'db-2': 'learner',
  });
});

test('a pod loses its role label if its member was removed or it holds another incarnation', () => {
  assert.equal(rolesOf({ configuration: configurationOf(2) })['db-2'], null);
  const status = reportedStatusOf(2, { incarnation: 'another' });
  const instances = [instanceOf(0), instanceOf(1), instanceOf(2, { report: { kind: 'Responded', status } })];
  assert.equal(rolesOf({ instances })['db-2'], null);
});

test("role labels stay unchanged if the configuration or the pod's data is unknown", () => {
  assert.deepEqual(rolesOf({ configuration: null }), {});
  const instances = [instanceOf(0), instanceOf(1), instanceOf(2, { pod: podOf(2), volume: null, report: null })];
  assert.ok(!('db-2' in rolesOf({ instances })));
});

test('the budget is a quorum of the voters and the learners that await promotion, and absent below three', () => {
  const budgetOf = (live: number, wanted: number, learners = 0, hasBudget = true): number | null => {
    const target = { replicas: wanted, readReplicas: 0, generation: 1 };
    const { metadata, status } = clusterOf({ replicas: wanted }, { image, target, hasFormed: true });
    const growing = { ...clusterOf({ replicas: wanted }), metadata, status };
    const configuration = configurationOf(live + learners);
    for (const member of configuration.members.slice(live)) member.role = 'Learner';
    const pdb = hasBudget ? { minAvailable: 2, disruptionsAllowed: 0 } : null;
    return decide(viewOf(observedOf({ cluster: growing, configuration, pdb }))).desired.minAvailable;
  };
  assert.deepEqual(
    [1, 2, 3, 4, 5, 6, 7, 8, 9].map((voters) => budgetOf(voters, voters)),
    [null, null, 2, 3, 3, 4, 4, 5, 5],
  );
  assert.deepEqual([budgetOf(3, 5, 1), budgetOf(5, 3), budgetOf(1, 3, 2), budgetOf(3, 1)], [3, 3, 2, 2]);
  assert.deepEqual([budgetOf(3, 5), budgetOf(1, 3)], [2, null], 'pods that have not joined block no drain');
  assert.equal(budgetOf(2, 3), 2, 'during a replacement');
  assert.equal(budgetOf(2, 3, 0, false), null, 'a scale-out may need a rollout to make room');
  assert.equal(budgetOf(3, 0), null, 'while the pods are stopped');
});

test('the budget does not count a learner whose promotion has to wait until a bad certificate is replaced', () => {
  const report = { kind: 'Unreachable', error: 'certificate has expired', tlsFailure: 'Certificate' } as const;
  const budgetOf = (...expired: number[]): number | null => {
    const growing = clusterOf({ replicas: 5 }, { image, target: { ...target, replicas: 5 }, hasFormed: true });
    const configuration = configurationOf(4);
    configuration.members[3]!.role = 'Learner';
    const instances = [...ledInstances(), instanceOf(3)].map((instance, n) =>
      expired.includes(n) ? { ...instance, report } : instance,
    );
    return decide(viewOf(observedOf({ cluster: growing, configuration, instances }))).desired.minAvailable;
  };
  assert.equal(budgetOf(0), 2, "only the leader knows the learner's progress");
  assert.equal(budgetOf(1, 2), 2, 'too few voters are healthy');
  assert.equal(budgetOf(1), 3, 'the promotion can proceed');
});

test('voters are placed as initial members only before the bootstrap, and only on new volumes', () => {
  const places = (status: object, volume: object | null, spec = {}) => {
    const fresh = clusterOf(spec, { image, target, hasFormed: false, ...status });
    const instance = instanceOf(0, { pod: null, report: null });
    const own = { ...instance.volume!, clusterId: null, ownerUid: fresh.metadata.uid };
    const instances = [{ ...instance, volume: volume && { ...own, ...volume } }];
    return desiredStateOf(viewOf(observedOf({ cluster: fresh, instances, configuration: null })), true)
      .placesInitialVoters;
  };
  assert.equal(places({}, null), true);
  assert.equal(places({}, {}), true);
  assert.equal(places({}, { ownerUid: 'earlier', isBlank: true }), true);
  assert.equal(places({}, { ownerUid: 'earlier' }), false);
  assert.equal(places({}, { ownerUid: null }), false, 'restored from a volume snapshot');
  assert.equal(places({}, { clusterId: 'a1' }), false);
  assert.equal(places({}, null, { bootstrap: { etcd: {} } }), false);
  const restore = { volume: { claimName: 'snapshots', path: 'db.snap' } };
  assert.equal(places({}, null, { bootstrap: { restore } }), false, 'the shared claim may be tied to one node');
  assert.equal(places({ founding: { cluster_id: 'a1', founders: [] } }, {}), false);
  assert.equal(places({ hasFormed: true }, {}), false);
});

const unknownMembers = { configuration: null, pdb: null };

testViews((view) => desiredStateOf(view, true).mayApply, {
  'no object is written before the image is recorded': [{ status: { image: undefined } }, false],
  'no object is written before the size is recorded': [{ status: { target: undefined } }, false],
  'no object is written in a terminating namespace': [{ observed: { isNamespaceTerminating: true } }, false],
});

testViews((view) => desiredStateOf(view, true).minAvailable, {
  'a disabled budget is not created': [{ spec: { disruption: { mode: 'Disabled' } } }, null],
  'the budget stays as it is while the membership is unknown': [
    { observed: { ...unknownMembers, pdb: { minAvailable: 4, disruptionsAllowed: 0 } } },
    4,
  ],
  'without any known voter, the budget protects the target size': [
    { spec: { replicas: 5 }, observed: { ...unknownMembers, instances: [] } },
    3,
  ],
  'the budget does not count a surplus learner': [{ learners: ['db-3'] }, 2],
  'there is no budget until a hibernated cluster has resumed': [
    { status: { hibernation: { replicas: 3, readReplicas: 0 } } },
    null,
  ],
});

testViews((view) => desiredStateOf(view, true).setReplicas, {
  'a recreated StatefulSet includes a surplus member without pod and volume': [
    { voters: 4, changes: { 'db-3': { pod: null, volume: null } } },
    { Voters: 4, Readers: 0 },
  ],
  'a recreated StatefulSet includes every volume that may have data': [
    { changes: { 'db-read-1': { pod: null } }, observed: unknownMembers },
    { Voters: 3, Readers: 2 },
  ],
  'a resuming cluster starts with the sizes that it hibernated with': [
    { status: { hibernation: { replicas: 5, readReplicas: 1 } } },
    { Voters: 5, Readers: 1 },
  ],
});

testViews((view) => desiredStateOf(view, true).leaderPod, {
  'the leader Service does not route to a terminating leader': [
    { changes: { 'db-0': { pod: { deletionDueMs: 0 } } } },
    null,
  ],
});
