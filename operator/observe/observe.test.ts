import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import { annotations, labels } from '../api/names.ts';
import { archiveText } from '../api/restore.ts';
import type { Members } from '../members/types.ts';
import { readCluster } from './cluster-kind.ts';
import { type ObserverParts, observe } from './observe.ts';
import type { WarningsOf } from './pods/warning-events.ts';
import type { Source } from './source.ts';
import { createEvent } from './testing/warnings.ts';

const name = { namespace: 'ns', name: 'db' };
const meta = (object: string, more: object = {}) => ({
  name: object,
  namespace: 'ns',
  uid: `uid of ${object}`,
  resourceVersion: '1',
  ...more,
});
const ours = { labels: { [labels.cluster]: 'db' } };

const pod = (ordinal: number, phase = 'Running') => ({
  metadata: meta(`db-${ordinal}`, { ...ours, creationTimestamp: '2026-01-01T00:00:00Z' }),
  spec: { nodeName: 'n1', containers: [{ name: 'member', image: 'quorate:1' }] },
  status: { phase, conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:01:00Z' }] },
});
const claim = (pod: string) => ({
  metadata: meta(`data-${pod}`, {
    ...ours,
    annotations: { [annotations.incarnation]: 'inc', [annotations.memberId]: '4' },
  }),
  spec: { storageClassName: 'fast', resources: { requests: { storage: '1Gi' } } },
  status: { phase: 'Bound', capacity: { storage: '2Gi' } },
});

function source(change: object = {}): Source {
  const responses = {
    cluster: { apiVersion: 'quorate.dev/v1', kind: 'RaftCluster', metadata: meta('db', { generation: 2 }), spec: {} },
    clusters: [],
    statefulSets: [{ metadata: meta('db', ours), spec: { replicas: 2, template: {} } }],
    pods: [pod(0), pod(1)],
    claims: [claim('db-0'), claim('db-3'), claim('db-read-0')],
    claim: null,
    budget: null,
    node: {
      metadata: meta('n1'),
      spec: { unschedulable: true },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    },
    nodes: [],
    nodesWith: [],
    persistentVolume: 'NotKnown',
    storageClass: { metadata: meta('fast'), allowVolumeExpansion: true },
    namespace: { metadata: meta('ns') },
    networkPolicies: [],
    raftUsers: [],
    ...change,
  };
  const asked = Object.entries(responses).map(([key, response]) => [key, async () => response]);
  return Object.fromEntries(asked) as Source;
}

const status = (member: string, more: Partial<ApiStatus> = {}): ApiStatus => ({
  name: member,
  incarnation: 'inc',
  peer_address: '',
  client_url: '',
  version: '1.0.0',
  format: 1,
  state: 'Member',
  cluster_id: 'c1',
  role: 'Follower',
  leader: 1,
  term: 1,
  uptime_seconds: 1,
  ...more,
});

function parts(members: Partial<Members>): ObserverParts {
  return {
    clock: { wallMs: () => 5 },
    operatorImage: 'quorate:1',
    operatorVersion: '1.0.0',
    operatorFormat: 1,
    templateHashes: () => ({ Voters: 'v', Readers: 'r' }),
    membersOf: async () => members as Members,
    refused: () => [],
    blocked: () => [],
    warningsOf: async () => [],
    monitoring: () => ({
      hasPodMonitors: false,
      hasPrometheusRules: false,
      hasGrafanaDashboards: false,
      chartInstallsAlerts: false,
    }),
  };
}

const configuration = { cluster_id: 'c1', config_index: 3, members: [] };
const wellMembers: Partial<Members> = {
  status: async (member) => status(member),
  cluster: async () => configuration,
};

test('there is an instance for each pod, each volume, and each ordinal that the StatefulSet asks for', async () => {
  const observed = await observe(name, source({ pods: [pod(0)] }), parts(wellMembers));
  assert.deepEqual(
    observed?.instances.map((instance) => [
      instance.set,
      instance.name,
      instance.pod !== null,
      instance.volume !== null,
      instance.report !== null,
    ]),
    [
      ['Voters', 'db-0', true, true, true],
      ['Voters', 'db-1', false, false, false],
      ['Voters', 'db-3', false, true, false],
      ['Readers', 'db-read-0', false, true, false],
    ],
  );
});

test('pods, nodes and volumes are observed accurately, and the result is frozen', async () => {
  const observed = await observe(name, source(), parts(wellMembers));
  const [instance] = observed!.instances;
  assert.equal(instance?.pod?.image, 'quorate:1');
  assert.equal(instance?.pod?.node?.isReady, true);
  assert.equal(instance?.pod?.node?.isCordoned, true);
  assert.equal(instance?.volume?.requestedBytes, 2 ** 30);
  assert.equal(instance?.volume?.capacityBytes, 2 ** 31);
  assert.equal(instance?.volume?.memberId, 4);
  assert.equal(instance?.volume?.canExpand, true);
  assert.ok(Object.isFrozen(instance) && Object.isFrozen(observed?.cluster.spec.storage));
  assert.equal(observed?.cluster.spec.replicas, 3);
});

test('an unreadable node is assumed healthy, and an absent node is gone', async () => {
  const unknown = await observe(name, source({ node: 'NotKnown' }), parts(wellMembers));
  assert.equal(unknown?.instances[0]?.pod?.node?.exists, true);
  const absent = await observe(name, source({ node: 'Absent' }), parts(wellMembers));
  assert.equal(absent?.instances[0]?.pod?.node?.exists, false);
});

test('the node of a local disk is checked for an unschedulable pod', async () => {
  const expression = { key: 'kubernetes.io/hostname', operator: 'In', values: ['n1'] };
  const nodeSelectorTerms = [{ matchExpressions: [expression] }];
  const bound = { ...claim('db-0'), spec: { ...claim('db-0').spec, volumeName: 'pv' } };
  const homeless = { ...pod(0, 'Pending'), spec: { containers: [] } };
  const persistentVolume = { metadata: meta('pv'), spec: { nodeAffinity: { required: { nodeSelectorTerms } } } };
  const diskOf = async (change: object) => {
    const from = source({ claims: [bound], persistentVolume, ...change });
    return (await observe(name, from, parts(wellMembers)))?.instances[0]?.volume?.disk;
  };
  const inNode = (isNodeGone: boolean) => ({ kind: 'InNode', node: 'n1', isNodeGone });
  assert.deepEqual(await diskOf({ pods: [homeless], node: 'Absent' }), { ...inNode(true), isNodeDeleted: true });
  // The Node only lacks the disk's label.
  assert.deepEqual(await diskOf({ pods: [homeless], node: { metadata: meta('n1') } }), inNode(true));
  const host = { name: 'n1', zone: undefined, exists: true, isReady: false, isOutOfService: false, isCordoned: false };
  const onHost = { ...inNode(false), host };
  assert.deepEqual(await diskOf({ pods: [homeless], nodesWith: [{ metadata: meta('n1') }] }), onHost);
  assert.deepEqual(await diskOf({ pods: [homeless], nodesWith: 'NotKnown' }), inNode(false));
  const nodes = [{ metadata: meta('n1', { labels: { [expression.key]: 'n1' } }) }];
  assert.deepEqual(await diskOf({ pods: [homeless], nodes, nodesWith: nodes }), { ...onHost, isStranded: true });
  assert.deepEqual(await diskOf({ pods: [pod(0)], node: nodes[0] }), inNode(false));
  const other = { metadata: meta('n2', { labels: { [expression.key]: 'n2' } }) };
  assert.deepEqual(await diskOf({ pods: [pod(0)], node: other }), { ...inNode(false), isPodElsewhere: true });
  assert.deepEqual(await diskOf({ persistentVolume: 'Absent' }), { kind: 'NotKnown' });
});

/** Fakes Kubernetes warnings for the objects with these UIDs, or for `ReplicaSets`. */
function warningOf(warnings: Readonly<Record<string, readonly string[]>>): ObserverParts {
  const warningsOf: WarningsOf = async ({ by }) =>
    (warnings[by === 'ReplicaSets' ? by : by.uid] ?? []).map((note) => createEvent('Failed', note));
  return { ...parts(wellMembers), clock: { wallMs: () => Date.parse('2026-01-01T00:01:00Z') }, warningsOf };
}

test('a missing member gets the warning of its pod or its StatefulSet', async () => {
  const quota = 'create Pod db-1 in StatefulSet db failed error: pods "db-1" is forbidden: exceeded quota';
  const secret = 'MountVolume.SetUp failed for volume "encryption": secret "typo" not found';
  const warned = warningOf({
    'uid of db': ['create Pod db-10 in StatefulSet db failed', quota],
    'uid of db-0': [secret],
  });
  const warningsWith = async (first: object) => {
    const observed = await observe(name, source({ pods: [first], claims: [] }), warned);
    return observed?.instances.map(({ warning }) => warning?.message);
  };
  assert.deepEqual(await warningsWith(pod(0, 'Pending')), [secret, quota]);
  assert.deepEqual(await warningsWith(pod(0)), [undefined, quota], 'a pod that runs is past its warnings');
});

test('after a revert, a missing pod gets the refusal that still repeats', async () => {
  const warningsOf: WarningsOf = async () => [
    createEvent('FailedCreate', 'pods "db-1" is forbidden: old template', 1000, 3000),
    createEvent('FailedCreate', 'pods "db-1" is forbidden: new template', 2000),
  ];
  const observed = await observe(name, source({ pods: [pod(0)], claims: [] }), { ...parts(wellMembers), warningsOf });
  assert.match(observed!.instances[1]!.warning!.message, /old template/);
});

test('a restorer that does not start gets the warning of its pod or its ReplicaSet', async () => {
  const archive = { destination: { volume: { claimName: 'backups' } } };
  const cluster = { metadata: meta('db'), spec: { bootstrap: { restore: { archive } } } };
  const restorer = {
    metadata: meta('db-restore-1-x', {
      labels: { ...ours.labels, [labels.task]: 'restore' },
      annotations: {
        [annotations.snapshot]: archiveText(readCluster(cluster as never).spec.bootstrap!.restore!.archive!),
      },
    }),
    status: { phase: 'Pending' },
  };
  const quota = 'Error creating: pods "db-restore-1-x" is forbidden: exceeded quota';
  const secret = 'MountVolume.SetUp failed for volume "encryption": secret "typo" not found';
  const warned = warningOf({
    ReplicaSets: ['Error creating: pods "other-restore-1-x" is forbidden', quota],
    'uid of db-restore-1-x': [secret],
  });
  const restorerWith = async (pods: readonly object[], from = warned) =>
    (await observe(name, source({ cluster, pods, claims: [] }), from))?.restorer;
  assert.deepEqual(await restorerWith([]), { kind: 'Failed', problem: quota });
  assert.deepEqual(await restorerWith([restorer]), { kind: 'Failed', problem: secret });
  assert.deepEqual(await restorerWith([restorer], warningOf({})), { kind: 'Starting' });
});

test('kubectl rollout restart is observed on the StatefulSet and on pods created afterward', async () => {
  const restarted = { 'kubectl.kubernetes.io/restartedAt': '2026-01-02T03:00:00Z' };
  const set = { metadata: meta('db', ours), spec: { replicas: 2, template: { metadata: { annotations: restarted } } } };
  const made = { ...pod(1), metadata: { ...pod(1).metadata, annotations: restarted } };
  const observed = await observe(name, source({ statefulSets: [set], pods: [pod(0), made] }), parts(wellMembers));
  assert.equal(observed?.sets.Voters?.restartedAt, '2026-01-02T03:00:00Z');
  const restartedPods = observed?.instances.flatMap((instance) =>
    instance.pod === null ? [] : [instance.pod.restartedAt],
  );
  assert.deepEqual(restartedPods, [null, '2026-01-02T03:00:00Z']);
});

test("a different member that responds at a pod's address is not mistaken for it", async () => {
  const observed = await observe(name, source(), parts({ ...wellMembers, status: async () => status('other-0') }));
  assert.equal(observed?.instances[0]?.report?.kind, 'Unreachable');
  assert.equal(observed?.configuration, null);
});

test("a member's claim without labels is found by name", async () => {
  const bare = { ...claim('db-1'), metadata: { ...claim('db-1').metadata, labels: {} } };
  const members = [{ name: 'db-1', role: 'Follower', ready: false }];
  const cluster = { metadata: meta('db'), spec: {}, status: { clusterID: 'c1', members } };
  const asked: string[] = [];
  const from: Source = {
    ...source({ cluster, pods: [pod(0)] }),
    claim: async ({ name: claimed }) => {
      asked.push(claimed);
      if (claimed !== 'data-db-1') return null;
      return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...bare };
    },
  };
  const observed = await observe(name, from, parts(wellMembers));
  assert.deepEqual(asked, ['data-db-1', 'data-db-2']);
  const labelled = observed?.instances.map(({ volume }) => volume?.isLabelled);
  assert.deepEqual(labelled, [true, false, true, true]);
});

test('an unresponsive member is checked for whether it is still opening its data', async () => {
  const silent = async (member: string) =>
    member === 'db-0' ? Promise.reject(new Error('connection refused')) : status(member);
  const asked = (isOpening: boolean) =>
    observe(name, source(), parts({ ...wellMembers, status: silent, isOpening: async () => isOpening }));
  const opening = { kind: 'Unreachable', error: 'it is still opening its data', isOpening: true };
  assert.deepEqual((await asked(true))?.instances[0]?.report, opening);
  assert.deepEqual((await asked(false))?.instances[0]?.report, { kind: 'Unreachable', error: 'connection refused' });
});

test('the configuration is read only from members of the cluster in the status, leader first', async () => {
  const asked: unknown[] = [];
  const members: Partial<Members> = {
    status: async (member) => status(member, member === 'db-1' ? { role: 'Leader' } : {}),
    cluster: async (names) => {
      asked.push(names);
      return configuration;
    },
  };
  const found = await observe(name, source(), parts(members));
  assert.deepEqual(found?.configuration, configuration);
  assert.deepEqual(asked, [['db-1', 'db-0']]);
  const { cluster } = { cluster: { metadata: meta('db'), spec: {}, status: { clusterID: 'another' } } };
  const other = await observe(name, source({ cluster }), parts(members));
  assert.equal(other?.configuration, null);
  assert.equal(other?.configurationError, 'no member of the cluster responds');
});

test('the configuration is not read if there is no leader or two clusters respond', async () => {
  const cluster = () => assert.fail('must not be asked');
  const leaderless = await observe(name, source(), parts({ status: async (m) => status(m, { leader: 0 }), cluster }));
  assert.equal(leaderless?.configurationError, 'no member has a leader');
  const two = await observe(
    name,
    source(),
    parts({ status: async (m) => status(m, { cluster_id: `of ${m}` }), cluster }),
  );
  assert.equal(two?.configurationError, 'the members report different cluster IDs');
});

test("a cluster on the operator's image waits for another that is unhealthy with that image", async () => {
  const other = (conditions: object[]) => ({
    metadata: meta('other'),
    spec: {},
    status: { image: 'quorate:1', hasFormed: true, conditions },
  });
  const well = ['Ready', 'MembersUpToDate'].map((type) => ({ type, status: 'True' }));
  assert.equal(
    (await observe(name, source({ clusters: [other([])] }), parts(wellMembers)))?.rollingElsewhere,
    'ns/other',
  );
  assert.equal((await observe(name, source({ clusters: [other(well)] }), parts(wellMembers)))?.rollingElsewhere, null);
  const waitsForUser = [{ type: 'MembersUpToDate', status: 'False', reason: 'OtherVersion' }];
  assert.equal(
    (await observe(name, source({ clusters: [other(waitsForUser)] }), parts(wellMembers)))?.rollingElsewhere,
    null,
  );
  const deleted = (deletionProtection: boolean) => ({
    ...other([]),
    metadata: { ...meta('other'), deletionTimestamp: 'T' },
    spec: { deletionProtection },
  });
  for (const [isProtected, holder] of [
    [true, 'ns/other'],
    [false, null],
  ] as const) {
    const clusters = [deleted(isProtected)];
    assert.equal((await observe(name, source({ clusters }), parts(wellMembers)))?.rollingElsewhere, holder);
  }
});

test('a recreated RaftCluster counts as restored unless all voters have their original claims', async () => {
  const metadata = meta('db', { generation: 1, annotations: { [annotations.bootstrapped]: 'ns/db/earlier-uid' } });
  const cluster = { apiVersion: 'quorate.dev/v1', kind: 'RaftCluster', metadata, spec: { replicas: 2 } };
  const originWith = async (...markedUids: readonly string[]) => {
    const claims = markedUids.map((uid, ordinal) => {
      const one = claim(`db-${ordinal}`);
      const marks = { [annotations.incarnation]: 'inc', [annotations.claimUid]: uid };
      return { ...one, metadata: { ...one.metadata, annotations: marks } };
    });
    return (await observe(name, source({ cluster, claims, pods: [], secret: 'Absent' }), parts(wellMembers)))?.origin
      .kind;
  };
  assert.equal(await originWith('uid of data-db-0', 'uid of data-db-1'), 'Unmarked');
  assert.equal(await originWith('uid of data-db-0', 'uid before the backup'), 'Restored');
  assert.equal(await originWith('uid of data-db-0'), 'Restored');
});
