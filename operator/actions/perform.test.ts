import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiBootstrap } from '../../client/api/membership.ts';
import { QuorateError } from '../../client/errors.ts';
import { annotations } from '../api/names.ts';
import { KubeError } from '../kube/errors.ts';
import { podOf } from '../observe/testing/healthy.ts';
import type { Action } from '../plan/actions.ts';
import { leaseDeadlineOf } from './lease-deadline.ts';
import { type ExternalAction, perform } from './perform.ts';
import { MemoryApi } from './testing/memory-api.ts';
import { clusterId, observedCluster, recordingMembers } from './testing/observed.ts';

const volume = { name: 'data-db-2', uid: 'claim-uid', resourceVersion: '3' };
const pod = { name: 'db-2', uid: 'pod-uid', resourceVersion: '5' };

function setUp(responses: Parameters<typeof recordingMembers>[1] = {}, observed = observedCluster()) {
  const api = new MemoryApi();
  const calls: unknown[][] = [];
  const members = recordingMembers(calls, responses);
  const deadline = leaseDeadlineOf({ isLeader: true, validUntilMs: 1000 }, { nowMs: () => 500 });
  const run = (action: ExternalAction) => perform(action, observed, { api, members, deadline });
  return { api, calls, run };
}

function claim(change: { uid?: string; resourceVersion?: string; incarnation?: string } = {}) {
  return {
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: volume.name,
      uid: change.uid ?? volume.uid,
      resourceVersion: change.resourceVersion ?? volume.resourceVersion,
      annotations: { [annotations.incarnation]: change.incarnation ?? 'gone', [annotations.ownerUid]: 'cluster-uid' },
    },
  };
}

const deletion: Extract<Action, { kind: 'DeleteVolume' }> = {
  kind: 'DeleteVolume',
  volume,
  incarnation: 'gone',
  clusterId,
};
const configuration = observedCluster().configuration!;

test('an eviction refused by a PodDisruptionBudget is reported as refused', async () => {
  const { api, run } = setUp();
  api.put('Pod', { metadata: pod });
  api.eviction = { outcome: 'Refused', message: 'the budget db needs 2', retryAfterMs: null };
  assert.deepEqual(await run({ kind: 'EvictPod', pod }), { kind: 'Refused', why: 'the budget db needs 2' });
});

for (const [what, action] of [
  ['are stopped', { kind: 'ScaleSet', set: 'Voters', replicas: 0, start: 0, resourceVersion: '4' }],
  ['go with their RaftCluster', { kind: 'RemoveFinalizer', toProtect: [], podsStay: false }],
  ['go with their namespace', { kind: 'LetStop', slots: ['db-0', 'db-1', 'db-2'] }],
] as const) {
  test(`members that ${what} are notified first, and an unresponsive one does not block the action`, async () => {
    const { api, calls, run } = setUp(
      {
        stopTogether: (name) => {
          assert.deepEqual(api.writes, []);
          if (name === 'db-1') throw new QuorateError('unreachable', 'db-1 is away');
        },
      },
      observedCluster({
        instances: observedCluster().instances.map((instance) => ({ ...instance, pod: podOf(instance.ordinal) })),
      }),
    );
    api.put('StatefulSet', { metadata: { name: 'db', uid: 'set-uid', resourceVersion: '4' } });
    api.put('RaftCluster', { metadata: { name: 'db', uid: 'cluster-uid', resourceVersion: '7' } });
    assert.deepEqual(await run(action), { kind: 'Done' });
    assert.deepEqual(calls, [
      ['stopTogether', 'db-0'],
      ['stopTogether', 'db-1'],
      ['stopTogether', 'db-2'],
    ]);
    assert.equal(api.writes.length, action.kind === 'LetStop' ? 0 : 1);
  });
}

test('a newer configuration supersedes an action, a busy one defers it, and a lost response fails it', async () => {
  const promote: ExternalAction = { kind: 'Promote', memberId: 3, name: 'db-2', expectedConfigIndex: 9 };
  const failWith = (error: Error) => setUp({ promote: () => Promise.reject(error) }).run(promote);
  for (const code of ['config_index_mismatch', 'member_not_found', 'not_a_learner'] as const)
    assert.deepEqual(await failWith(new QuorateError(code, 'why')), { kind: 'Superseded', why: 'why' });
  for (const code of [
    'configuration_pending',
    'configuration_joint',
    'learner_not_in_sync',
    'quorum_at_risk',
    'transfer_failed',
    'last_voter',
    'no_leader',
  ] as const)
    assert.deepEqual(await failWith(new QuorateError(code, 'why')), { kind: 'Refused', why: 'why' });
  for (const code of ['timeout', 'outcome_unknown'] as const)
    await assert.rejects(failWith(new QuorateError(code, 'why')), { code });
});

const withMember = (role: string) => ({
  ...configuration,
  members: [...configuration.members, { ...configuration.members[0]!, id: 4, role, incarnation: 'gone' }],
});
const unsafe: [string, ReturnType<typeof claim>, object][] = [
  ['is another one of that name', claim({ uid: 'another' }), configuration],
  ['holds other data', claim({ incarnation: 'other' }), configuration],
  ['is of a cluster whose members answer for another', claim(), { ...configuration, cluster_id: 'c2' }],
  ["is a member's", claim(), withMember('Voter')],
  ["is a learner's", claim(), withMember('Learner')],
];
for (const [what, present, response] of unsafe) {
  test(`a volume that ${what} is not deleted`, async () => {
    const { api, run } = setUp({ cluster: () => response });
    api.put('PersistentVolumeClaim', present);
    assert.equal((await run(deletion)).kind, 'Superseded');
    assert.deepEqual(api.writes, []);
  });
}

test('a policy that forbids volume protection does not block finalization, but an unavailable API server does', async () => {
  for (const [code, written] of [
    ['Forbidden', ['PersistentVolumeClaim/data-db-1', 'RaftCluster/db']],
    ['Unreachable', []],
  ] as const) {
    const { api, run } = setUp();
    const other = { name: 'data-db-1', uid: 'other-uid', resourceVersion: '4' };
    api.put('PersistentVolumeClaim', claim());
    api.put('PersistentVolumeClaim', { metadata: other });
    api.put('RaftCluster', { metadata: { name: 'db', uid: 'cluster-uid', resourceVersion: '7' } });
    const patch = api.patch.bind(api);
    api.patch = async (kind, name, ...rest) => {
      if (name.name === volume.name) throw new KubeError(code, `${volume.name} is not written`);
      return patch(kind, name, ...rest);
    };
    const done = run({ kind: 'RemoveFinalizer', toProtect: [volume, other], podsStay: false });
    if (code === 'Forbidden') assert.deepEqual(await done, { kind: 'Done' });
    else await assert.rejects(done, KubeError);
    assert.deepEqual(
      api.writes.map(({ object }) => object),
      written,
    );
  }
});

test('a volume is not deleted if the members cannot be queried', async () => {
  const { api, run } = setUp({
    cluster: () => {
      throw new QuorateError('unreachable', 'no member answered');
    },
  });
  api.put('PersistentVolumeClaim', claim());
  await assert.rejects(run(deletion), QuorateError);
  assert.deepEqual(api.writes, []);
});

test('deleting a RaftCluster deletes only the volumes created for it', async () => {
  const { api, run } = setUp();
  api.put('PersistentVolumeClaim', claim());
  assert.equal((await run({ kind: 'DisposeVolume', volume, ownerUid: 'another' })).kind, 'Superseded');
  assert.deepEqual(api.writes, []);
  assert.equal((await run({ kind: 'DisposeVolume', volume, ownerUid: 'cluster-uid' })).kind, 'Done');
});

test('all initial members get the same bootstrap record, and an unreachable one fails the action', async () => {
  const record = { cluster_id: clusterId, founders: [] };
  const { calls, run } = setUp({
    bootstrap: (name) => {
      if (name === 'db-1') throw new QuorateError('unreachable', 'db-1 is away');
    },
  });
  await assert.rejects(run({ kind: 'Bootstrap', record, slots: ['db-0', 'db-1', 'db-2'] }), /db-1 is away/);
  assert.deepEqual(
    calls.map(([, name, sent]) => [name, sent]),
    [
      ['db-0', record],
      ['db-1', record],
      ['db-2', record],
    ],
  );
});

test('the first initial member reports the snapshot checksum, which is sent to the others', async () => {
  const reported: unknown[] = [];
  const { run } = setUp({
    bootstrap: (name, record) => {
      const sent = record as ApiBootstrap;
      reported.push([name, sent.snapshot_sha256]);
      return { ...sent, snapshot_sha256: 'ab' };
    },
  });
  const record = { cluster_id: clusterId, founders: [], snapshot_path: '/restore/snapshot' };
  assert.deepEqual(await run({ kind: 'Bootstrap', record, slots: ['db-0', 'db-1', 'db-2'] }), { kind: 'Done' });
  assert.deepEqual(reported, [
    ['db-0', undefined],
    ['db-1', 'ab'],
    ['db-2', 'ab'],
  ]);
});

test('only running members that respond are told to stop', async () => {
  const [first, second, third] = observedCluster().instances;
  const instances = [{ ...first!, pod: podOf(0) }, { ...second!, pod: podOf(1), report: null }, third!];
  const silent = { ...third!, pod: podOf(3), report: { kind: 'Unreachable', error: 'refused' } } as const;
  const { calls, run } = setUp({}, observedCluster({ instances: [...instances, silent] }));
  await run({ kind: 'ScaleSet', set: 'Voters', replicas: 0, start: 0, resourceVersion: '4' });
  assert.deepEqual(calls, [['stopTogether', 'db-0']]);
});

test('a volume that is marked for a new member while the members are queried is not deleted', async () => {
  const { api, run } = setUp({
    cluster: () => {
      api.put('PersistentVolumeClaim', claim({ incarnation: 'new', resourceVersion: '4' }));
      return configuration;
    },
  });
  api.put('PersistentVolumeClaim', claim());
  assert.equal((await run(deletion)).kind, 'Superseded');
});

test('a volume that is gone or has lost its annotations is not deleted', async () => {
  for (const action of [deletion, { kind: 'DisposeVolume', volume, ownerUid: 'cluster-uid' } as const]) {
    const { api, run } = setUp({ cluster: () => configuration });
    assert.equal((await run(action)).kind, 'Superseded');
    api.put('PersistentVolumeClaim', { metadata: volume });
    assert.equal((await run(action)).kind, 'Superseded');
    assert.deepEqual(api.writes, []);
  }
});

test('a kind that cannot be reattached does not block a deletion, but an unavailable API server does', async (t) => {
  for (const [code, isFinalized] of [
    ['KindNotServed', true],
    ['Forbidden', true],
    ['Unreachable', false],
  ] as const) {
    const { api, run } = setUp();
    api.put('RaftCluster', { metadata: observedCluster().cluster.metadata });
    t.mock.method(api, 'list', () => Promise.reject(new KubeError(code, 'not listed')));
    const done = run({ kind: 'RemoveFinalizer', toProtect: [], podsStay: false });
    await (isFinalized ? done : assert.rejects(done, { code }));
    assert.equal(api.writes.length, Number(isFinalized));
  }
});
