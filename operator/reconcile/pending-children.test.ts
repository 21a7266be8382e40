import assert from 'node:assert/strict';
import { test } from 'node:test';
import { objectOf } from '../actions/resource-writes.ts';
import { annotations, ownLabels } from '../api/names.ts';
import { finalizer, orphanFinalizer, type RaftClusterSpecInput } from '../api/types.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import { trimPod } from '../cache/trim-objects.ts';
import { type Job, podDisruptionBudgetKind, serviceKind } from '../kube/kinds.ts';
import { isSourceMarked } from '../observe/jobs/source-mark.ts';
import { clusterOf, decisionOf, observedOf } from '../observe/testing/healthy.ts';
import { templateTestJob } from '../procedures/rollout/objects/template-test-job.ts';
import { childMeta } from '../resources/child-meta.ts';
import { pendingChildren, pendingProtection } from './pending-children.ts';

function protectionWrites(spec: RaftClusterSpecInput, services: string[], finalizers = [finalizer]): string[] {
  const given = clusterOf(spec);
  const cluster = { ...given, metadata: { ...given.metadata, finalizers } };
  const child = (name: string) => ({
    metadata: { ...childMeta(cluster, name), name, uid: name, resourceVersion: '1' },
  });
  const caches = {
    secrets: { list: () => [child('db-admin-token'), { metadata: { name: 'of-a-user' } }] },
    services: {
      kind: serviceKind,
      list: () => services.map(child),
      get: (_: string, name: string) => (services.includes(name) ? child(name) : null),
    },
    monitoring: [],
  } as unknown as OperatorCaches;
  return pendingProtection(observedOf({ cluster }), [child('db') as never], caches).map((write) =>
    [write.verb, objectOf(write).kind, objectOf(write).name].join(' '),
  );
}

const pausedAndProtected = { paused: true, deletionProtection: true };

test('deletion protection detaches the objects of a paused cluster, except the deletion marker', () => {
  const detached = ['Detach Secret db-admin-token', 'Detach StatefulSet db', 'Detach Service db'];
  assert.deepEqual(protectionWrites(pausedAndProtected, ['db']), [...detached, 'Create Service db-deletion-marker']);
  assert.deepEqual(protectionWrites(pausedAndProtected, ['db', 'db-deletion-marker']), detached);
});

test('nothing is written during a pause without protection, or while Kubernetes orphans the objects', () => {
  assert.deepEqual(protectionWrites({ paused: true }, ['db']), []);
  assert.deepEqual(protectionWrites(pausedAndProtected, ['db'], [finalizer, orphanFinalizer]), []);
});

test('an orphaned test Job is deleted only by a RaftCluster of the same name', () => {
  const cluster = clusterOf({});
  const { desired } = decisionOf();
  const orphans = ['db', 'other'].map((name) => ({
    ...templateTestJob({ ...cluster, metadata: { ...cluster.metadata, name } }, desired, 'old'),
    metadata: { name: `${name}-test` },
  }));
  const caches = {
    backups: { jobs: { list: () => orphans } },
    pods: { get: () => null },
    monitoring: [],
  } as unknown as OperatorCaches;
  const deleted = pendingChildren(observedOf({ cluster }), desired, [], caches, 'quorate-system')
    .filter(({ verb }) => verb === 'Delete')
    .map(({ object }) => object.metadata.name);
  assert.deepEqual(deleted, ['db-test']);
});

test("an orphaned PodDisruptionBudget is deleted if the cluster needs none, but a user's stays", () => {
  const orphan = { name: 'db', labels: ownLabels('db'), annotations: { [annotations.appliedHash]: 'old' } };
  const budgetWrites = (metadata: object, minAvailable: number | null = null) => {
    const budgets = { kind: podDisruptionBudgetKind, list: () => [{ metadata: { ...orphan, ...metadata } }] };
    const caches = { budgets, pods: { get: () => null }, monitoring: [] };
    const desired = { ...decisionOf().desired, minAvailable };
    return pendingChildren(observedOf(), desired, [], caches as never, 'quorate-system')
      .filter(({ kind }) => kind === podDisruptionBudgetKind)
      .map(({ verb }) => verb);
  };
  assert.deepEqual(budgetWrites({}), ['Delete']);
  assert.deepEqual(budgetWrites({}, 2), ['Change']);
  assert.deepEqual(budgetWrites({ annotations: {} }), []);
  assert.deepEqual(budgetWrites({ name: 'copy' }), []);
  assert.deepEqual(budgetWrites({ ownerReferences: [{ uid: 'other', controller: true }] }), []);
});

test('a Job that cannot switch over exists while the former source awaits its mark', () => {
  const given = clusterOf({
    bootstrap: { follow: { endpoints: ['http://old:2379'], mode: 'Switch', secretName: 's' } },
  });
  const jobWrites = (marking: { markSourceBy?: string }, jobs: readonly object[]) => {
    const follow = { clusterID: 'ff', state: 'TakenOver', ...marking } as const;
    const cluster = { ...given, status: { ...given.status, follow } };
    const caches = { backups: { jobs: { list: () => jobs } }, pods: { get: () => null }, monitoring: [] };
    return pendingChildren(observedOf({ cluster }), decisionOf().desired, [], caches as never, 'quorate-system').filter(
      ({ kind }) => kind.kind === 'Job',
    );
  };
  const pending = { markSourceBy: '2027-01-01T00:00:00.000Z' };
  const job = jobWrites(pending, [])[0]!.object as Job;
  assert.deepEqual(job.spec?.template.spec?.containers[0]?.args, [
    ...['follow', 'http://old:2379', '--source-credentials=/etc/quorate/source'],
    '--finish-switchover',
  ]);
  assert.deepEqual(jobWrites(pending, [job]), []);
  assert.equal(jobWrites({}, [job])[0]?.verb, 'Delete');

  const isMarkedWith = (status: object) =>
    isSourceMarked(given, { get: (_, name) => (name === job.metadata?.name ? ({ ...job, status } as never) : null) });
  assert.deepEqual([isMarkedWith({ failed: 3 }), isMarkedWith({ succeeded: 1 })], [false, true]);
});

test("the leader's EndpointSlice has the address family of its Service", () => {
  const status = { podIP: '10.0.0.1', podIPs: [{ ip: '10.0.0.1' }, { ip: 'fd00::1' }] };
  const pod = trimPod({ metadata: { name: 'db-0' }, status } as never);
  for (const [service, addressType, address] of [
    [{ spec: { ipFamilies: ['IPv6'] } }, 'IPv6', 'fd00::1'],
    [{ spec: { ipFamilies: ['IPv4'] } }, 'IPv4', '10.0.0.1'],
    [null, 'IPv4', '10.0.0.1'],
  ] as const) {
    const caches = {
      pods: { get: () => pod },
      services: { list: () => [], get: (_: string, name: string) => (name === 'db-leader' ? service : null) },
      monitoring: [],
    } as unknown as OperatorCaches;
    const writes = pendingChildren(observedOf(), decisionOf().desired, [], caches, 'quorate-system');
    const slice = writes.find(({ object }) => object.kind === 'EndpointSlice')?.object;
    assert.partialDeepStrictEqual(slice, { addressType, endpoints: [{ addresses: [address] }] });
  }
});
