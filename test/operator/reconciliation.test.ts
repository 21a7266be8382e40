// @test {"suite": "core"}

/** The reads and writes of one reconciliation, with outdated caches and a decision that the test supplies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordingMembers } from '../../operator/actions/testing/observed.ts';
import { annotations, deletionMarker, labels } from '../../operator/api/names.ts';
import { finalizer, type RaftClusterSpecInput, type RaftClusterStatus } from '../../operator/api/types.ts';
import { KubeError } from '../../operator/kube/errors.ts';
import { decisionOf } from '../../operator/observe/testing/healthy.ts';
import type { Observed } from '../../operator/observe/types.ts';
import type { Action } from '../../operator/plan/actions.ts';
import { ClusterMemories } from '../../operator/reconcile/cluster-memory.ts';
import { Reconciler } from '../../operator/reconcile/reconciler.ts';
import { createLog } from '../../operator/telemetry/logging.ts';
import { createOperatorMetrics } from '../../operator/telemetry/metrics.ts';
import { OperatorWorld } from './operator-world.ts';
import { type Fields, type Live, merge } from './simulation/object-store.ts';
import { watchStore } from './simulation/operator-caches.ts';
import { KEY, NAME, NAMESPACE } from './simulation/stored-cluster.ts';

const operatorName = 'system/operator';
const metrics = createOperatorMetrics();
const labeled = { labels: { [labels.cluster]: NAME } };
const transfer: Action = { kind: 'TransferLeader', to: 2, toName: 'c-1' };
const event = { type: 'Normal', reason: 'Recorded', message: 'Recorded' } as const;

type Decide = (observed: Observed) => Action | null;

/** The caches stay as they are when `start` is called. */
function setUp(spec: RaftClusterSpecInput = {}) {
  const world = new OperatorWorld(spec);
  world.patch('RaftCluster', NAME, { status: { operator: { name: operatorName } } });
  const leadership = { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY };
  const calls: unknown[][] = [];
  const start = (decide: Decide, mayApply = false): (() => Promise<unknown>) => {
    const reconciler = new Reconciler({
      api: world.api,
      caches: watchStore(world.store),
      clock: world.clock,
      leadership,
      random: () => 0,
      log: createLog('silent'),
      metrics,
      events: { record: () => undefined },
      memories: new ClusterMemories(() => 0),
      operatorName,
      operatorNamespace: 'system',
      watchedNamespace: null,
      clusterDomain: 'cluster.local',
      forget: () => undefined,
      observer: {
        clock: world.clock,
        operatorImage: 'quorate:2',
        operatorVersion: '2.0.0',
        operatorFormat: 1,
        templateHashes: () => ({ Voters: 'v', Readers: 'r' }),
        membersOf: async () => recordingMembers(calls),
        monitoring: () => ({
          hasPodMonitors: false,
          hasPrometheusRules: false,
          hasGrafanaDashboards: false,
          chartInstallsAlerts: false,
        }),
      },
      decide: ({ observed }) => {
        const action = decide(observed);
        return {
          ...decisionOf({ action: action?.kind ?? 'Steady' }, { mayApply, roleLabels: { 'c-0': 'voter' } }),
          action,
        };
      },
      statusOf: (_, { plan }, previous) => ({ ...previous, plan }) as RaftClusterStatus,
    });
    return () => reconciler.reconcile(KEY);
  };
  return { world, leadership, calls, start };
}

const terminating = { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: ['held'] } };
const changes: readonly [kind: string, name: string, before: Fields, change: Fields][] = [
  ['RaftCluster', NAME, {}, { spec: { paused: true } }],
  ['StatefulSet', NAME, { spec: { replicas: 3, template: { spec: { containers: [] } } } }, { spec: { replicas: 1 } }],
  ['Pod', 'c-0', { spec: { nodeName: 'n1', containers: [] }, status: { phase: 'Pending' } }, terminating],
  ['PersistentVolumeClaim', 'data-c-0', { spec: {} }, terminating],
  ['PodDisruptionBudget', NAME, { spec: { minAvailable: 2 } }, { spec: { minAvailable: 3 } }],
  ['Node', 'n1', { spec: {} }, { status: { conditions: [{ type: 'Ready', status: 'True' }] } }],
  ['Namespace', NAMESPACE, {}, terminating],
];
const namespaceOf = (kind: string): string => (kind === 'Node' || kind === 'Namespace' ? '' : NAMESPACE);

for (const [kind, name, , change] of changes) {
  test(`an action is dropped if the cache has missed a change of the ${kind}`, async () => {
    const { world, calls, start } = setUp();
    for (const [kind, name, fields] of changes.slice(1))
      world.create(kind, name, fields, { ...labeled, namespace: namespaceOf(kind) });
    let cached: string | undefined;
    const reconcile = start((observed) => {
      cached ??= JSON.stringify(observed);
      return JSON.stringify(observed) === cached ? transfer : null;
    });
    world.store.patch(kind, namespaceOf(kind), name, change);
    await reconcile();
    assert.deepEqual(calls, []);
  });
}

test('the status announces an action before it is performed', async (t) => {
  const { world, calls, start } = setUp();
  const reconcile = start(() => transfer);
  const { mock } = t.mock.method(world.api, 'patch');
  for (const code of ['Conflict', 'Forbidden'] as const) {
    mock.mockImplementationOnce(() => Promise.reject(new KubeError(code, 'not written')));
    await reconcile().catch(() => undefined);
    assert.deepEqual(calls, [], code);
  }
  await reconcile();
  assert.equal(world.cluster.status().plan?.action, 'TransferLeader');
  assert.deepEqual(calls, [['transferLeader', [], 2]]);
});

test('an action is dropped if the RaftCluster is edited while the operator decides', async () => {
  const { world, calls, start } = setUp();
  let edits = 0;
  await start(() => {
    world.patch('RaftCluster', NAME, { spec: { readReplicas: ++edits } });
    return transfer;
  })();
  assert.deepEqual(calls, []);
});

test('nothing is written by an operator that does not lead, or if another one has claimed the cluster', async () => {
  for (const isClaimed of [false, true]) {
    const { world, leadership, calls, start } = setUp();
    const reconcile = start(() => transfer, true);
    if (isClaimed) world.patch('RaftCluster', NAME, { status: { operator: { name: 'other/operator' } } });
    else leadership.isLeader = false;
    const before = world.store.state;
    await reconcile();
    assert.deepEqual([world.store.state, calls], [before, []]);
  }
});

test('a cluster that only the cache shows as unclaimed is not taken from its operator', async () => {
  const { world, calls, start } = setUp();
  world.patch('RaftCluster', NAME, { status: { operator: null } });
  const reconcile = start(() => transfer);
  world.patch('RaftCluster', NAME, { status: { operator: { name: 'other/operator' } } });
  await reconcile();
  assert.deepEqual([world.cluster.status().operator?.name, calls], ['other/operator', []]);
});

test('an operator whose lease has expired performs no action', async () => {
  const { leadership, calls, start } = setUp();
  await start(() => {
    leadership.validUntilMs = 0;
    return transfer;
  })();
  assert.deepEqual(calls, []);
});

test('no child object is written if the decision forbids it, or before a finalizer or an intent is stored', async () => {
  for (const [action, mayApply, hasChildren] of [
    [transfer, true, true],
    [transfer, false, false],
    [{ kind: 'AddFinalizer' }, true, false],
    [{ kind: 'Record', status: { clusterID: 'c1' }, event }, true, false],
  ] as const) {
    const { world, start } = setUp({ tls: { peer: { mode: 'Disabled' } } });
    await start(() => action, mayApply)();
    assert.equal(world.store.objects.size > 1, hasChildren, action.kind);
    assert.equal(world.cluster.status().clusterID, action.kind === 'Record' ? 'c1' : undefined);
  }
});

test('an action is decided again after a write has been refused', async () => {
  const { world, calls, start } = setUp({ tls: { peer: { mode: 'Disabled' } } });
  world.refusedKinds.add('PodDisruptionBudget');
  await start(({ refused }) => (refused.length === 0 ? transfer : null), true)();
  assert.deepEqual(calls, []);
});

test('an action that waited for a refused write is decided again once the write succeeds', async () => {
  const { world, calls, start } = setUp({ tls: { peer: { mode: 'Disabled' } } });
  const reconcile = start(
    ({ refused }) => (world.refusedKinds.size === 0 && refused.length > 0 ? transfer : null),
    true,
  );
  world.refusedKinds.add('PodDisruptionBudget');
  await reconcile();
  world.refusedKinds.clear();
  world.clock.advance(60_000);
  await reconcile();
  assert.ok(world.get('PodDisruptionBudget', NAME));
  assert.deepEqual(calls, []);
});

test('an action on the RaftCluster does not conflict with the status that announces it', async () => {
  const { world, start } = setUp();
  await start(() => ({ kind: 'AddFinalizer' }))();
  assert.deepEqual(world.get('RaftCluster', NAME)?.metadata.finalizers, [finalizer]);
});

test("a pod gets the role label that the PodDisruptionBudget selects, and only the cluster's claims get its metadata", async () => {
  const { world, start } = setUp({ tls: { peer: { mode: 'Disabled' } }, commonMetadata: { labels: { team: 'a' } } });
  world.create('Pod', 'c-0', { spec: { containers: [] } }, labeled);
  const owners = [world.get('RaftCluster', NAME)!.metadata.uid, 'another'];
  for (const [ordinal, uid] of owners.entries()) {
    const metadata = { ...labeled, annotations: { [annotations.ownerUid]: uid } };
    world.create('PersistentVolumeClaim', `data-c-${ordinal}`, { spec: {} }, metadata);
  }
  const marker = world.create('Service', deletionMarker(NAME), {}, { labels: { [labels.cluster]: 'other' } });
  for (let times = 0; times < 2; times++) await start(() => null, true)();
  assert.equal(world.get('Pod', 'c-0')?.metadata.labels?.[labels.role], 'voter');
  assert.deepEqual(
    world.store.list('PersistentVolumeClaim').map(({ metadata }) => metadata.labels?.['team']),
    ['a', undefined],
  );
  assert.equal(world.get('Service', deletionMarker(NAME)), marker);
});

test("a change of the StatefulSet keeps its size, its ordinals and its claims' owner", async () => {
  const { world, start } = setUp({ tls: { peer: { mode: 'Disabled' } } });
  await start(() => null, true)();
  const { volumeClaimTemplates } = world.get('StatefulSet', NAME)!['spec'] as { volumeClaimTemplates: Live[] };
  const claim = merge(volumeClaimTemplates[0], { metadata: { annotations: { [annotations.ownerUid]: 'earlier' } } });
  const kept = { replicas: 1, ordinals: { start: 2 }, volumeClaimTemplates: [claim] };
  world.patch('StatefulSet', NAME, { spec: kept });
  world.patch('RaftCluster', NAME, { spec: { commonMetadata: { labels: { team: 'a' } } } });
  await start(() => null, true)();
  assert.partialDeepStrictEqual(world.get('StatefulSet', NAME), { metadata: { labels: { team: 'a' } }, spec: kept });
});

test("an orphaned deletion marker stays orphaned, and another cluster's Job is not deleted", async () => {
  const { world, start } = setUp({ tls: { peer: { mode: 'Disabled' } }, deletionProtection: true });
  await start(() => null, true)();
  const marker = world.patch('Service', deletionMarker(NAME), { metadata: { ownerReferences: null } });
  const ownerReferences = [{ kind: 'RaftCluster', name: 'other', uid: 'other', controller: true }];
  const job = world.create('Job', 'other-test', {}, { labels: { [labels.cluster]: 'other' }, ownerReferences });
  await start(() => null, true)();
  assert.deepEqual([world.get('Service', deletionMarker(NAME)), world.get('Job', 'other-test')], [marker, job]);
});

test("a new image is not recorded if the cache has missed another cluster's upgrade", async () => {
  const { world, start } = setUp();
  world.patch('RaftCluster', NAME, { status: { image: 'quorate:1' } });
  const upgrade: Action = { kind: 'Record', status: { image: 'quorate:2' }, event };
  const reconcile = start(({ rollingElsewhere }) => (rollingElsewhere === null ? upgrade : null));
  world.create('RaftCluster', 'other', { spec: {}, status: { image: 'quorate:2', hasFormed: true } });
  await reconcile();
  assert.equal(world.cluster.status().image, 'quorate:1');
});
