// @test {"suite": "integration"}

/** A client certificate from the trusted CA, whose common name is not a user. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { logAuthFailures } from '../../../server/auth/failure-log.ts';
import { SimpleTokens } from '../../../server/auth/user-tokens.ts';
import { type Ca, issue, makeCa, makeTlsPaths } from '../../../transport/testing/certificates.ts';
import { ReloadingTls } from '../../../transport/tls/tls.ts';
import { enableAuth } from '../../testing/enable-auth.ts';
import { GrpcClient, type Message } from '../../testing/grpc-client.ts';

const OK = '0';
const USER_EMPTY = '3 etcdserver: user name is empty';
const AS_ETCD = { reconfiguration: { strictReconfigCheck: false, maxLearners: null, connectedMs: () => null } };

type Row = readonly [path: string, type: string, request: Message];

const key = Buffer.from('k');
const HEALTH_CHECKS: readonly Row[] = [
  ['Maintenance/Status', 'Status', {}],
  ['Cluster/MemberList', 'MemberList', {}],
  ['Cluster/MemberList', 'MemberList', { linearizable: true }],
  ['Maintenance/Alarm', 'Alarm', {}],
];
const HEALTH_READ: Row = ['KV/Range', 'Range', { key: Buffer.from('health') }];
/** A client that also has a password logs in after `USER_EMPTY`, but not after `permission denied`. */
const OTHER_CALLS: readonly Row[] = [
  ['KV/Range', 'Range', { key }],
  ['KV/Range', 'Range', { key: Buffer.from('health'), range_end: Buffer.from('healti') }],
  ['KV/Put', 'Put', { key }],
  ['KV/Txn', 'Txn', { success: [{ request_range: { key } }] }],
  ['Lease/LeaseGrant', 'LeaseGrant', { TTL: 60 }],
  ['Lease/LeaseTimeToLive', 'LeaseTimeToLive', { ID: 7 }],
  ['Lease/LeaseLeases', 'LeaseLeases', {}],
  ['Cluster/MemberRemove', 'MemberRemove', { ID: 404 }],
  ['Maintenance/Alarm', 'Alarm', { action: 'DEACTIVATE' }],
  ['Maintenance/Alarm', 'Alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' }],
  ['Maintenance/HashKV', 'HashKV', {}],
  ['Auth/UserList', 'AuthUserList', {}],
];

const [ca, foreignCa] = await Promise.all([makeCa('clients'), makeCa('others')]);

type Certificate = { readonly issuer?: Ca; readonly subject?: string; readonly commonName?: 'Last' | 'None' };

async function start(t: TestContext, flags: object, { issuer = ca, subject, commonName = 'Last' }: Certificate = {}) {
  const [server, probe] = [makeTlsPaths(t), makeTlsPaths(t)];
  await Promise.all([issue(ca, server, ['127.0.0.1']), issue(issuer, probe, ['probe'], [], subject)]);
  const tls = { files: new ReloadingTls(server, () => undefined), clientCertificates: 'Request', commonName } as const;
  const etcd = await enableAuth(t, new SimpleTokens(), { tls }, { anonymousStatus: false, ...flags });
  const pair = { ca: ca.pem, cert: readFileSync(probe.certPath, 'utf8'), key: readFileSync(probe.keyPath, 'utf8') };
  const client = await GrpcClient.connect(t, etcd.url, pair);
  const assertAll = async (rows: readonly Row[], expected: string, headers = {}): Promise<void> => {
    for (const [path, type, request] of rows) {
      const types = [`etcdserverpb.${type}Request`, `etcdserverpb.${type}Response`] as const;
      const { code, message } = await client.outcome(`/etcdserverpb.${path}`, types, request, headers);
      assert.equal(`${code} ${message}`.trim(), expected, path);
    }
  };
  return { etcd, assertAll };
}

test("with etcd's flags, it can check health and nothing else", async (t) => {
  const { etcd, assertAll } = await start(t, AS_ETCD);
  const logged: unknown[] = [];
  logAuthFailures(etcd.member.admission, (_level, event, fields) => logged.push([event, (fields as Message)['user']]));
  etcd.member.calls.length = 0;
  await assertAll(HEALTH_CHECKS, OK);
  assert.equal(etcd.member.calls.filter(([name]) => name === 'readBarrier').length, 2);
  assert.deepEqual(logged, []);
  await assertAll([HEALTH_READ], '7 etcdserver: permission denied');
  await assertAll(OTHER_CALLS, USER_EMPTY);
  assert.deepEqual(logged, [['certificate_user_unknown', 'probe']]);
});

test('a certificate without a common name can check health too', async (t) => {
  const { assertAll } = await start(t, AS_ETCD, { subject: 'O=probes' });
  await assertAll(HEALTH_CHECKS, OK);
  await assertAll([HEALTH_READ], '7 etcdserver: permission denied');
  await assertAll(OTHER_CALLS, USER_EMPTY);
});

test('a certificate without a common name names no author while authentication is disabled', async (t) => {
  const { etcd, assertAll } = await start(t, AS_ETCD, { subject: 'O=probes' });
  await etcd.asRoot('AuthDisable', 'AuthDisableRequest', {});
  const { mock } = t.mock.method(etcd.member, 'propose');
  await assertAll([['KV/Put', 'Put', { key }]], OK);
  assert.deepEqual(
    mock.calls.map(({ arguments: [, options] }) => 'user' in options),
    [false],
  );
});

test('without --client-cert-auth, it counts as no credentials', async (t) => {
  const { assertAll } = await start(t, AS_ETCD, { subject: 'O=probes', commonName: 'None' });
  await assertAll([...HEALTH_CHECKS, HEALTH_READ], USER_EMPTY);
});

test('a token decides alone, whether it is valid or not', async (t) => {
  const { etcd, assertAll } = await start(t, AS_ETCD);
  await assertAll([...HEALTH_CHECKS, HEALTH_READ], '16 etcdserver: invalid auth token', { token: 'expired' });
  await assertAll([...HEALTH_CHECKS, HEALTH_READ], OK, { token: await etcd.tokenOf('root', 'secret') });
});

test('a certificate from another CA cannot check health', async (t) => {
  const { assertAll } = await start(t, AS_ETCD, { issuer: foreignCa });
  const rejected = `${USER_EMPTY}: the client certificate was rejected (UNABLE_TO_VERIFY_LEAF_SIGNATURE)`;
  await assertAll([...HEALTH_CHECKS, HEALTH_READ], rejected);
});

test("without etcd's flags, it counts as no credentials", async (t) => {
  const { assertAll } = await start(t, {});
  await assertAll([...HEALTH_CHECKS, HEALTH_READ], USER_EMPTY);
});
