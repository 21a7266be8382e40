import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiBootstrap } from '../../client/api/membership.ts';
import { QuorateError } from '../../client/errors.ts';
import { annotations } from '../api/names.ts';
import type { Action } from '../decide/types.ts';
import { isKubeError, KubeError } from '../kube/errors.ts';
import { podOf } from '../status/testing/healthy.ts';
import { fenceOf } from './fence.ts';
import { type ExternalAction, perform } from './perform.ts';
import { MemoryApi } from './testing/memory-api.ts';
import { clusterId, observedCluster, recordingMembers } from './testing/observed.ts';

const volume = { name: 'data-db-2', uid: 'claim-uid', resourceVersion: '3' };
const pod = { name: 'db-2', uid: 'pod-uid', resourceVersion: '5' };

function setUp(
  responses: Parameters<typeof recordingMembers>[1] = {},
  validUntilMs = 1000,
  observed = observedCluster(),
) {
  const api = new MemoryApi();
  const calls: unknown[][] = [];
  const members = recordingMembers(calls, responses);
  const fence = fenceOf({ isLeader: true, validUntilMs }, { nowMs: () => 500 });
  const run = (action: ExternalAction) => perform(action, observed, { api, members, fence });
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

test('a pod is deleted by uid and resourceVersion, with its grace period', async () => {
  const { api, run } = setUp();
  api.put('Pod', { metadata: { ...pod } });
  assert.deepEqual(await run({ kind: 'DeletePod', pod }), { kind: 'Done' });
  assert.deepEqual(api.writes[0]?.options, {
    uid: 'pod-uid',
    resourceVersion: '5',
    notAfterMs: 1000,
  });
});

test('a recreated pod is left alone, and a changed pod can be evicted but not deleted', async () => {
  for (const [present, eviction] of [
    [{ ...pod, resourceVersion: '6' }, 'Done'],
    [{ ...pod, uid: 'another' }, 'Superseded'],
  ] as const) {
    const { api, run } = setUp();
    api.put('Pod', { metadata: present });
    assert.equal((await run({ kind: 'DeletePod', pod })).kind, 'Superseded');
    assert.equal((await run({ kind: 'EvictPod', pod })).kind, eviction);
  }
});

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
      1000,
      observedCluster({ slots: observedCluster().slots.map((slot) => ({ ...slot, pod: podOf(slot.ordinal) })) }),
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

test('members that keep running are not told to stop', async () => {
  const slots = observedCluster().slots.map((slot) => ({ ...slot, pod: podOf(slot.ordinal) }));
  const { api, calls, run } = setUp({}, 1000, observedCluster({ slots }));
  api.put('StatefulSet', { metadata: { name: 'db', uid: 'set-uid', resourceVersion: '4' } });
  api.put('RaftCluster', { metadata: { name: 'db', uid: 'cluster-uid', resourceVersion: '7' } });
  for (const set of ['Voters', 'Readers'] as const) {
    const resourceVersion = set === 'Voters' ? '4' : '5';
    await run({ kind: 'ScaleSet', set, replicas: set === 'Voters' ? 1 : 0, start: 0, resourceVersion });
  }
  assert.deepEqual(await run({ kind: 'RemoveFinalizer', toProtect: [], podsStay: true }), { kind: 'Done' });
  assert.deepEqual(calls, []);
});

test('membership changes carry the expected config index and go to the leader first', async () => {
  const { calls, run } = setUp();
  await run({ kind: 'RemoveMember', memberId: 3, name: 'db-2', incarnation: 'inc-2', expectedConfigIndex: 9 });
  assert.deepEqual(calls, [['remove', ['db-1', 'db-0', 'db-2'], 3, { expected_config_index: 9 }]]);
});

test('a newer configuration supersedes an action, a busy one defers it, and a lost response fails it', async () => {
  const promote: ExternalAction = { kind: 'Promote', memberId: 3, name: 'db-2', expectedConfigIndex: 9 };
  const failing = (code: 'config_index_mismatch' | 'configuration_pending' | 'timeout') =>
    setUp({
      promote: () => {
        throw new QuorateError(code, code);
      },
    });
  assert.equal((await failing('config_index_mismatch').run(promote)).kind, 'Superseded');
  assert.equal((await failing('configuration_pending').run(promote)).kind, 'Refused');
  await assert.rejects(failing('timeout').run(promote), QuorateError);
});

test('no request is sent to a member once the lease may have expired', async () => {
  const { calls, run } = setUp({}, 400);
  await assert.rejects(run({ kind: 'TransferLeader', to: 1, toName: 'db-0' }), (error: unknown) =>
    isKubeError(error, 'TooLate'),
  );
  assert.deepEqual(calls, []);
});

test('a volume is deleted if a fresh configuration does not contain its incarnation', async () => {
  const { api, calls, run } = setUp({ cluster: () => configuration });
  api.put('PersistentVolumeClaim', claim());
  assert.deepEqual(await run(deletion), { kind: 'Done' });
  assert.deepEqual(calls, [['cluster', ['db-1', 'db-0', 'db-2']]]);
  assert.deepEqual(
    api.writes.map(({ verb, options }) => [verb, options]),
    [['delete', { uid: 'claim-uid', resourceVersion: '3', notAfterMs: 1000 }]],
  );
});

const unsafe: [string, ReturnType<typeof claim>, object][] = [
  ['is another one of that name', claim({ uid: 'another' }), configuration],
  ['holds other data', claim({ incarnation: 'other' }), configuration],
  ['is of a cluster whose members answer for another', claim(), { ...configuration, cluster_id: 'c2' }],
  ["is a member's", claim(), { ...configuration, members: [{ ...configuration.members[0]!, incarnation: 'gone' }] }],
];
for (const [what, present, response] of unsafe) {
  test(`a volume that ${what} is not deleted`, async () => {
    const { api, run } = setUp({ cluster: () => response });
    api.put('PersistentVolumeClaim', present);
    assert.equal((await run(deletion)).kind, 'Superseded');
    assert.deepEqual(api.writes, []);
  });
}

test('Argo CD protection is set when a volume is marked, and restored if it was removed', async () => {
  const incarnation = { incarnation: 'i', clusterId: null, memberId: null, restoredFrom: null };
  for (const action of [
    { kind: 'MarkVolume', volume, ...incarnation },
    { kind: 'ShieldVolumes', volumes: [volume] },
  ] as const) {
    const { api, run } = setUp();
    api.put('PersistentVolumeClaim', claim());
    assert.deepEqual(await run(action), { kind: 'Done' });
    const { metadata } = api.writes[0]!.body as { metadata: { annotations: Record<string, string> } };
    assert.equal(metadata.annotations['argocd.argoproj.io/sync-options'], 'Prune=false,Delete=false');
  }
});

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

test("only the operator's finalizer is removed, and only from the RaftCluster that was read", async () => {
  const { api, run } = setUp();
  api.put('RaftCluster', { metadata: { name: 'db', uid: 'cluster-uid', resourceVersion: '7' } });
  await run({ kind: 'RemoveFinalizer', toProtect: [], podsStay: false });
  assert.deepEqual(api.writes[0]?.body, { metadata: { finalizers: ['other/finalizer'] } });
  assert.deepEqual(api.writes[0]?.options, { uid: 'cluster-uid', resourceVersion: '7', notAfterMs: 1000 });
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
