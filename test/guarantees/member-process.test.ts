/** The settings and safeguards that only `node/main.ts` connects: TLS, tokens, the health port, scrubs and the exit. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import test, { after, type TestContext } from 'node:test';
import { type ConnectionOptions, connect } from 'node:tls';
import { type ClientTls, tlsFetch } from '../../client/tls.ts';
import type { Config } from '../../node/config/config.ts';
import { Code } from '../../node/etcd/grpc/status.ts';
import { key } from '../../node/etcd/testing/every-call.ts';
import { runConfiguredMember } from '../../node/main.ts';
import { SimpleTokens } from '../../node/server/auth/user-tokens.ts';
import { LocalMember } from '../../node/server/member.ts';
import { startTestCluster } from '../../node/server/testing/test-cluster.ts';
import { changeAuth, ENABLE, rootUser } from '../../node/server/testing/test-users.ts';
import { randomTokenKey } from '../../node/store/cluster/auth/token-key.ts';
import { Store } from '../../node/store/store.ts';
import { type Ca, issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { systemClock } from '../../platform/runtime/clock.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { withDeadline } from '../harness/with-deadline.ts';
import { Caller, findOthers } from './caller.ts';
import { etcdConfig, type Flags, nodeConfig } from './configs.ts';
import { runCommand } from './run-command.ts';
import { runMember } from './run-member.ts';
import { serveAsNode } from './serve-member.ts';

/** It outlasts each test, because a member writes to its directory until it has stopped. */
const root = await temporaryDirectory();
after(() => root[Symbol.asyncDispose]());
let directoryCount = 0;
const newDirectory = (): string => join(root.path, String(++directoryCount));

const [clientCa, peerCa] = [await makeCa('clients'), await makeCa('peers')];

function aloneConfig(flags: Flags = {}): Promise<Config> {
  const timeouts = { 'request-timeout': '60s', 'stop-timeout': '10m' };
  return nodeConfig({ 'data-dir': newDirectory(), 'bootstrap-expect': '1', ...timeouts, ...flags });
}

/** The certificate also names 127.0.0.1. Its holder trusts the client CA. */
async function issueFor(t: TestContext, ca: Ca, name: string) {
  const paths = makeTlsPaths(t);
  await issue(ca, paths, [name, '127.0.0.1']);
  const tls = {
    ca: clientCa.pem,
    cert: readFileSync(paths.certPath, 'utf8'),
    key: readFileSync(paths.keyPath, 'utf8'),
  };
  return { ...paths, tls };
}

async function tlsFlags(t: TestContext, use: 'client' | 'peer'): Promise<Flags> {
  const { certPath, keyPath, caPath } = await issueFor(t, use === 'peer' ? peerCa : clientCa, use);
  return { [`${use}-tls-cert`]: certPath, [`${use}-tls-key`]: keyPath, [`${use}-tls-ca`]: caPath };
}

function isServed(url: string, tls: ClientTls): Promise<boolean> {
  return tlsFetch(tls)(`${url}/livez`).then(
    ({ ok }) => ok,
    () => false,
  );
}

async function handshake(address: string, options: ConnectionOptions) {
  const socket = connect({ host: '127.0.0.1', port: Number(address.split(':').at(-1)), ...options });
  await once(socket, 'secureConnect');
  return socket;
}

test('each port has its own certificate, and only a client certificate of the right CA administers', async (t) => {
  const flags = { ...(await tlsFlags(t, 'client')), ...(await tlsFlags(t, 'peer')) };
  const config = await aloneConfig(flags);
  const { url } = await runMember(t, config);
  await assert.rejects(fetch(`${url.replace('https:', 'http:')}/livez`));

  const peer = await handshake(config.advertisePeer, { ca: peerCa.pem });
  await assert.rejects(once(peer.resume(), 'close'), { code: /CERTIFICATE_REQUIRED/ });

  const [admin, foreign] = [await issueFor(t, clientCa, 'admin'), await issueFor(t, peerCa, 'admin')];
  const callers = [
    [{ ca: clientCa.pem }, 'Unauthenticated'],
    [foreign.tls, 'Unauthenticated'],
    [(await issueFor(t, clientCa, 'app, OU=quorate-user')).tls, 'Denied'],
    [admin.tls, 'Served'],
  ] as const;
  for (const [tls, outcome] of callers) {
    const caller = await Caller.connect(t, url, { tls });
    const asked = ['etcdserverpb.Auth/UserList', 'GET /v1/cluster'].map((name) => [name, caller.ask(name)] as const);
    assert.deepEqual(await findOthers([outcome], asked), []);
  }

  const list = `user list --endpoints ${url} --cert ${admin.certPath} --key ${admin.keyPath}`;
  await runCommand(`${list} --ca ${admin.caPath} --timeout 60s`);
  await assert.rejects(runCommand(`${list} --ca ${foreign.caPath} --timeout 500ms`), { name: 'QuorateError' });

  const files = {
    certPath: flags['client-tls-cert']!,
    keyPath: flags['client-tls-key']!,
    caPath: null,
    allowedNames: null,
  };
  await issue(clientCa, files, ['renewed', '127.0.0.1']);
  await until('the renewed certificate is served', async () => {
    const socket = await handshake(url, { ca: clientCa.pem });
    const { subject } = socket.getPeerCertificate();
    socket.destroy();
    return subject.CN === 'renewed';
  });
});

for (const [policy, outcome] of [
  ['auto', 'Denied'],
  ['any', 'Served'],
] as const) {
  test(`with authentication and --admin-certificates=${policy}, a certificate without the root role is ${outcome.toLowerCase()}`, async (t) => {
    const { member } = (await startTestCluster(t, 1)).machines[0]!;
    await changeAuth(member, ...rootUser('root'), { kind: 'Enable', tokenKey: randomTokenKey(randomBytes) });
    const { url } = await serveAsNode(t, member, { ...(await tlsFlags(t, 'client')), 'admin-certificates': policy });
    for (const [name, expected] of [
      ['app', outcome],
      ['root', 'Served'],
    ] as const) {
      const caller = await Caller.connect(t, url, await issueFor(t, clientCa, name));
      assert.deepEqual(await findOthers([expected], [[name, caller.ask('GET /v1/limits')]]), []);
    }
  });
}

test('--client-tls-require-client-cert refuses a connection without a certificate of the CA', async (t) => {
  const flags = { ...(await tlsFlags(t, 'client')), 'client-tls-require-client-cert': 'true' };
  const { url } = await runMember(t, await aloneConfig(flags));
  const clients = [{ ca: clientCa.pem }, (await issueFor(t, peerCa, 'a')).tls, (await issueFor(t, clientCa, 'a')).tls];
  assert.deepEqual(await Promise.all(clients.map((tls) => isServed(url, tls))), [false, false, true]);
});

for (const namesUsers of [true, false]) {
  test(`quorate etcd with a root password and --client-cert-auth=${namesUsers} is never open`, async (t) => {
    const { certPath, keyPath, caPath } = await issueFor(t, clientCa, 'client');
    const secretFile = newDirectory();
    writeFileSync(secretFile, 's'.repeat(64));
    const config = await etcdConfig({
      'data-dir': newDirectory(),
      'cert-file': certPath,
      'key-file': keyPath,
      'trusted-ca-file': caPath,
      'client-cert-auth': String(namesUsers),
      'bcrypt-cost': '4',
      'auth-token': `jwt,sign-method=HS512,priv-key=${secretFile}`,
    });
    process.env['ETCD_ROOT_PASSWORD'] = 'secret';
    t.after(() => delete process.env['ETCD_ROOT_PASSWORD']);
    const { url } = await runMember(t, config);
    assert.equal(await isServed(url, { ca: clientCa.pem }), false);
    for (const name of ['app', 'root']) {
      const caller = await Caller.connect(t, url, await issueFor(t, clientCa, name));
      // As in etcd, a certificate names no user on the gateway, which a browser may call from any origin.
      assert.equal((await caller.http('POST /v3/kv/range', { key: btoa('k') })).ok, false);
      const calls = ['etcdserverpb.KV/RangeStream', 'PUT /v1/kv', 'GET /v1/limits'];
      const expected = namesUsers && name === 'root' ? (['Served'] as const) : (['Unauthenticated', 'Denied'] as const);
      assert.deepEqual(
        await findOthers(
          expected,
          calls.map((call) => [call, caller.ask(call)]),
        ),
        [],
        name,
      );
    }
    const anyone = await Caller.connect(t, url, await issueFor(t, clientCa, 'app'));
    const logIn = (password: string) => anyone.grpc('etcdserverpb.Auth/Authenticate', { name: 'root', password });
    await assert.rejects(logIn('guess'), /authentication failed/);
    assert.match(Buffer.from((await logIn('secret'))['token'].split('.')[0], 'base64url').toString(), /"alg":"HS512"/);
    const metricsUrl = `http://${config.listeners.metrics[0]!.at as string}`;
    const statuses = ['/health', '/version'].map(async (path) => (await fetch(metricsUrl + path)).status);
    assert.deepEqual(await Promise.all(statuses), [200, 404]);
  });
}

test('quorate etcd rejects a token that was unused for --auth-token-ttl', async (t) => {
  const ttlMs = 3_600_000;
  const flags = { 'data-dir': newDirectory(), 'bcrypt-cost': '4', 'auth-token-ttl': String(ttlMs / 1000) };
  process.env['ETCD_ROOT_PASSWORD'] = 'secret';
  t.after(() => delete process.env['ETCD_ROOT_PASSWORD']);
  const { url } = await runMember(t, await etcdConfig(flags));
  const anyone = await Caller.connect(t, url);
  const { token } = await anyone.grpc('etcdserverpb.Auth/Authenticate', { name: 'root', password: 'secret' });
  const caller = await Caller.connect(t, url, { token });
  let wallMs = Date.now();
  t.mock.method(Date, 'now', () => wallMs);
  for (const [idleMs, outcome] of [
    [0.75 * ttlMs, 'Served'],
    [0.75 * ttlMs, 'Served'],
    [ttlMs, 'Unauthenticated'],
  ] as const) {
    wallMs += idleMs;
    const asked = ['etcdserverpb.KV/Range', 'PUT /v1/kv'].map((name) => [name, caller.ask(name)] as const);
    assert.deepEqual(await findOthers([outcome], asked), []);
  }
});

test("a member rejects tokens signed with a key that any reader of etcd's snapshot can derive", async (t) => {
  const start = t.mock.method(LocalMember, 'start');
  const { url } = await runMember(t, await aloneConfig());
  const member = await start.mock.calls[0]!.result!;
  await changeAuth(member, { kind: 'AddUser', name: 'root', passwordHash: '$2a$10$imported' });
  await changeAuth(member, { kind: 'GrantRole', name: 'root', role: 'root' }, ENABLE);
  // An import does not record when authentication was enabled.
  const auth = member.auth.bind(member);
  t.mock.method(member, 'auth', () => ({ ...auth(), enabledAt: undefined }));
  const token = new SimpleTokens().issue(auth(), auth().users[0]!, Date.now());
  const caller = await Caller.connect(t, url, { token });
  assert.equal((await caller.http('GET /v1/limits')).status, 401);
});

test('the health port drains the member only with --prestop-key', async (t) => {
  const config = await aloneConfig({ 'prestop-key': 'secret-key' });
  const { url } = await runMember(t, config);
  const health = `http://${config.listenHealth}`;
  const readiness = () => Promise.all([url, health].map(async (base) => (await fetch(`${base}/readyz`)).status));
  assert.equal((await fetch(`${health}/prestop`)).status, 404);
  assert.deepEqual(await readiness(), [200, 200]);
  assert.equal((await fetch(`${health}/prestop/secret-key`)).status, 200);
  assert.deepEqual(await readiness(), [503, 503]);
});

test('after SIGTERM, a member is unready, finishes a list, and keeps its data for its owner only', async (t) => {
  const config = await aloneConfig();
  const { url, stop } = await runMember(t, config);
  const caller = await Caller.connect(t, url);
  const keyCount = 40;
  for (let n = 0; n < keyCount; n++) await caller.http(`PUT /v1/kv/k${n}`, 'v'.repeat(50_000));
  const list = caller.open('etcdserverpb.KV/RangeStream', { key, range_end: Buffer.from('l') });
  await once(list.http2.pause(), 'response');
  const exitCode = stop();
  await until('the client port closes', () =>
    fetch(`${url}/livez`).then(
      () => false,
      () => true,
    ),
  );
  const readiness = await fetch(`http://${config.listenHealth}/readyz`).finally(() => list.http2.resume());
  assert.equal(readiness.status, 503);
  const { code, replies } = await list.ended;
  assert.deepEqual([code, replies.flatMap((reply) => reply['range_response'].kvs).length], [Code.Ok, keyCount]);
  assert.equal(await exitCode, 0);
  assert.equal(statSync(config.dataDir).mode & 0o077, 0);

  await runMember(t, config);
  assert.equal(await runCommand(`get k --prefix --count --endpoints ${url} --timeout 60s`), `${keyCount}\n`);
});

test('a member whose log is corrupt serves nothing, and is unready', async (t) => {
  const config = await aloneConfig();
  const { url, stop } = await runMember(t, config);
  for (const value of ['damaged', 'later']) await fetch(`${url}/v1/kv/k`, { method: 'PUT', body: value });
  await stop();
  for (const segment of globSync(join(config.dataDir, 'log/*'))) {
    const bytes = readFileSync(segment);
    const at = bytes.indexOf('damaged');
    if (at >= 0) writeFileSync(segment, bytes.subarray(0, at + 1).fill('D', at), { flag: 'r+' });
  }
  await runMember(t, config, 'serving');
  for (const path of ['/readyz', '/v1/kv/k?consistency=serializable'])
    assert.equal((await fetch(url + path)).status, 503, path);
});

test('both checks of a scrub run after --scrub-interval', async (t) => {
  const { untilLogged } = await runMember(t, await aloneConfig({ 'scrub-interval': '1h' }));
  t.mock.method(systemClock, 'wallMs', () => Date.now() + 3_600_000);
  await untilLogged('blocks_verified');
  await untilLogged('scrub_finished');
});

test('a member that cannot apply an entry logs why, and ends its process', async (t) => {
  const { url, stop, untilLogged } = await runMember(t, await aloneConfig({ 'stop-timeout': '1s' }));
  const exit = t.mock.method(process, 'exit', () => {});
  t.mock.method(Store.prototype, 'apply', () => Promise.reject(new Error('injected')));
  const write = fetch(`${url}/v1/kv/k`, { method: 'PUT' }).catch(() => null);
  await untilLogged('fatal');
  assert.deepEqual(exit.mock.calls[0]?.arguments, [70]);
  await Promise.all([stop(), write]);
});

test('a second member cannot use the data directory of a running one', async (t) => {
  const config = await aloneConfig();
  await runMember(t, config);
  const second = runConfiguredMember(await aloneConfig({ 'data-dir': config.dataDir }), { onStart: () => {} });
  await assert.rejects(withDeadline('the second member fails', second), { name: 'DataDirectoryInUse' });
});

test('backups and the archived log are encrypted with --encryption-key-file', async (t) => {
  const { url } = await runMember(t, await aloneConfig());
  const [keyFile, destination] = [newDirectory(), newDirectory()];
  writeFileSync(keyFile, '01'.repeat(32));
  const others = process.listeners('SIGINT');
  const options = `--to ${destination} --encryption-key-file ${keyFile} --endpoints ${url} --timeout 60s`;
  const following = runCommand(`backup follow ${options}`);
  const listObjects = (): string[] => globSync(join(destination, '**/*.{entries,snapshot}'));
  try {
    await until('the log is archived', async () => {
      await fetch(`${url}/v1/kv/k`, { method: 'PUT' });
      return listObjects().some((file) => file.endsWith('.entries'));
    });
  } finally {
    for (const interrupt of process.listeners('SIGINT')) if (!others.includes(interrupt)) interrupt('SIGINT');
    await following;
  }
  assert.deepEqual(new Set(listObjects().map((file) => extname(file))), new Set(['.entries', '.snapshot']));
  for (const file of listObjects()) assert.ok(readFileSync(file).includes('AES-256-GCM'), file);
});
