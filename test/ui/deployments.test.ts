// @test {"releaseOnly": true, "needs": ["chromium", "nginx"]}

/** Tests the console of real members with authentication: behind nginx, with certificates or JWT, and as etcd. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import test from 'node:test';
import type { Page } from 'playwright-core';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { etcdCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { changedLines, deleteOpenKey, logIn, noteOf, noticeOf, openKey, renameOpenKey, rowOf } from './keys-page.ts';
import { openPage } from './open-page.ts';
import { isListening, startNginx } from './start-nginx.ts';

const withProcesses = { timeout: 300_000 };

async function callAuth(url: string, method: string, request: object, token?: string): Promise<{ token: string }> {
  const headers = token === undefined ? {} : { authorization: token };
  const response = await fetch(`${url}/v3/auth/${method}`, { method: 'POST', headers, body: JSON.stringify(request) });
  assert.equal(response.status, 200, await response.clone().text());
  return response.json() as Promise<{ token: string }>;
}

async function enableAuth(url: string): Promise<void> {
  await callAuth(url, 'user/add', { name: 'root', password: 'secret' });
  await callAuth(url, 'role/add', { name: 'root' });
  await callAuth(url, 'user/grant', { user: 'root', role: 'root' });
  await callAuth(url, 'enable', {});
}

/** Logs in as root, and checks that the token expires within five minutes. */
async function logInAsRoot(page: Page): Promise<void> {
  const login = page.waitForResponse('**/authenticate');
  await logIn(page, 'root', 'secret');
  const { token } = await (await login).json();
  const { exp } = JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString());
  assert.ok(exp <= Date.now() / 1000 + 300);
}

/** Uses each kind of request that the console has: writes, the event stream, the comparison's worker and the load. */
async function useConsole(page: Page): Promise<void> {
  await page.click('#new-key');
  await page.fill('#editor-key', 'a');
  await page.fill('#editor-value', 'first');
  await page.click('#editor-save');
  await openKey(page, 'first');
  await page.fill('#editor-value', 'second');
  await page.click('#editor-save');
  await openKey(page, 'second');
  await page.click('#history summary');
  await page.getByLabel('compare').nth(1).check();
  assert.deepEqual(await changedLines(page, '#difference'), ['- first', '+ second']);
  await renameOpenKey(page, 'b');
  await openKey(page, 'bsecond');
  await deleteOpenKey(page);
  await page.click('text=Undo');
  await noticeOf(page, 'Restored 1 key.');
  await rowOf(page, 'second').waitFor();
  await page.locator('#connection.live').waitFor();
  await page.click('#load-tab');
  await page.getByLabel('Hosts').waitFor();
}

test('a user logs in and edits behind nginx, with TLS and a path prefix', withProcesses, async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const { url } = cluster.members[0]!;
  const paths = makeTlsPaths(t);
  await issue(await makeCa('test CA'), paths, ['db.example.com']);
  await enableAuth(url);
  const port = await startNginx(t, paths, `location /db/ { proxy_pass ${url}/; }`);
  const page = await openPage(t, `https://db.example.com:${port}/db`, '', { ignoreHTTPSErrors: true });
  await logInAsRoot(page);
  await useConsole(page);
});

test('a client certificate replaces the login', withProcesses, async (t) => {
  const ca = await makeCa('test CA');
  const [server, user] = [makeTlsPaths(t), makeTlsPaths(t)];
  await issue(ca, server, ['127.0.0.1']);
  await issue(ca, user, ['root']);
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const member = cluster.members[0]!;
  await enableAuth(member.url);
  await cluster.kill(member);
  member.commandLine = [
    ...member.commandLine,
    `--client-tls-cert=${server.certPath}`,
    `--client-tls-key=${server.keyPath}`,
    `--client-tls-ca=${server.caPath}`,
    '--client-tls-require-client-cert',
  ];
  cluster.restart(member);
  const origin = member.url.replace('http:', 'https:');
  await until('the member listens', () => isListening(member.port));
  const clientCertificates = [{ origin, certPath: user.certPath, keyPath: user.keyPath }];
  const page = await openPage(t, origin, '', { ignoreHTTPSErrors: true, clientCertificates });
  await noteOf(page, '0 keys');
  await page.locator('#connection.live').waitFor();
  assert.equal(await page.isVisible('#log-in'), false);
  await useConsole(page);
  assert.equal(await page.isVisible('#log-in'), false, 'on the Load tab');
});

test('with JWT, the list follows a change of access, and the page renews its token', withProcesses, async (t) => {
  await using directory = await temporaryDirectory();
  const secret = path.join(directory.path, 'secret');
  await writeFile(secret, 'secret'.repeat(11));
  const cluster = await LocalCluster.form(1, [`--auth-token=jwt,sign-method=HS512,priv-key=${secret},ttl=10m`]);
  t.after(() => cluster.remove());
  const { url } = cluster.members[0]!;
  const page = await openPage(t, url);
  await noteOf(page, '0 keys');
  await page.locator('#connection.live').waitFor();
  await enableAuth(url);
  await noteOf(page, 'log in');
  await logInAsRoot(page);
  await noteOf(page, '0 keys');
  // A change of its user invalidates a JWT.
  const { token } = await callAuth(url, 'authenticate', { name: 'root', password: 'secret' });
  await callAuth(url, 'role/add', { name: 'app' }, token);
  const grant = { user: 'root', role: 'app' };
  await Promise.all([page.waitForResponse('**/authenticate'), callAuth(url, 'user/grant', grant, token)]);
  await useConsole(page);
});

test('under quorate etcd with authentication, the page tells unknown from down', withProcesses, async (t) => {
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => cluster.remove());
  await cluster.bootstrap(3, (member, all) => [process.execPath, CLI, ...etcdCommand(member, all)]);
  for (const url of cluster.urls)
    await until(`${url} is ready`, async () => (await fetch(`${url}/readyz`)).ok, { retryOnError: true });
  const statuses = await Promise.all(cluster.urls.map(async (url) => (await fetch(`${url}/v1/status`)).text()));
  const follower = cluster.members[statuses.findIndex((status) => status.includes('"role":"Follower"'))]!;
  await enableAuth(follower.url);
  const page = await openPage(t, follower.url);
  await logIn(page, 'root', 'secret');
  await page.click('#cluster-tab');

  await t.test('the leader is named, and peers that deny their status are not unreachable', async () => {
    await page.locator('#log-rows .note:not(:empty)', { hasNotText: 'no status' }).nth(1).waitFor();
    assert.equal(await page.locator('#ring .role-unreachable').count(), 0);
    const name = await page.locator('#ring .role-leader .name').textContent();
    await page.locator('[data-fact="leader"]', { hasText: name! }).waitFor();
    const leader = cluster.members.find((member) => member !== follower && member.name === name);
    const killed = leader ?? cluster.members.find((member) => member !== follower)!;
    await cluster.kill(killed);
    await page.locator('#ring .role-unreachable', { hasText: killed.name }).waitFor();
    await page.locator('#ring .role-leader', { hasNotText: killed.name }).waitFor();
  });

  await t.test('a login without a quorum says why it fails', async () => {
    for (const member of cluster.members) if (member !== follower) await cluster.kill(member);
    await page.click('#keys-tab');
    await page.click('#log-out');
    await logIn(page, 'root', 'secret');
    const note = page.locator('#log-in-note.bad:not(:empty)');
    assert.match((await note.textContent())!, /Nobody can log in .* only a quorum can confirm/);
    for (const member of cluster.members) if (member !== follower) cluster.restart(member);
    await page.locator('#log-in-note', { hasText: 'available again' }).waitFor({ timeout: 120_000 });
  });
});
