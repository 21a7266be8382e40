import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, argoCdProtection, labels } from '../api/names.ts';
import { KubeError } from '../kube/errors.ts';
import { serviceKind } from '../kube/kinds.ts';
import type { KubeObject, Stored } from '../kube/types.ts';
import { clusterOf, instanceOf, observedOf, podOf } from '../observe/testing/healthy.ts';
import { childMeta } from '../resources/child-meta.ts';
import { childWrites } from './children.ts';
import { leaseDeadlineOf } from './lease-deadline.ts';
import { NameTaken } from './ownership-proof.ts';
import {
  applyResourceWrite,
  contentOf,
  objectOf,
  type ResourceWrite,
  refusalOf,
  roleLabels,
} from './resource-writes.ts';
import { MemoryApi } from './testing/memory-api.ts';

const cluster = clusterOf();
const deadline = leaseDeadlineOf({ isLeader: true, validUntilMs: 1000 }, { nowMs: () => 0 });
const around = { nowMs: 0, clusterDomain: 'cluster.local' };
const version = { uid: 'u', resourceVersion: '1' };
const object = { metadata: { ...childMeta(cluster, 'db'), ...version } } as Stored<KubeObject>;
const pod = { name: 'db-0', ...version };
const patch = { labels: { team: 'a' }, annotations: {} };

function creation(name: string, type = 'ClusterIP') {
  const service = { metadata: childMeta(cluster, name), spec: { type } };
  return childWrites([{ kind: serviceKind, object: service }], [], () => null)[0]!;
}

/** Each kind of write, its target, and its request. A missing kind does not compile. */
const cases: { readonly [Verb in ResourceWrite['verb']]: readonly [ResourceWrite, string, object, body?: object] } = {
  Issue: [{ verb: 'Issue', group: 'token', names: ['db-admin-token'] }, 'create Secret/db-admin-token', {}],
  Create: [creation('db-read'), 'apply Service/db-read', { mustBeAbsent: true }],
  Change: [{ ...creation('db'), verb: 'Change', live: object }, 'apply Service/db', { uid: 'u' }],
  PutBack: [{ ...creation('db'), verb: 'PutBack', live: object }, 'apply Service/db', { uid: 'u' }],
  Delete: [{ verb: 'Delete', kind: serviceKind, object, live: object, fields: [] }, 'delete Service/db', version],
  Label: [
    { verb: 'Label', pod, role: 'voter' },
    'patch Pod/db-0',
    version,
    { metadata: { labels: { [labels.role]: 'voter' } } },
  ],
  Annotate: [{ verb: 'Annotate', kind: serviceKind, object, patch }, 'patch Service/db', version, { metadata: patch }],
  Detach: [
    { verb: 'Detach', kind: serviceKind, object },
    'patch Service/db',
    version,
    {
      metadata: {
        ownerReferences: null,
        annotations: { ...argoCdProtection, [annotations.ownerUid]: cluster.metadata.uid },
      },
    },
  ],
};

function setUp() {
  const api = new MemoryApi();
  api.put('Service', object);
  api.put('Pod', { metadata: pod });
  return { api, run: (write: ResourceWrite) => applyResourceWrite(write, cluster, { api, deadline, around }) };
}

for (const [write, request, preconditions, body] of Object.values(cases)) {
  test(`${write.verb} sends one request with its preconditions`, async () => {
    const { api, run } = setUp();
    assert.deepEqual((await run(write)).completed, write);
    assert.deepEqual(
      api.writes.map(({ verb, object, options }) => [`${verb} ${object}`, options]),
      [[request, { ...preconditions, notAfterMs: 1000 }]],
    );
    if (body !== undefined) assert.deepEqual(api.writes[0]?.body, body);
    const { kind, name } = objectOf(write);
    assert.equal(`${kind}/${name}`, api.writes[0]?.object);
  });
}

test('an object that only the cache lacks is reported as reused', async () => {
  const { run } = setUp();
  for (const [[write], kind, name] of [
    [cases.Create, 'Service', 'db-read'],
    [cases.Issue, 'Secret', 'db-admin-token'],
  ] as const) {
    await run(write);
    assert.deepEqual((await run(write)).completed, { verb: 'Reuse', kind, names: [name] });
  }
});

test('a write with other content is not held back by an earlier refusal', () => {
  const pairs: readonly [ResourceWrite, ResourceWrite][] = [
    [cases.Issue[0], { verb: 'Issue', group: 'token', names: ['other'] }],
    [cases.Label[0], { verb: 'Label', pod, role: null }],
    [cases.Label[0], { verb: 'Label', pod: { ...pod, uid: 'recreated' }, role: 'voter' }],
    [cases.Annotate[0], { verb: 'Annotate', kind: serviceKind, object, patch: { ...patch, labels: {} } }],
    [creation('db'), creation('db', 'NodePort')],
  ];
  for (const [refused, next] of pairs) assert.notEqual(contentOf(refused), contentOf(next), refused.verb);
});

test('only a failure that concerns one object lets the other writes continue', () => {
  const isRefusal = (error: Error): boolean => refusalOf(cases.Create[0], error) !== null;
  for (const code of [
    'Forbidden',
    'Unauthorized',
    'Invalid',
    'BadRequest',
    'KindNotServed',
    'ServerError',
    'Timeout',
  ] as const)
    assert.ok(isRefusal(new KubeError(code, 'no')), code);
  for (const code of ['Conflict', 'AlreadyExists', 'NotFound', 'TooLate', 'Unreachable', 'TooManyRequests'] as const)
    assert.ok(!isRefusal(new KubeError(code, 'no')), code);
  assert.ok(isRefusal(new NameTaken('Service', {}, object.metadata)));
  assert.ok(!isRefusal(new TypeError('a bug')));
});

test('the advice on a server error names its likely cause', () => {
  for (const [message, cause] of [
    ['failed calling webhook "limits": connection refused', /webhook/],
    ['etcdserver: request timed out', /API server/],
    ['This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.', /Budget/],
  ] as const)
    assert.match(refusalOf(cases.Create[0], new KubeError('ServerError', message))!.advice, cause);
});

test('a pod gets a role label only if its role is known, differs, and the pod is not terminating', () => {
  const pods = [
    podOf(0, { roleLabel: 'voter' }),
    podOf(1, { roleLabel: 'learner' }),
    podOf(2, { roleLabel: 'voter' }),
    podOf(3, { roleLabel: 'voter' }),
    podOf(4, { roleLabel: null, deletionDueMs: 1 }),
    null,
  ];
  const observed = observedOf({ instances: pods.map((pod, ordinal) => instanceOf(ordinal, { pod })) });
  const roles = { 'db-0': 'voter', 'db-1': 'voter', 'db-2': null, 'db-4': 'voter', 'db-5': 'voter' } as const;
  assert.deepEqual(roleLabels(observed, { roleLabels: roles }), [
    { verb: 'Label', pod: pods[1], role: 'voter' },
    { verb: 'Label', pod: pods[2], role: null },
  ]);
});
