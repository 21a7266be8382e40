/** Tests that work which Kubernetes refuses does not stop unrelated work, and that the conditions name it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConditionType, RaftClusterSpecInput } from '../api/types.ts';
import {
  configurationOf,
  instanceOf,
  ledInstances,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../observe/testing/healthy.ts';
import { warnRefused } from '../observe/testing/warnings.ts';
import type { BlockedAction, Observed, ObservedInstance } from '../observe/types.ts';
import type { Action } from '../plan/actions.ts';
import { statusOf } from '../status/status-of.ts';
import { viewOf } from '../view/cluster-view.ts';
import { actionKey } from './blocked-actions.ts';
import { decide } from './decide.ts';

const GIB = 2 ** 30;
const problem = 'exceeded quota: team, requested: requests.storage=2Gi';
const podRefusal = 'pods "db-2" is forbidden: maximum memory usage per Container is 512Mi, but limit is 1Gi';

/** Three members that have been ready for a minute and support authentication, which is off. */
function running(spec: RaftClusterSpecInput, ...changes: readonly [number, Partial<ObservedInstance>][]): Observed {
  const instances = ledInstances(...changes).map(({ report, ...instance }): ObservedInstance => {
    if (report?.kind !== 'Responded') return { ...instance, report };
    return { ...instance, report: { ...report, status: { ...report.status, auth_enabled: false } } };
  });
  return settledOf(spec, {}, { instances, nowMs: startMs + 60_000 });
}

/** Refuses every action that matches, until the rules decide on another one or on none. */
function refusing(
  observed: Observed,
  matches: (action: Action) => boolean,
  change: Partial<BlockedAction> = {},
): Observed {
  const { action, plan } = decide(viewOf(observed));
  if (action === null || !matches(action)) return observed;
  const key = actionKey(action);
  if (observed.blocked.some((one) => one.key === key)) return observed;
  const task = `change ${plan.subject}`;
  const one = { key, kind: action.kind, task, cause: 'Refused', problem, advice: null, attempts: 1 } as const;
  return refusing({ ...observed, blocked: [...observed.blocked, { ...one, ...change }] }, matches, change);
}

const isGrowth = ({ kind }: Action): boolean => kind === 'GrowVolume';
const nextKind = (observed: Observed) => decide(viewOf(observed)).action?.kind;

function statusFor(observed: Observed) {
  const view = viewOf(observed);
  return statusOf(view, decide(view), view.status);
}

function conditionFor(observed: Observed, type: ConditionType) {
  return statusFor(observed).conditions!.find((condition) => condition.type === type)!;
}

test('a refused expansion stops neither authentication nor a rollout', () => {
  const storage = { size: '3Gi' };
  assert.equal(nextKind(refusing(running({ storage, authentication: 'Enabled' }), isGrowth)), 'SetAuthentication');
  const outdated = running({ storage }, [2, { pod: podOf(2, { templateHash: 'before' }) }]);
  assert.equal(nextKind(refusing(outdated, isGrowth)), 'EvictPod');
});

test('a refused expansion of one volume does not stop the next volume', () => {
  const isFirst = (action: Action): boolean => action.kind === 'GrowVolume' && action.volume.name === 'data-db-0';
  assert.equal(decide(viewOf(refusing(running({ storage: { size: '3Gi' } }), isFirst))).plan.subject, 'data-db-1');
});

test('the conditions quote the API server on a refused expansion', () => {
  const observed = refusing(running({ storage: { size: '3Gi' } }), isGrowth);
  assert.equal(decide(viewOf(observed)).skipped.length, 3);
  const reasons = { Degraded: 'WriteRefused', StorageReady: 'GrowthRefused', Stalled: 'GrowthRefused' } as const;
  for (const [type, reason] of Object.entries(reasons)) {
    const condition = conditionFor(observed, type as ConditionType);
    assert.equal(condition.reason, reason);
    assert.ok(condition.message.includes(problem), condition.message);
  }
});

test('an error degrades the cluster only when it persists, and a deferral never does', () => {
  const degradedBy = (change: Partial<BlockedAction>) =>
    conditionFor(
      refusing(running({ authentication: 'Enabled' }), () => true, change),
      'Degraded',
    ).reason;
  assert.equal(degradedBy({ cause: 'Failed', attempts: 2 }), 'AsExpected');
  assert.equal(degradedBy({ cause: 'Failed', attempts: 3 }), 'ActionFailed');
  assert.equal(degradedBy({ cause: 'Deferred', attempts: 9 }), 'AsExpected');
});

test('a partial expansion can be reverted through storage.size or storage.growTo', () => {
  const grown: [number, Partial<ObservedInstance>] = [
    0,
    { volume: volumeOf(0, { requestedBytes: 3 * GIB, capacityBytes: 3 * GIB }) },
  ];
  assert.equal(statusFor(running({ storage: { size: '3Gi' } }, grown)).requestedSize, '1Gi');
  const reverted = refusing(running({ storage: { size: '1Gi' } }, grown), isGrowth);
  assert.deepEqual([reverted.blocked, conditionFor(reverted, 'Ready').status], [[], 'True']);

  const automatic = running({ storage: { size: '1Gi', growTo: '1Gi' } }, grown);
  const status = { ...automatic.cluster.status, volumeGrowth: { size: '3Gi', at: '2026-01-02T03:00:00Z' } };
  const { action } = decide(viewOf({ ...automatic, cluster: { ...automatic.cluster, status } }));
  assert.equal(action?.kind === 'Record' && action.status.volumeGrowth?.size, '1Gi');
});

test('a new member that is refused the full size gets as much as the others have', () => {
  const { cluster_id: _, member_id: __, ...empty } = reportedStatusOf(2, { state: 'Parked', reason: 'NoData' });
  const larger = (ordinal: number) => ({
    volume: volumeOf(ordinal, { requestedBytes: 2 * GIB, capacityBytes: 2 * GIB }),
  });
  const joining: Partial<ObservedInstance> = {
    volume: volumeOf(2, { clusterId: null, memberId: null }),
    report: { kind: 'Responded', status: empty },
  };
  const observed = running({ storage: { size: '8Gi' } }, [0, larger(0)], [1, larger(1)], [2, joining]);
  const isFullSize = (action: Action): boolean => action.kind === 'GrowVolume' && action.size === '8Gi';
  const { action } = decide(viewOf(refusing({ ...observed, configuration: configurationOf(2) }, isFullSize)));
  assert.deepEqual(action?.kind === 'GrowVolume' && [action.volume.name, action.size], ['data-db-2', '2Gi']);
});

test('no other rule runs while the members cannot be stopped for hibernation', () => {
  const observed = running({ replicas: 0 });
  const status = { ...observed.cluster.status, hibernation: { replicas: 3, readReplicas: 0 } };
  const stopping = refusing({ ...observed, cluster: { ...observed.cluster, status } }, () => true);
  assert.deepEqual([nextKind(stopping), stopping.blocked.length], ['ScaleSet', 1]);
  assert.equal(conditionFor(stopping, 'Degraded').reason, 'WriteRefused');
});

test('a volume is not deleted based on an annotation that could not be updated', () => {
  const {
    cluster_id: _,
    member_id: __,
    ...other
  } = reportedStatusOf(2, { incarnation: 'new', state: 'Parked', reason: 'NoData' });
  const observed = running({}, [2, { report: { kind: 'Responded', status: other } }]);
  const replacing = { name: 'db-2', memberID: '3', incarnation: 'i2', since: '2026-01-02T03:00:00Z' };
  const cluster = { ...observed.cluster, status: { ...observed.cluster.status, replacing } };
  const unmarked = refusing(
    { ...observed, cluster, configuration: configurationOf(2) },
    ({ kind }) => kind === 'MarkVolume',
  );
  assert.deepEqual([unmarked.blocked.length, nextKind(unmarked)], [1, 'Record']);
});

test('a pod that a LimitRange refuses is named in Degraded, and does not delay authentication', () => {
  const observed = running({ authentication: 'Enabled' }, [
    2,
    { pod: null, report: null, warning: warnRefused(podRefusal) },
  ]);
  const { reason, message } = conditionFor(observed, 'Degraded');
  assert.equal(reason, 'PodRefused');
  assert.ok(message.includes(podRefusal), message);
  assert.equal(nextKind(observed), 'SetAuthentication');
});

test('a missing StatefulSet of read replicas does not stop authentication', () => {
  const observed = running({ readReplicas: 1, authentication: 'Enabled' });
  const status = { ...observed.cluster.status, target: { replicas: 3, readReplicas: 1, generation: 1 } };
  assert.equal(nextKind({ ...observed, cluster: { ...observed.cluster, status } }), 'SetAuthentication');
});

test("a rollout continues while a new member's claim is refused, but not while its pod is", () => {
  const kindWith = (volume: ObservedInstance['volume']) => {
    const observed = running({ replicas: 4 }, [2, { pod: podOf(2, { templateHash: 'before' }) }]);
    const status = { ...observed.cluster.status, target: { replicas: 4, readReplicas: 0, generation: 1 } };
    return nextKind({
      ...observed,
      cluster: { ...observed.cluster, status },
      configuration: configurationOf(3),
      sets: { Voters: { ...votersSet, replicas: 4 }, Readers: null },
      instances: [
        ...observed.instances,
        instanceOf(3, { pod: null, volume, report: null, warning: warnRefused('exceeded quota') }),
      ],
    });
  };
  assert.equal(kindWith(null), 'EvictPod');
  assert.equal(kindWith(volumeOf(3, { incarnation: null, clusterId: null, memberId: null })), undefined);
});

test('an action keeps its key when its object is updated, so that its backoff continues', () => {
  const keyOf = (replicas: number, resourceVersion: string): string =>
    actionKey({ kind: 'ScaleSet', set: 'Voters', replicas, start: 0, resourceVersion });
  assert.equal(keyOf(3, '1'), keyOf(3, '2'));
  assert.notEqual(keyOf(3, '1'), keyOf(4, '1'));
});

test('the mark of a copied volume keeps its key as time advances, but not for other data', () => {
  const keyOf = (minRevision: number, incarnation = 'i0') =>
    actionKey({
      kind: 'MarkVolume',
      volume: { name: 'data-db-0', uid: 'u', resourceVersion: '1' },
      incarnation,
      clusterId: null,
      memberId: null,
      restoredFrom: null,
      minRevision,
    });
  assert.equal(keyOf(1), keyOf(2));
  assert.notEqual(keyOf(1), keyOf(1, 'other'));
});
