// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { KeyObject } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request as httpsRequest } from 'node:https';
import path from 'node:path';
import test, { type TestContext } from 'node:test';
import { issueClientCertificate } from '../../../operator/certificates/issue.ts';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { LONG_TIMEOUT } from '../../server/testing/test-cluster.ts';
import { BY_MEMBER, clientIn } from '../../store/cluster/auth/proposer.ts';
import { tokenKeyFrom } from '../../store/cluster/auth/token-key.ts';
import type { AuthChange } from '../../store/commands/auth-state.ts';
import { type Ca, issue, makeCa, makeTlsPaths } from '../../transport/testing/certificates.ts';
import { ReloadingTls } from '../../transport/tls/tls.ts';
import { routes } from '../routes.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';

function tokenFile(t: TestContext, content: string): string {
  const directory = createTestDirectory(t);
  const file = path.join(directory, 'token');
  writeFileSync(file, content);
  return file;
}

function keyOf({ keys }: Ca): string {
  return KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString();
}

const FOR_SERVERS = '1.3.6.1.5.5.7.3.1';

const bearer = (token: string) => ({ authorization: `Bearer ${token}` });

const administrative = routes
  .filter(({ access }) => access === 'Administrator')
  .flatMap((route) => Object.keys(route.methods).map((method) => [method, route.path.replace(':id', '2')] as const));

test('the administrative routes are those that change, copy or inspect the cluster', () => {
  assert.deepEqual(administrative.map((call) => call.join(' ')).sort(), [
    'DELETE /v1/cluster/members/2',
    'DELETE /v1/limits',
    'DELETE /v1/top',
    'GET /v1/cluster',
    'GET /v1/cluster/leader',
    'GET /v1/follow',
    'GET /v1/hash',
    'GET /v1/limits',
    'GET /v1/log',
    'GET /v1/snapshot',
    'GET /v1/top',
    'POST /v1/bootstrap',
    'POST /v1/cluster/members',
    'POST /v1/cluster/members/2/promote',
    'POST /v1/cluster/transfer-leader',
    'POST /v1/compact',
    'POST /v1/follow',
    'POST /v1/join',
    'POST /v1/profile',
    'POST /v1/quorum-elsewhere',
    'POST /v1/raise-revision',
    'POST /v1/recover',
    'POST /v1/replay',
    'POST /v1/replication',
    'POST /v1/stop-together',
    'PUT /v1/cluster/members',
    'PUT /v1/limits',
  ]);
});

for (const [method, call] of administrative) {
  test(`${method} ${call} is rejected without the admin token`, async (t) => {
    const adminAuth = { tokenFile: tokenFile(t, 'right\n'), certificateNames: null };
    const { request, member } = await startTestApi(t, { adminAuth });
    const send = (headers: Record<string, string>) =>
      request(call === '/v1/profile' ? `${call}?seconds=1` : call, {
        method,
        headers,
        ...(method === 'GET' ? {} : { body: '{}' }),
      });
    for (const headers of [{}, bearer('wrong'), { authorization: 'Basic right' }, bearer('')] as Record<
      string,
      string
    >[]) {
      const response = await send(headers);
      assert.match(response.headers.get('www-authenticate')!, /^Bearer /);
      const error = await errorOf(response);
      assert.deepEqual([error.status, error.code], [401, 'unauthenticated']);
    }
    assert.deepEqual(member.calls, []);
    assert.notEqual((await send(bearer('right'))).status, 401);
  });
}

test('reads, writes and health checks need no admin token', async (t) => {
  const adminAuth = { tokenFile: tokenFile(t, 'right'), certificateNames: null };
  const { request, put } = await startTestApi(t, { adminAuth });
  assert.equal((await put('/v1/kv/a', 'v')).status, 200);
  for (const open of ['/v1/kv/a', '/v1/status', '/livez', '/readyz', '/metrics', '/version', '/ui', '/v1/leases']) {
    assert.equal((await request(open)).status, 200, open);
  }
});

test('the token file has one token per line, and changes take effect immediately', async (t) => {
  const file = tokenFile(t, 'old\n');
  const { request } = await startTestApi(t, { adminAuth: { tokenFile: file, certificateNames: null } });
  const status = async (token: string) => (await request('/v1/cluster', { headers: bearer(token) })).status;
  assert.deepEqual([await status('old'), await status('new')], [200, 401]);
  writeFileSync(file, 'old\nnew\n');
  assert.deepEqual([await status('old'), await status('new')], [200, 200]);
  writeFileSync(file, 'new');
  assert.deepEqual([await status('old'), await status('new')], [401, 200]);
});

test('an empty or unreadable token file rejects every caller', async (t) => {
  const file = tokenFile(t, '\n \n');
  const { request, logged } = await startTestApi(t, { adminAuth: { tokenFile: file, certificateNames: null } });
  const status = async (token: string) => (await request('/v1/cluster', { headers: bearer(token) })).status;
  assert.equal(await status('x'), 401);
  rmSync(file);
  assert.equal(await status('x'), 401);
  assert.deepEqual(
    logged.map(({ event }) => event),
    ['api_admin_token_unreadable'],
  );
});

type Credentials = { readonly cert?: Buffer; readonly key?: Buffer };

function getOverTls(port: number, ca: string, credentials: Credentials, call: string, headers = {}) {
  return new Promise<{ status: number; body: string }>((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path: call, ca, ...credentials, headers, agent: false };
    httpsRequest(options, (response) => {
      let body = '';
      response.on('data', (chunk: Buffer) => {
        body += chunk.toString();
      });
      response.on('end', () => resolve({ status: response.statusCode!, body }));
    })
      .once('error', reject)
      .end();
  });
}

test('an administrator certificate is accepted instead of the token, and other certificates are not', async (t) => {
  const issuingCa = await makeCa('clients');
  const paths = { server: makeTlsPaths(t), admin: makeTlsPaths(t), other: makeTlsPaths(t), foreign: makeTlsPaths(t) };
  await issue(issuingCa, paths.server, ['127.0.0.1']);
  await issue(issuingCa, paths.admin, ['admin.example.org']);
  await issue(issuingCa, paths.other, ['app.example.org']);
  await issue(await makeCa('strangers'), paths.foreign, ['admin.example.org']);
  const log = () => undefined;
  const { port } = await startTestApi(t, {
    adminAuth: { tokenFile: tokenFile(t, 'right'), certificateNames: ['admin.example.org'] },
    tls: { files: new ReloadingTls(paths.server, log), clientCertificates: 'Request' },
  });
  const read = (credentials: Credentials, headers = {}, call = '/v1/cluster') =>
    getOverTls(port, issuingCa.pem, credentials, call, headers);
  const of = ({ certPath, keyPath }: { certPath: string; keyPath: string }): Credentials => ({
    cert: readFileSync(certPath),
    key: readFileSync(keyPath),
  });
  assert.equal((await read(of(paths.admin))).status, 200);
  const other = await read(of(paths.other));
  assert.equal(other.status, 403);
  assert.match(other.body, /permission_denied.*app\.example\.org/);
  assert.equal((await read(of(paths.other), bearer('right'))).status, 200, 'the token makes up for it');
  assert.equal((await read({})).status, 401);
  const foreign = await read(of(paths.foreign));
  assert.equal(foreign.status, 401, 'a certificate of another authority is none');
  assert.match(foreign.body, /was rejected: it was not issued by a CA in --client-tls-ca/);
  await issue(issuingCa, paths.other, ['app.example.org'], [FOR_SERVERS]);
  assert.match((await read(of(paths.other))).body, /was rejected: it is not a client certificate/);
  await issue(issuingCa, paths.other, ['app.example.org']);
  assert.equal((await read(of(paths.other), {}, '/v1/status')).status, 200, 'only administration is guarded');
});

test('a user certificate grants access to keys but never administration, whether or not the user exists', async (t) => {
  const issuingCa = await makeCa('clients');
  const paths = { server: makeTlsPaths(t), admin: makeTlsPaths(t) };
  await issue(issuingCa, paths.server, ['127.0.0.1']);
  await issue(issuingCa, paths.admin, ['admin']);
  const signer = { certificatePem: issuingCa.pem, keyPem: keyOf(issuingCa) };
  const ofApp = await issueClientCertificate(signer, 'app', { nowMs: Date.now(), lifetimeMs: 3_600_000 });
  const app: Credentials = { cert: Buffer.from(ofApp.certificatePem), key: Buffer.from(ofApp.keyPem) };
  const admin: Credentials = { cert: readFileSync(paths.admin.certPath), key: readFileSync(paths.admin.keyPath) };
  const log = () => undefined;
  const { member, server } = await startTestApi(t, {
    adminAuth: { tokenFile: null, certificateNames: 'Any' },
    tls: { files: new ReloadingTls(paths.server, log), clientCertificates: 'Request' },
  });
  const statusOf = async (by: Credentials, call: string): Promise<number> =>
    (await getOverTls(server.address.port, issuingCa.pem, by, call, {})).status;
  const change = async (one: AuthChange): Promise<void> => {
    const { kind } = await member.propose(
      { kind: 'ChangeAuth', change: one },
      { ...LONG_TIMEOUT, proposer: BY_MEMBER },
    );
    assert.equal(kind, 'Auth', JSON.stringify(one));
  };
  assert.deepEqual([await statusOf(app, '/v1/cluster'), await statusOf(admin, '/v1/cluster')], [403, 200]);
  const key = Buffer.from('mine').toString('base64');
  await change({ kind: 'AddRole', name: 'app' });
  await change({ kind: 'GrantPermission', name: 'app', permission: { right: 'Read', key, rangeEnd: null } });
  await change({ kind: 'AddUser', name: 'app', passwordHash: null });
  await change({ kind: 'GrantRole', name: 'app', role: 'app' });
  await change({ kind: 'AddUser', name: 'root', passwordHash: null });
  await change({ kind: 'GrantRole', name: 'root', role: 'root' });
  await change({ kind: 'Enable', tokenKey: 'AA==' });
  assert.deepEqual([await statusOf(app, '/v1/kv/mine'), await statusOf(app, '/v1/kv/other')], [404, 403]);
  assert.deepEqual([await statusOf(app, '/v1/cluster'), await statusOf(admin, '/v1/cluster')], [403, 403]);
  assert.equal(await statusOf(admin, '/v1/kv/mine'), 401);
});

for (const [cluster, tokenKey, certificatePolicy, needsRoot] of [
  ['a new cluster', tokenKeyFrom(Buffer.alloc(32)), 'root', true],
  ['a new cluster', tokenKeyFrom(Buffer.alloc(32)), 'any', false],
  ['a cluster of an earlier release', Buffer.alloc(32).toString('base64'), 'root', true],
] as const) {
  const outcome = needsRoot ? 'only a root certificate administers' : 'every certificate administers';
  test(`with --admin-certificates=${certificatePolicy}, ${outcome} ${cluster}`, async (t) => {
    const issuingCa = await makeCa('clients');
    const paths = { server: makeTlsPaths(t), root: makeTlsPaths(t), reader: makeTlsPaths(t) };
    await issue(issuingCa, paths.server, ['127.0.0.1']);
    await issue(issuingCa, paths.root, ['root']);
    await issue(issuingCa, paths.reader, ['reader']);
    const log = () => undefined;
    const { member, server } = await startTestApi(t, {
      adminAuth: { tokenFile: tokenFile(t, 'right'), certificateNames: 'Any', certificatePolicy },
      tls: { files: new ReloadingTls(paths.server, log), clientCertificates: 'Request' },
    });
    const administer = (user: 'root' | 'reader', headers = {}) => {
      const credentials = { cert: readFileSync(paths[user].certPath), key: readFileSync(paths[user].keyPath) };
      return getOverTls(server.address.port, issuingCa.pem, credentials, '/v1/cluster', headers);
    };
    const change = async (one: AuthChange): Promise<void> => {
      const options = { ...LONG_TIMEOUT, proposer: clientIn(member.auth()) };
      assert.equal((await member.propose({ kind: 'ChangeAuth', change: one }, options)).kind, 'Auth');
    };
    await change({ kind: 'AddUser', name: 'reader', passwordHash: null });
    await change({ kind: 'AddUser', name: 'root', passwordHash: null });
    await change({ kind: 'GrantRole', name: 'root', role: 'root' });
    assert.equal((await administer('reader')).status, 200, 'roles do not apply before authentication is enabled');

    await change({ kind: 'Enable', tokenKey });
    const limited = await administer('reader');
    assert.equal(limited.status, needsRoot ? 403 : 200);
    if (needsRoot) assert.match(limited.body, /'reader'.*must be a user with the root role/);
    assert.equal((await administer('root')).status, 200);
    assert.equal((await administer('reader', bearer('right'))).status, 200, 'the admin token is always accepted');

    await change({ kind: 'DeleteUser', name: 'reader' });
    assert.equal((await administer('reader')).status, limited.status, 'deleting a user does not promote it');
  });
}

test('without a token file or certificates, every caller is an administrator', async (t) => {
  const { request } = await startTestApi(t);
  assert.equal((await request('/v1/cluster')).status, 200);
});
