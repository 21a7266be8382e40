/** Calls every method on a learner. With etcd's flags, it must reject all except those listed here. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { WITH_LEARNER } from '../http-api/testing/test-member.ts';
import { Code } from './grpc/status.ts';
import { allMethods } from './methods.ts';
import { enableAuth } from './testing/enable-auth.ts';
import type { GrpcClient, Message } from './testing/grpc-client.ts';
import { contextOf, startTestEtcd } from './testing/start-test-etcd.ts';

const key = Buffer.from('k');
const range_end = Buffer.from('l');
const readOnly = (serializable: boolean): Message => ({ success: [{ request_range: { key, serializable } }] });

/**
 * The methods that a learner serves: `service/method`, the base name of the message types, and a request that it can
 * serve locally. The optional second request cannot be served locally.
 */
const served: readonly (readonly [path: string, type: string, own: Message, more?: Message])[] = [
  ['etcdserverpb.KV/Range', 'etcdserverpb.Range', { key, serializable: true }, { key }],
  ['etcdserverpb.KV/RangeStream', 'etcdserverpb.Range', { key, range_end, serializable: true }, { key, range_end }],
  ['etcdserverpb.KV/Txn', 'etcdserverpb.Txn', readOnly(true), readOnly(false)],
  ['etcdserverpb.KV/Txn', 'etcdserverpb.Txn', readOnly(true), { success: [{ request_put: { key } }] }],
  ['etcdserverpb.Cluster/MemberList', 'etcdserverpb.MemberList', {}, { linearizable: true }],
  ['etcdserverpb.Maintenance/Status', 'etcdserverpb.Status', {}],
  ['etcdserverpb.Maintenance/Hash', 'etcdserverpb.Hash', {}],
  ['etcdserverpb.Maintenance/HashKV', 'etcdserverpb.HashKV', {}],
  ['etcdserverpb.Maintenance/Snapshot', 'etcdserverpb.Snapshot', {}],
  ['etcdserverpb.Maintenance/Defragment', 'etcdserverpb.Defragment', {}],
  ['grpc.health.v1.Health/Check', 'grpc.health.v1.HealthCheck', {}],
  ['grpc.health.v1.Health/Watch', 'grpc.health.v1.HealthCheck', {}],
  [
    'grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
    'grpc.reflection.v1.ServerReflection',
    { list_services: '' },
  ],
  [
    'grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo',
    'grpc.reflection.v1alpha.ServerReflection',
    { list_services: '' },
  ],
];

const reconfiguration = { strictReconfigCheck: true, maxLearners: 1, connectedMs: () => null };
const refused = [Code.FailedPrecondition, 'etcdserver: rpc not supported for learner'] as const;

function callerOf(client: GrpcClient) {
  return async (path: string, type: string, request: Message): Promise<readonly [number, string]> => {
    const replies = path.endsWith('/RangeStream') ? `${type}Stream` : type;
    const stream = client.open(`/${path}`, [`${type}Request`, `${replies}Response`]);
    stream.send(request);
    if (!path.endsWith('Health/Watch')) stream.end();
    try {
      // For a stream that stays open, the first response is enough.
      if ((await stream.nextOrEnd()) !== null) return [Code.Ok, ''];
      const { code, message } = await stream.ended;
      return [code, message];
    } finally {
      stream.http2.close();
    }
  };
}

test('a learner of quorate node serves writes, linearizable reads, leases and watches', async (t) => {
  const { client, member, faults } = await startTestEtcd(t);
  member.isLearner = true;
  const calls: typeof served = [
    ...served,
    ['etcdserverpb.KV/Put', 'etcdserverpb.Put', { key }],
    ['etcdserverpb.Lease/LeaseGrant', 'etcdserverpb.LeaseGrant', { ID: 7, TTL: 60 }],
    ['etcdserverpb.Lease/LeaseKeepAlive', 'etcdserverpb.LeaseKeepAlive', { ID: 7 }],
    ['etcdserverpb.Watch/Watch', 'etcdserverpb.Watch', { create_request: { key } }],
    ['v3lockpb.Lock/Lock', 'v3lockpb.Lock', { name: key, lease: 7 }],
  ];
  for (const [path, type, own, more = own] of calls)
    assert.deepEqual(await callerOf(client)(path, type, more), [Code.Ok, ''], path);
  assert.deepEqual(faults, []);
});

test('a learner of quorate etcd serves only local reads outside the Auth service', async (t) => {
  const { client, member, faults } = await startTestEtcd(t, { reconfiguration });
  member.isLearner = true;
  const codeOf = callerOf(client);
  for (const [path, type, own, more] of served) {
    assert.deepEqual(await codeOf(path, type, own), [Code.Ok, ''], path);
    if (more !== undefined) assert.deepEqual(await codeOf(path, type, more), refused, path);
  }
  const names = new Set(served.map(([path]) => path));
  const others = Object.keys(allMethods(contextOf(member))).filter(
    (path) => !names.has(path.slice(1)) && !path.includes('.Auth/'),
  );
  assert.ok(others.length > 20);
  // An empty message is valid for every type.
  for (const path of others) assert.deepEqual(await codeOf(path.slice(1), 'etcdserverpb.Status', {}), refused, path);
  assert.deepEqual(faults, []);
});

test('a removed member ends new streams with the error after which clients resume elsewhere', async (t) => {
  const { client, member } = await startTestEtcd(t, { reconfiguration });
  const position = member.position();
  const others = { ...WITH_LEARNER, members: WITH_LEARNER.members.slice(1), voters: [2] };
  t.mock.method(member, 'position', () => ({ ...position, isLearner: true, membership: others }));
  const codeOf = callerOf(client);
  const stopped = [Code.Unavailable, 'etcdserver: server stopped'];
  assert.deepEqual(
    await codeOf('etcdserverpb.Watch/Watch', 'etcdserverpb.Watch', { create_request: { key } }),
    stopped,
  );
  assert.deepEqual(
    await codeOf('etcdserverpb.Lease/LeaseKeepAlive', 'etcdserverpb.LeaseKeepAlive', { ID: 7 }),
    stopped,
  );
  // clientv3 repeats a write on another member only after this error.
  assert.deepEqual(await codeOf('etcdserverpb.KV/Put', 'etcdserverpb.Put', { key }), refused);
});

test('users log in and are managed through a learner of quorate etcd', async (t) => {
  const etcd = await enableAuth(t, undefined, {}, { reconfiguration });
  etcd.member.isLearner = true;
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'p' });
  const grant = { user: 'app', role: 'root' };
  const attempt = await etcd.as(
    await etcd.tokenOf('app', 'p'),
    'Auth/UserGrantRole',
    'AuthUserGrantRoleRequest',
    grant,
  );
  assert.equal(attempt.code, Code.PermissionDenied);
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', grant);
  const read = await etcd.as(await etcd.tokenOf('app', 'p'), 'KV/Range', 'RangeRequest', { key, serializable: true });
  assert.equal(read.code, Code.Ok);
});
