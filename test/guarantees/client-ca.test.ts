/** While authentication is disabled, a member with a client CA serves keys only to callers with a certificate. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test, { type TestContext } from 'node:test';
import { createClient } from '../../client/index.ts';
import { tlsFetch } from '../../client/tls.ts';
import { SimpleTokens } from '../../node/server/auth/user-tokens.ts';
import type { LocalMember } from '../../node/server/member.ts';
import { startTestCluster, startWithFollower, TestMachine } from '../../node/server/testing/test-cluster.ts';
import { changeAuth, ENABLE, rootUser } from '../../node/server/testing/test-users.ts';
import { type Ca, issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { until } from '../harness/until.ts';
import { ACCESS_LEVELS, Caller, findOthers, type Outcome } from './caller.ts';
import type { Flags } from './configs.ts';
import { serveAsNode } from './serve-member.ts';

const ca = await makeCa('clients');
const ANONYMOUS = { ca: ca.pem };
const KEY_CALLS = ['PUT /v1/kv', 'etcdserverpb.KV/Range', 'etcdserverpb.KV/Put', 'etcdserverpb.Watch/Watch'];

async function issueFor(t: TestContext, name: string, issuer: Ca = ca) {
  const paths = makeTlsPaths(t);
  await issue(issuer, paths, [name, '127.0.0.1']);
  const tls = { ca: ca.pem, cert: readFileSync(paths.certPath, 'utf8'), key: readFileSync(paths.keyPath, 'utf8') };
  return { ...paths, tls };
}

async function serve(t: TestContext, member: LocalMember, flags: Flags = {}): Promise<string> {
  const { certPath, keyPath, caPath } = await issueFor(t, 'm1');
  const files = { 'client-tls-cert': certPath, 'client-tls-key': keyPath, 'client-tls-ca': caPath! };
  return (await serveAsNode(t, member, { ...files, ...flags })).url;
}

async function startMember(t: TestContext): Promise<LocalMember> {
  return (await startTestCluster(t, 1)).machines[0]!.member;
}

async function expect(caller: Caller, outcome: Outcome['kind'], calls: readonly string[]): Promise<void> {
  const asked = calls.map((name) => [name, caller.ask(name)] as const);
  assert.deepEqual(await findOthers([outcome], asked), []);
}

test('a caller without a certificate gets only probes, metrics and the status, and learns why', async (t) => {
  const url = await serve(t, await startMember(t));
  const caller = await Caller.connect(t, url, { tls: ANONYMOUS });
  const guarded = [...ACCESS_LEVELS].filter(([, who]) => who !== 'anyone').map(([name]) => name);
  // One at a time, because each concurrent call needs its own TLS handshake.
  for (const name of guarded) await expect(caller, 'Unauthenticated', [name]);
  for (const path of ['/livez', '/readyz', '/metrics', '/v1/status'])
    assert.equal((await caller.askRoute(`GET ${path}`))[0]!.kind, 'Served', path);
  for (const { detail } of (await Promise.all(KEY_CALLS.map((name) => caller.ask(name)))).flat())
    assert.match(detail, /the client sent none.*--client-tls-require-client-cert=false/);

  const { tls } = await issueFor(t, 'app', await makeCa('others'));
  const foreign = createClient({ endpoints: [url], fetch: tlsFetch(tls), timeoutMs: 60_000 });
  for (const call of [() => foreign.get('a'), () => foreign.put('a', '1')])
    await assert.rejects(call, { code: 'unauthenticated', message: /not issued by a CA/ });
});

test("an application's certificate is enough", async (t) => {
  const url = await serve(t, await startMember(t));
  const { tls } = await issueFor(t, 'app, OU=quorate-user');
  await expect(await Caller.connect(t, url, { tls }), 'Served', KEY_CALLS);
});

test('an explicit false admits anonymous applications, but not as administrators', async (t) => {
  const url = await serve(t, await startMember(t), { 'client-tls-require-client-cert': 'false' });
  const caller = await Caller.connect(t, url, { tls: ANONYMOUS });
  await expect(caller, 'Served', KEY_CALLS);
  await expect(caller, 'Unauthenticated', ['GET /v1/snapshot']);
});

for (const flags of [{}, { 'require-auth': 'true' }] as Flags[]) {
  const settings = `a client CA${'require-auth' in flags ? ' and --require-auth' : ''}`;

  test(`with ${settings}, a user needs no certificate, even on a member that lags behind auth enable`, async (t) => {
    const { leader, follower, network } = await startWithFollower(t);
    const url = await serve(t, follower.member, flags);
    follower.stopClock();
    network.links.set(follower.id, 'Partitioned');
    await changeAuth(leader, ...rootUser('root'), ENABLE);
    const token = new SimpleTokens().issue(leader.auth(), leader.auth().users[0]!, Date.now());
    const caller = await Caller.connect(t, url, { tls: ANONYMOUS, token });
    const barriers = t.mock.method(follower.member, 'readBarrier');
    const served = expect(caller, 'Served', ['etcdserverpb.KV/Range', 'PUT /v1/kv']);
    await Promise.race([served, until('all calls to wait', () => barriers.mock.callCount() >= 3)]);
    network.heal();
    follower.resumeClock();
    await served;
  });

  test(`with ${settings}, a member that awaits its cluster sends clients to another one`, async (t) => {
    const { network, machines } = await startTestCluster(t, 1);
    const { member } = machines[0]!;
    await changeAuth(member, ...rootUser('root'), ENABLE);
    const empty = new TestMachine(2, network, {});
    await empty.start();
    t.after(() => empty.member.stop());
    const token = new SimpleTokens().issue(member.auth(), member.auth().users[0]!, Date.now());
    const endpoints = [await serve(t, empty.member, flags), await serve(t, member, flags)];
    const connect = () => createClient({ endpoints, fetch: tlsFetch(ANONYMOUS), token, timeoutMs: 60_000 });
    await connect().put('a', '1');
    assert.ok(await connect().get('a', { consistency: 'serializable' }));
  });
}
