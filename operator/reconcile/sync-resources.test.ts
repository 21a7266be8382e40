import assert from 'node:assert/strict';
import { test } from 'node:test';
import { childWrites } from '../actions/children.ts';
import { leaseDeadlineOf } from '../actions/lease-deadline.ts';
import type { ResourceWrite } from '../actions/resource-writes.ts';
import { MemoryApi } from '../actions/testing/memory-api.ts';
import { KubeError } from '../kube/errors.ts';
import { podDisruptionBudgetKind, secretKind, serviceKind } from '../kube/kinds.ts';
import type { Kind, KubeErrorCode, KubeObject, Stored } from '../kube/types.ts';
import { clusterOf } from '../observe/testing/healthy.ts';
import type { ActionEvent } from '../plan/actions.ts';
import { childMeta } from '../resources/child-meta.ts';
import { createLog } from '../telemetry/logging.ts';
import { createOperatorMetrics } from '../telemetry/metrics.ts';
import { ClusterMemory } from './cluster-memory.ts';
import { type SyncParts, syncResources } from './sync-resources.ts';

/** An API server that rejects only applies of Services. */
class StrictApi extends MemoryApi {
  code: KubeErrorCode | null = 'Forbidden';
  override async apply<T extends KubeObject>(kind: Kind<T>, object: T, options = {}): Promise<Stored<T>> {
    if (kind.kind === serviceKind.kind && this.code !== null) throw new KubeError(this.code, 'the policy says no');
    return super.apply(kind, object, options);
  }
}

const resourceWrite: readonly ResourceWrite[] = [serviceKind, podDisruptionBudgetKind].map((kind) => ({
  verb: 'Create',
  kind: kind as Kind<KubeObject>,
  object: { metadata: { name: 'db', namespace: 'apps' } },
  live: null,
  fields: [],
}));

function setUp() {
  const api = new StrictApi();
  const reported: ActionEvent[] = [];
  const clock = { nowMs: () => 0, wallMs: () => 0, after: () => ({ cancel: () => undefined }), soon: queueMicrotask };
  const metrics = createOperatorMetrics();
  const parts: SyncParts = {
    api,
    clock,
    clusterDomain: 'cluster.local',
    metrics,
    memory: new ClusterMemory(() => 1),
    deadline: leaseDeadlineOf({ isLeader: true, validUntilMs: 1000 }, clock),
    log: createLog('silent'),
    emit: (note) => reported.push(note),
  };
  const run = (due = resourceWrite) => syncResources(clusterOf(), due, parts);
  const written = () => api.writes.map(({ object }) => object);
  const refused = () => parts.memory.refusals.all.map(({ kind, errorMessage }) => `${kind}: ${errorMessage}`);
  const errors = async () =>
    (await metrics.reconcileErrors.get()).values.flatMap(({ labels, value }) =>
      value > 0 ? [[labels.error, value]] : [],
    );
  return { api, reported, run, written, refused, errors };
}

test('a refused write is reported and does not block the next, and its later success is reported', async () => {
  const { api, reported, run, written, refused, errors } = setUp();
  assert.equal(await run(), 'Refused');
  assert.deepEqual(await errors(), [['Forbidden', 1]]);
  assert.deepEqual(written(), ['PodDisruptionBudget/db']);
  assert.deepEqual(
    reported.map(({ type, reason }) => `${type} ${reason}`),
    ['Warning WriteRefused', 'Normal ObjectsCreated'],
  );
  assert.match(reported[0]!.message, /^Could not create Service db: the policy says no\. /);
  assert.equal(await run(), null);
  api.code = null;
  assert.equal(await run(), 'Allowed');
  assert.deepEqual(refused(), []);
});

test('after a write times out, the remaining writes count as refused until they succeed', async () => {
  const { api, run, written, refused } = setUp();
  api.code = 'Timeout';
  assert.equal(await run(), 'Refused');
  assert.deepEqual(written(), []);
  assert.deepEqual(refused(), [
    'Service: the policy says no',
    'PodDisruptionBudget: not attempted after the policy says no',
  ]);
});

test('a general error ends the reconciliation, and earlier writes are still reported', async () => {
  const { api, reported, run, written } = setUp();
  api.code = 'Unreachable';
  await assert.rejects(run(), { code: 'Unreachable' });
  assert.deepEqual([written(), reported], [[], []]);
});

test('a webhook mutation is reported as such, not as a reverted change', async () => {
  const { api, reported, run } = setUp();
  const metadata = { name: 'db', namespace: 'apps', uid: 'u', resourceVersion: '1' };
  const wanted = { metadata: { name: 'db', namespace: 'apps' }, spec: { minAvailable: 2 } } as KubeObject;
  const [creation] = childWrites([{ kind: podDisruptionBudgetKind, object: wanted }], [], () => null);
  const altered = {
    ...creation!.object,
    metadata: { ...creation!.object.metadata, ...metadata },
    spec: { minAvailable: 1 },
  } as unknown as Stored<KubeObject>;
  api.put('PodDisruptionBudget', altered);
  api.apply = async <T extends KubeObject>() => altered as unknown as Stored<T>;
  api.patch = async <T extends KubeObject>() => altered as unknown as Stored<T>;
  await run(childWrites([{ kind: podDisruptionBudgetKind, object: wanted }], [], () => altered));
  assert.deepEqual(reported, [
    {
      type: 'Warning',
      reason: 'ObjectsAltered',
      message:
        'An admission webhook or policy modified these objects, and the operator keeps the changes: PodDisruptionBudget db (spec.minAvailable).',
    },
  ]);
});

test('an adopted object is not reported as issued or created', async () => {
  const { api, reported, run } = setUp();
  api.code = null;
  const service = { kind: serviceKind, object: { metadata: childMeta(clusterOf(), 'db') } };
  const writes: readonly ResourceWrite[] = [
    { verb: 'Issue', group: 'peer', names: ['db-peer-ca', 'db-peer-tls'] },
    ...childWrites([service], [], () => null),
  ];
  await run(writes);
  const orphaned = { metadata: { ownerReferences: null } };
  await api.patch(secretKind, { namespace: 'apps', name: 'db-peer-ca' }, orphaned);
  await api.patch(serviceKind, { namespace: 'apps', name: 'db' }, orphaned);
  await run(writes);
  await api.delete(secretKind, { namespace: 'apps', name: 'db-peer-tls' });
  await run(writes.slice(0, 1));
  assert.deepEqual(
    reported.map(({ message }) => message),
    [
      'Issued Secret db-peer-ca and Secret db-peer-tls.',
      'Created Service db.',
      'Kept and reconciled the existing Secret db-peer-ca, Secret db-peer-tls and Service db.',
      'Issued Secret db-peer-tls.',
    ],
  );
});
