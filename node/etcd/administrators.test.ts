/** The admin token protects the same operations over gRPC as on `/v1`. See methods.ts. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { SimpleTokens } from '../server/auth/user-tokens.ts';
import { changeAuth, ENABLE, rootUser } from '../server/testing/test-users.ts';
import { issue, makeCa, makeTlsPaths } from '../transport/testing/certificates.ts';
import { ReloadingTls } from '../transport/tls/tls.ts';
import { Code } from './grpc/status.ts';
import { bearer, enableAuth } from './testing/enable-auth.ts';
import { GrpcClient } from './testing/grpc-client.ts';
import { startTestEtcd } from './testing/start-test-etcd.ts';

const calls: readonly (readonly [path: string, messages: readonly [string, string], request: object])[] = [
  ['KV/Compact', ['CompactionRequest', 'CompactionResponse'], { revision: 1 }],
  ['Cluster/MemberRemove', ['MemberRemoveRequest', 'MemberRemoveResponse'], { ID: 99 }],
  ['Maintenance/MoveLeader', ['MoveLeaderRequest', 'MoveLeaderResponse'], { targetID: 99 }],
  ['Maintenance/Snapshot', ['SnapshotRequest', 'SnapshotResponse'], {}],
  ['Auth/UserAdd', ['AuthUserAddRequest', 'AuthUserAddResponse'], { name: 'root', password: 'x' }],
  ['Auth/AuthEnable', ['AuthEnableRequest', 'AuthEnableResponse'], {}],
];

test('only administrative methods require the admin token', async (t) => {
  const directory = createTestDirectory(t);
  const tokenFile = join(directory, 'token');
  writeFileSync(tokenFile, 'secret\n');
  const { client, call } = await startTestEtcd(t, {}, { adminAuth: { tokenFile, certificateNames: null } });
  for (const [path, [request, response], fields] of calls) {
    const types = [`etcdserverpb.${request}`, `etcdserverpb.${response}`] as const;
    const askWith = (headers: Record<string, string>) =>
      client.outcome(`/etcdserverpb.${path}`, types, fields, headers);
    for (const headers of [{}, { authorization: 'Bearer guess' }]) {
      const { code, message } = await askWith(headers);
      assert.equal(code, Code.Unauthenticated, path);
      // Clients retry after these two errors, some of them forever.
      assert.ok(message !== 'etcdserver: invalid auth token' && message !== 'etcdserver: user name is empty', message);
    }
    assert.notEqual((await askWith({ authorization: 'Bearer secret' })).code, Code.Unauthenticated, path);
  }
  await call('KV/Put', 'PutRequest', { key: Buffer.from('a'), value: Buffer.from('b') });
  await call('Cluster/MemberList', 'MemberListRequest', {});
});

test('with authentication enabled, both root and the admin token can administer over HTTP and gRPC', async (t) => {
  const directory = createTestDirectory(t);
  const tokenFile = join(directory, 'token');
  writeFileSync(tokenFile, 'secret\n');
  const etcd = await enableAuth(t, new SimpleTokens(), { adminAuth: { tokenFile, certificateNames: null } });
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'p' });
  const root = await etcd.tokenOf('root', 'secret');
  const app = await etcd.tokenOf('app', 'p');
  for (const path of ['/v1/cluster', '/v1/hash?revision=1']) {
    const status = async (headers: Record<string, string>) => (await etcd.request(path, { headers })).status;
    const statuses = [{}, bearer('guess'), bearer(app), bearer(root), bearer('secret')].map(status);
    assert.deepEqual(await Promise.all(statuses), [401, 401, 403, 200, 200], path);
  }
});

test('the admin token can manage users without the root password, but cannot access keys', async (t) => {
  const directory = createTestDirectory(t);
  const tokenFile = join(directory, 'token');
  writeFileSync(tokenFile, 'secret\n');
  const etcd = await enableAuth(t, new SimpleTokens(), { adminAuth: { tokenFile, certificateNames: null } });
  const post = (path: string, token: string, body: object) => etcd.post(path, body, bearer(token));
  assert.equal((await post('/v3/auth/user/add', 'guess', { name: 'app', password: 'p' })).status, 401);
  assert.equal((await post('/v3/auth/user/add', 'secret', { name: 'app', password: 'p' })).status, 200);
  assert.match(await (await post('/v3/auth/user/list', 'secret', {})).text(), /"users":\["app","root"\]/);
  assert.equal((await post('/v3/kv/range', 'secret', { key: 'YQ==' })).status, 401);
});

test('kube-apiserver can compact with only its certificate, even if an admin token is configured', async (t) => {
  const paths = makeTlsPaths(t);
  await issue(await makeCa('clients'), paths, ['127.0.0.1']);
  const tokenFile = join(paths.certPath, '..', 'token');
  writeFileSync(tokenFile, 'secret');
  const files = new ReloadingTls(paths, () => undefined);
  const tls = { files, clientCertificates: 'Request' } as const;
  const { client, call, url } = await startTestEtcd(t, {}, { tls, adminAuth: { tokenFile, certificateNames: 'Any' } });
  await call('KV/Put', 'PutRequest', { key: Buffer.from('a') });
  const [cert, key] = [readFileSync(paths.certPath), readFileSync(paths.keyPath)];
  const apiServer = await GrpcClient.connect(t, url, { rejectUnauthorized: false, cert, key });
  const types = ['etcdserverpb.CompactionRequest', 'etcdserverpb.CompactionResponse'] as const;
  const compact = async (by: GrpcClient): Promise<number> =>
    (await by.outcome('/etcdserverpb.KV/Compact', types, { revision: 2 })).code;
  assert.deepEqual([await compact(client), await compact(apiServer)], [Code.Unauthenticated, Code.Ok]);
});

test('an open snapshot sends no chunk after its reader has lost access', async (t) => {
  const { client, member } = await startTestEtcd(t);
  const { openSnapshot } = member;
  member.openSnapshot = async () => {
    const source = await openSnapshot();
    const get = source.rows.get.bind(source.rows);
    const getAfterEnabling = async (key: Uint8Array): Promise<Buffer | null> => {
      await changeAuth(member, ...rootUser('root'), ENABLE);
      return get(key);
    };
    t.mock.method(source.rows, 'get', getAfterEnabling, { times: 1 });
    return source;
  };
  const types = ['etcdserverpb.SnapshotRequest', 'etcdserverpb.SnapshotResponse'] as const;
  const { message, replies } = await client.outcome('/etcdserverpb.Maintenance/Snapshot', types, {});
  assert.deepEqual([message, replies.length, member.snapshotsOpen], ['etcdserver: user name is empty', 0, 0]);
});
