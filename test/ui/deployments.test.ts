// @test {"releaseOnly": true}

/** Tests the console of real members with authentication: behind a proxy with TLS, and under `quorate etcd`. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import test from 'node:test';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { etcdCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';
import { deleteOpenKey, logIn, noticeOf, openKey, renameOpenKey, rowOf } from './keys-page.ts';
import { openPage } from './open-page.ts';
import { startProxy } from './start-proxy.ts';

const withProcesses = { timeout: 300_000 };

async function enableAuth(url: string): Promise<void> {
  for (const [path, request] of [
    ['user/add', { name: 'root', password: 'secret' }],
    ['role/add', { name: 'root' }],
    ['user/grant', { user: 'root', role: 'root' }],
    ['enable', {}],
  ] as const) {
    const response = await fetch(`${url}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(request) });
    assert.equal(response.status, 200, await response.text());
  }
}

test('a user logs in and edits behind a proxy with TLS and a path prefix', withProcesses, async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const { url } = cluster.members[0]!;
  await cluster.client().put('a', 'old');
  await enableAuth(url);
  const paths = makeTlsPaths(t);
  await issue(await makeCa('test CA'), paths, ['db.example.com']);
  const tls = { cert: await readFile(paths.certPath), key: await readFile(paths.keyPath) };
  const port = await startProxy(
    t,
    url,
    (request) => ({
      path: request.url!.replace(/^\/db/, ''),
      headers: { ...request.headers, host: new URL(url).host },
    }),
    tls,
  );
  const page = await openPage(t, `https://db.example.com:${port}/db`, '', { ignoreHTTPSErrors: true });
  const login = page.waitForResponse('**/authenticate');
  await logIn(page, 'root', 'secret');
  const { token } = await (await login).json();
  const { iat, exp } = JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString());
  assert.equal(Math.round(exp - iat), 300);
  await openKey(page, 'old');
  await page.fill('#editor-value', 'new');
  await renameOpenKey(page, 'b');
  await openKey(page, 'new');
  await deleteOpenKey(page);
  await page.click('text=Undo');
  await noticeOf(page, 'Restored 1 key.');
  await rowOf(page, 'new').waitFor();
  await page.locator('#connection.live').waitFor();
  await page.click('#load-tab');
  await page.getByLabel('Hosts').waitFor();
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
  });
});
