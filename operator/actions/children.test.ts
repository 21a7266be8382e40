import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, labels } from '../api/names.ts';
import { jobKind, serviceKind, statefulSetKind } from '../kube/kinds.ts';
import type { KubeObject, Stored } from '../kube/types.ts';
import type { ChildObject } from '../resources/types.ts';
import { type ChildWrite, childWrites, hadNoEffect, mutatedFields, writeChild } from './children.ts';
import { leaseDeadlineOf } from './lease-deadline.ts';
import { NameTaken } from './ownership-proof.ts';
import { MemoryApi } from './testing/memory-api.ts';

const owner = { apiVersion: 'quorate.dev/v1', kind: 'RaftCluster', name: 'db', uid: 'u1', controller: true };
const metadata = { name: 'db', namespace: 'ns', labels: { [labels.cluster]: 'db' }, ownerReferences: [owner] };
const service: ChildObject = { kind: serviceKind, object: { metadata, spec: { type: 'ClusterIP' } } as KubeObject };
const set = (replicas: number): ChildObject => ({
  kind: statefulSetKind,
  object: { metadata, spec: { replicas, template: { spec: { containers: [{ name: 'member' }] } } } } as KubeObject,
});
const deadline = leaseDeadlineOf({ isLeader: true, validUntilMs: 1000 }, { nowMs: () => 0 });

/** The object as the API server stores it after the write. */
function written(write: ChildWrite, change: object = {}): Stored<KubeObject> {
  const { apiVersion, kind } = write.kind;
  const stored = { ...write.object, apiVersion, kind, ...change };
  return { ...stored, metadata: { ...write.object.metadata, uid: 'x', resourceVersion: '1' } } as Stored<KubeObject>;
}

test('missing objects are created, and existing ones need no write', () => {
  const [write] = childWrites([service], [], () => null);
  assert.equal(write?.verb, 'Create');
  const live = written(write!, { spec: { type: 'ClusterIP', clusterIP: '10.0.0.1' } });
  assert.deepEqual(
    childWrites([service], [{ kind: serviceKind, object: live }], () => live),
    [],
  );
});

test('external changes are reverted, and changes to the desired state are applied', () => {
  const [write] = childWrites([service], [], () => null);
  const tampered = written(write!, { spec: { type: 'NodePort' } });
  assert.deepEqual(
    childWrites([service], [], () => tampered).map(({ verb, fields }) => [verb, ...fields]),
    [['PutBack', 'spec.type']],
  );
  const other = { kind: serviceKind, object: { metadata, spec: {} } as KubeObject };
  assert.deepEqual(
    childWrites([other], [], () => written(write!)).map(({ verb, fields }) => [verb, ...fields]),
    [['Change']],
  );
});

test('obsolete objects are deleted by UID and resourceVersion, unless already terminating', async () => {
  const [write] = childWrites([service], [], () => null);
  const live = written(write!);
  const deletions = childWrites([], [{ kind: serviceKind, object: live }], () => null);
  assert.deepEqual(
    deletions.map(({ verb }) => verb),
    ['Delete'],
  );
  const api = new MemoryApi();
  api.put('Service', live);
  await writeChild(deletions[0]!, api, deadline);
  assert.deepEqual(api.writes[0]?.options, { uid: 'x', resourceVersion: '1', notAfterMs: 1000 });
  const going = { ...live, metadata: { ...live.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } };
  assert.deepEqual(
    childWrites([], [{ kind: serviceKind, object: going }], () => null),
    [],
  );
});

test('a StatefulSet is not applied if only its size differs', () => {
  const [write] = childWrites([set(3)], [], () => null);
  const live = written(write!);
  assert.deepEqual(
    childWrites([set(5)], [], () => live),
    [],
  );
});

test('a StatefulSet is applied at the version that was read, and created only if it is missing', async () => {
  const api = new MemoryApi();
  const [creation] = childWrites([set(1)], [], () => null);
  assert.equal((await writeChild(creation!, api, deadline))?.isNew, true);
  assert.deepEqual(api.writes[0]?.options, { notAfterMs: 1000 });
  api.put('StatefulSet', { ...written(creation!), metadata: { ...metadata, uid: 'x', resourceVersion: '2' } });
  await assert.rejects(writeChild(creation!, api, deadline), { code: 'AlreadyExists' });
  const stale = { ...written(creation!), spec: {} };
  const [apply] = childWrites([set(1)], [], () => stale);
  assert.equal(apply?.verb, 'PutBack');
  await assert.rejects(writeChild(apply!, api, deadline), { code: 'Conflict' });
});

test('an object of the same name with another owner is not modified', async () => {
  const api = new MemoryApi();
  api.put('Service', { metadata: { name: 'db', uid: 'x', resourceVersion: '1' } });
  const [creation] = childWrites([service], [], () => null);
  await assert.rejects(writeChild(creation!, api, deadline), NameTaken);
  const [fromStaleCache] = childWrites([service], [], () => written(creation!, { spec: {} }));
  await assert.rejects(writeChild(fromStaleCache!, api, deadline), NameTaken);
  const former = { ...metadata, ownerReferences: [{ ...owner, uid: 'former' }], uid: 'x', resourceVersion: '1' };
  api.put('Service', { metadata: former });
  await assert.rejects(writeChild(creation!, api, deadline), {
    name: 'NameTaken',
    message: 'NameTaken: Service db still belongs to a deleted RaftCluster',
  });
  assert.deepEqual(api.writes, []);
});

test('a removed cluster label is restored', async () => {
  const api = new MemoryApi();
  const [write] = childWrites([service], [], () => null);
  const live = written(write!);
  api.put('Service', { ...live, metadata: { ...live.metadata, labels: {} } });
  await writeChild(write!, api, deadline);
  assert.equal(api.writes[0]?.verb, 'apply');
});

test('fields set when a StatefulSet is created can be removed by a later apply', async () => {
  const api = new MemoryApi();
  const [write] = childWrites([set(1)], [], () => null);
  const created = { manager: 'quorate', operation: 'Update', fieldsV1: { 'f:spec': { 'f:template': {} } } };
  const applied = { ...created, operation: 'Apply', fieldsV1: { 'f:spec': { 'f:template': { 'f:spec': {} } } } };
  const others = [
    { ...created, fieldsV1: { 'f:spec': { 'f:replicas': {} } } },
    { ...created, fieldsV1: { 'f:metadata': {} } },
    { ...created, fieldsV1: undefined },
    { ...created, subresource: 'scale' },
    { ...created, manager: 'kubectl' },
    { ...applied, manager: 'argocd' },
  ];
  const live = written(write!);
  const managed = { ...live, spec: {}, metadata: { ...live.metadata, managedFields: [...others, applied, created] } };
  api.put('StatefulSet', managed);
  const [apply] = childWrites([set(1)], [], () => managed as unknown as Stored<KubeObject>);
  await writeChild(apply!, api, deadline);
  const options = { uid: 'x', resourceVersion: '1', notAfterMs: 1000 };
  const managedFields = [...others, { ...created, operation: 'Apply' }];
  assert.deepEqual(api.writes, [
    { verb: 'patch', object: 'StatefulSet/db', options, body: { metadata: { managedFields } } },
    { verb: 'apply', object: 'StatefulSet/db', options, body: apply!.object },
  ]);
});

test('a Job is created instead of applied, because the operator may not patch Jobs', async () => {
  const api = new MemoryApi();
  const [write] = childWrites([{ kind: jobKind, object: { metadata } }], [], () => null);
  assert.equal((await writeChild(write!, api, deadline))?.isNew, true);
  assert.equal(api.writes[0]?.verb, 'create');
});

test('a selector key or an owner that survives the apply is removed by a patch of that version', async (t) => {
  const spec = { selector: { cluster: 'db' } };
  const { ownerReferences: _, ...detached } = metadata;
  for (const [wanted, kept, patch] of [
    [metadata, { selector: { cluster: 'db', app: 'x' } }, { spec: { selector: { cluster: 'db', app: null } } }],
    [
      { ...detached, annotations: { [annotations.ownerUid]: 'u1' } },
      spec,
      { spec, metadata: { ownerReferences: null } },
    ],
  ] as const) {
    const child = { kind: serviceKind, object: { metadata: wanted, spec } };
    const stored = written(childWrites([child], [], () => null)[0]!, { spec: kept });
    const live = { ...stored, metadata: { ...stored.metadata, ownerReferences: [owner] } };
    const api = new MemoryApi();
    api.put('Service', live);
    t.mock.method(api, 'apply', async () => live);
    await writeChild(childWrites([child], [], () => live)[0]!, api, deadline);
    const options = { uid: 'x', resourceVersion: '1', notAfterMs: 1000 };
    assert.deepEqual(api.writes, [{ verb: 'patch', object: 'Service/db', options, body: patch }]);
  }
});

test("a webhook's change is found, and a revert that the webhook undoes has no effect", () => {
  const [creation] = childWrites([service], [], () => null);
  const mutated = written(creation!, { spec: { type: 'NodePort' } });
  assert.deepEqual(mutatedFields({ write: creation!, stored: mutated }), ['spec.type']);
  const [revert] = childWrites([service], [], () => mutated);
  assert.equal(hadNoEffect({ write: revert!, stored: mutated }), true);
  assert.equal(hadNoEffect({ write: revert!, stored: written(creation!) }), false);
  assert.equal(hadNoEffect({ write: creation!, stored: mutated }), false);
});
