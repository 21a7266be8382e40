/**
 * Tests reconciliations with unreadable input or an expired deadline. The simulation in test/operator covers the rest.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { mockTime } from '../../client/testing/mock-time.ts';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { recordingMembers } from '../actions/testing/observed.ts';
import type { RaftClusterStatus } from '../api/types.ts';
import { KubeError } from '../kube/errors.ts';
import type { Pod } from '../kube/kinds.ts';
import type { RequestOptions, Stored } from '../kube/types.ts';
import { cacheSource, freshSource, type Source } from '../observe/source.ts';
import { decisionOf, settledOf } from '../observe/testing/healthy.ts';
import type { Decision } from '../plan/decision.ts';
import { createLog } from '../telemetry/logging.ts';
import { createOperatorMetrics } from '../telemetry/metrics.ts';
import { ClusterMemories } from './cluster-memory.ts';
import { evaluate } from './evaluate.ts';
import { Reconciler, type ReconcilerParts } from './reconciler.ts';

const inCharge = { name: 'quorate-system/quorate-operator' };

test('an unparsable spec is reported in an event, and nothing is written', async () => {
  const events: unknown[] = [];
  const metadata = { namespace: 'apps', name: 'db', uid: 'u', resourceVersion: '1' };
  const object = { metadata, spec: { healing: { mode: 'ByMagic' } }, status: { operator: inCharge } };
  const parts: Partial<ReconcilerParts> = {
    memories: new ClusterMemories(() => 0),
    operatorName: inCharge.name,
    leadership: { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY },
    clock: { nowMs: () => 0 } as ReconcilerParts['clock'],
    log: createLog('silent'),
    metrics: createOperatorMetrics(),
    events: { record: (subject, note) => events.push({ subject, note }) },
    caches: {
      clusters: { get: () => object },
      statefulSets: { list: () => [] },
    } as unknown as ReconcilerParts['caches'],
    api: {} as ReconcilerParts['api'],
  };
  const reconciler = new Reconciler(parts as ReconcilerParts);
  assert.deepEqual(await reconciler.reconcile('apps/db'), { againAfterMs: 600_000 });
  assert.partialDeepStrictEqual(events, [
    {
      subject: { kind: 'RaftCluster', metadata: { namespace: 'apps', name: 'db', uid: 'u' } },
      note: { type: 'Warning', reason: 'SpecNotUnderstood' },
    },
  ]);
  assert.match(JSON.stringify(events), /ignoring this RaftCluster: the spec cannot be parsed: healing\.mode: /);
});

type Status = { readonly plan: { readonly blockers: readonly string[] } };

/** The parts of a Reconciler for one cluster that needs only status writes. */
function partsOf(
  reported: string[],
  writeStatus: (status: Status) => void,
  statusOf: ReconcilerParts['statusOf'],
): ReconcilerParts {
  const { cluster, ...observed } = settledOf({}, {});
  const object = { ...cluster, status: { operator: inCharge } };
  const namespace = { metadata: { name: 'apps' } };
  const none = { get: () => null, list: () => [], ownedBy: () => [] };
  return {
    leadership: { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY },
    clock: { nowMs: () => 0, wallMs: () => 0 },
    random: () => 0,
    memories: new ClusterMemories(() => 0),
    operatorName: inCharge.name,
    log: createLog('silent'),
    metrics: createOperatorMetrics(),
    events: { record: (_: unknown, { reason }: { reason: string }) => reported.push(reason) },
    caches: {
      clusters: { get: () => object, list: () => [] },
      statefulSets: none,
      pods: none,
      claims: none,
      budgets: none,
      namespaces: none,
    },
    api: {
      get: async (kind: { kind: string }) => ({ RaftCluster: object, Namespace: namespace })[kind.kind] ?? null,
      list: async () => ({ items: [], resourceVersion: '1' }),
      patch: async (_: unknown, __: unknown, { status }: { status: Status }) => {
        writeStatus(status);
        return object;
      },
    },
    observer: {
      clock: { wallMs: () => 0 },
      operatorImage: 'i',
      operatorVersion: '1.0.0',
      operatorFormat: 1,
      templateHashes: () => observed.templateHashes,
      membersOf: async () => ({ cluster: async () => Promise.reject(new Error('nobody')) }),
      monitoring: () => ({}),
    },
    decide: () => decisionOf({}, { mayApply: false }),
    statusOf,
  } as unknown as ReconcilerParts;
}

test('a persistently stale view is reported like any other failure', async () => {
  const reported: string[] = [];
  const shown: unknown[] = [];
  // Rejects writes forever, like an admission webhook, except those that report the problem.
  const refuse = ({ plan }: Status): void => {
    if (plan.blockers.length === 0) throw new KubeError('Conflict', 'patch RaftCluster apps/db: not now');
    shown.push(plan.blockers);
  };
  const planAlone = (_: unknown, { plan }: Decision) => ({ plan }) as unknown as RaftClusterStatus;
  const reconciler = new Reconciler(partsOf(reported, refuse, planAlone));
  for (let times = 0; times < 10; times++)
    assert.deepEqual(await reconciler.reconcile('apps/db'), { againAfterMs: 200 });
  assert.deepEqual([reported, shown], [[], []]);
  await assert.rejects(reconciler.reconcile('apps/db'), { code: 'Conflict' });
  assert.deepEqual([reported, shown], [['WriteFailed'], [['patch RaftCluster apps/db: not now']]]);
});

test('fields pruned by an older CRD are reported and retried with backoff', async () => {
  const reported: string[] = [];
  const shown: unknown[] = [];
  const planAlone = (_: unknown, { plan }: Decision) => ({ plan }) as unknown as RaftClusterStatus;
  let seconds = 0;
  const decide = (): Decision => {
    seconds += 1;
    const leaving = { name: 'db-2', incarnation: 'i2', since: `2026-01-01T00:00:0${seconds}Z` };
    const event = { type: 'Normal', reason: 'LeavingServices', message: 'db-2 leaves the Services' } as const;
    return { ...decisionOf({}, { mayApply: false }), action: { kind: 'Record', status: { leaving }, event } };
  };
  // The API server returns a status without `leaving`.
  const parts = { ...partsOf(reported, ({ plan }) => shown.push(plan.blockers), planAlone), decide };
  const reconciler = new Reconciler(parts);
  const problem =
    'the CustomResourceDefinition is older than this operator and lacks status.leaving: apply the CRDs of this version';
  // The work queue backs off after each failed reconciliation.
  for (let times = 0; times < 2; times++) await assert.rejects(reconciler.reconcile('apps/db'), { message: problem });
  assert.deepEqual(reported, ['ActFailed', 'ActFailed']);
  // If a reconciliation cleared the problem, each write would trigger another one.
  assert.deepEqual(shown.slice(1), [[problem], [problem], [problem]]);
});

test('an event reports when and why a cluster starts to need user intervention', async () => {
  const reported: string[] = [];
  const stalled = { type: 'Stalled', status: 'True', reason: 'VersionRefused', message: 'Go to 1.1 first.' };
  const status = { conditions: [stalled] } as unknown as RaftClusterStatus;
  const reconciler = new Reconciler(
    partsOf(
      reported,
      () => undefined,
      () => status,
    ),
  );
  await reconciler.reconcile('apps/db');
  assert.deepEqual(reported, ['VersionRefused']);
});

test('a reconciliation that missed its write deadline is requeued while this operator leads', async () => {
  const leadership = { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY };
  const parts: Partial<ReconcilerParts> = {
    memories: new ClusterMemories(() => 0),
    operatorName: inCharge.name,
    leadership,
    clock: { nowMs: () => 0 } as ReconcilerParts['clock'],
    log: createLog('silent'),
    caches: {
      clusters: {
        get: () => {
          throw new KubeError('TooLate', 'create Secret apps/db-peer-ca: not sent');
        },
      },
      statefulSets: { list: () => [] },
    } as unknown as ReconcilerParts['caches'],
    api: {} as ReconcilerParts['api'],
  };
  const reconciler = new Reconciler(parts as ReconcilerParts);
  assert.ok(((await reconciler.reconcile('apps/db')).againAfterMs ?? Number.POSITIVE_INFINITY) <= 1_000);
  leadership.isLeader = false;
  assert.deepEqual(await reconciler.reconcile('apps/db'), {});
});

test('StatefulSets are read after the RaftCluster, which orphans them before its finalizer is removed', async () => {
  const asked: string[] = [];
  const planAlone = (_: unknown, { plan }: Decision) => ({ plan }) as unknown as RaftClusterStatus;
  const parts = partsOf([], () => undefined, planAlone);
  const get: typeof parts.api.get = (kind, name) => {
    asked.push(kind.kind);
    return parts.api.get(kind, name);
  };
  await new Reconciler({ ...parts, api: { ...parts.api, get } }).reconcile('apps/db');
  assert.ok(asked.includes('StatefulSet'));
  assert.ok(asked.indexOf('RaftCluster') < asked.indexOf('StatefulSet'));
});

test('a RaftCluster managed by another operator gets only a liveness challenge', async () => {
  const written: unknown[] = [];
  const parts = partsOf(
    [],
    (status) => written.push(status),
    () => ({}),
  );
  const reconciler = new Reconciler({ ...parts, operatorName: 'elsewhere/quorate-operator' });
  assert.deepEqual(await reconciler.reconcile('apps/db'), { againAfterMs: 180_000 });
  assert.deepEqual(written, [{ operator: { other: { name: 'elsewhere/quorate-operator', answered: false } } }]);
});

test('a refusal is remembered while only the cache lacks the StatefulSet of a pod', async () => {
  const parts = partsOf(
    [],
    () => undefined,
    () => ({}),
  );
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'set-uid', controller: true };
  const metadata = { name: 'db-0', uid: 'pod-uid', resourceVersion: '1' };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, ownerReferences: [owner] } };
  const pods = async () => [pod as Stored<Pod>];
  const observer = { ...parts.observer, warningsOf: async () => [] };
  const memory = parts.memories.of('apps/db');
  const refusal = {
    kind: 'DeletePod',
    task: 'delete pod db-0',
    cause: 'Refused',
    problem: 'denied',
    advice: null,
  } as const;
  memory.blockedActions.note({ kind: 'DeletePod', pod: metadata }, refusal, 0);
  const countRefusalsAfter = async (source: Source): Promise<number> => {
    await evaluate({ namespace: 'apps', name: 'db' }, { ...source, pods }, memory, { ...parts, observer });
    return memory.blockedActions.all.length;
  };
  assert.equal(await countRefusalsAfter(cacheSource(parts.caches)), 1);
  assert.equal(await countRefusalsAfter(freshSource(parts.api, parts.caches)), 0);
});

/** Reconciles a cluster whose hung member is to be evicted, while the Lease is being renewed. Returns the writes. */
async function evictHungMember(t: TestContext, readMs: number, writeMs: number): Promise<readonly string[]> {
  const time = mockTime(t);
  const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
  const parts = partsOf(
    [],
    () => undefined,
    () => ({ leader: 'db-1' }),
  );
  const metadata = { name: 'db-0', uid: 'u', resourceVersion: '1', labels: { 'quorate.dev/cluster': 'db' } };
  const pods = [{ metadata, status: { phase: 'Running' } }];
  const writes: string[] = [];
  const write = async (what: string, { notAfterMs = 0 }: RequestOptions) => {
    if (performance.now() >= notAfterMs) throw new KubeError('TooLate', 'not sent');
    writes.push(what);
    await pause(writeMs);
    return { metadata };
  };
  const hung = recordingMembers([], {
    status: () => pause(2000).then(() => Promise.reject(new Error('no response'))),
    isOpening: () => pause(2000).then(() => false),
  });
  const reconciler = new Reconciler({
    ...parts,
    clock: { nowMs: () => performance.now() },
    leadership: {
      isLeader: true,
      get validUntilMs() {
        return performance.now() + 8000;
      },
    },
    caches: { ...parts.caches, pods: { list: () => pods } },
    api: {
      get: (...call: Parameters<typeof parts.api.get>) => pause(readMs).then(() => parts.api.get(...call)),
      list: ({ kind }: { kind: string }) => pause(readMs).then(() => ({ items: kind === 'Pod' ? pods : [] })),
      patch: (...call: RequestOptions[]) => write('status', call.at(-1)!),
      evict: (...call: RequestOptions[]) => write('eviction', call.at(-1)!),
    },
    observer: { ...parts.observer, membersOf: async () => ({ status: hung.status, isOpening: hung.isOpening }) },
    decide: () => ({ ...decisionOf({}, { mayApply: false }), action: { kind: 'EvictPod', pod: metadata } }),
  } as unknown as ReconcilerParts);
  const reconciling = reconciler.reconcile('apps/db');
  await spinUntil(
    async () => (await Promise.race([reconciling, setImmediate(null)])) !== null,
    () => time.advance(100),
  );
  return writes;
}

test('a hung member and an API server that takes two seconds per request do not prevent writes', async (t) => {
  assert.deepEqual(await evictHungMember(t, 2000, 2000), ['status', 'eviction']);
});

test('slow reads before the members are queried do not age their reports', async (t) => {
  assert.deepEqual(await evictHungMember(t, 15_000, 2000), ['status', 'eviction']);
});

test('an eviction is dropped if earlier writes have delayed it for 30 seconds', async (t) => {
  assert.deepEqual(await evictHungMember(t, 0, 30_000), ['status']);
});
