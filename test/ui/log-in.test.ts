/** Tests that the web UI at /ui shows a user's keys only to that user. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { createClient } from '../../client/client.ts';
import { enableAuth } from '../../node/etcd/testing/enable-auth.ts';
import { logIn, noteOf, rowTexts, waitForClosedEditor } from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';
import { startProxy } from './start-proxy.ts';

const [READ, WRITE, READWRITE] = [0, 1, 2];

test('a user logs in and out when authentication is enabled', inBrowser, async (t) => {
  const etcd = await enableAuth(t);
  const changePassword = (password: string) =>
    etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', { name: 'app', password });
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'p' });
  await etcd.asRoot('RoleAdd', 'AuthRoleAddRequest', { name: 'app' });
  for (const [permType, key, end] of [
    [READWRITE, 'app/', 'app0'],
    [READ, 'b', 'd'],
    [WRITE, 'inbox/', 'inbox0'],
    [READ, 'motd', ''],
  ] as const) {
    const perm = { permType, key: Buffer.from(key), range_end: Buffer.from(end) };
    await etcd.asRoot('RoleGrantPermission', 'AuthRoleGrantPermissionRequest', { name: 'app', perm });
  }
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'app', role: 'app' });
  await etcd.asRootOf('KV/Put', 'PutRequest', { key: Buffer.from('app/a'), value: Buffer.from('secret') });

  const page = await openPage(t, etcd.url);
  const note = (text: string) => page.locator('#keys-note', { hasText: text }).waitFor();
  await note('authentication is enabled: log in');
  await logIn(page, 'app', 'wrong');
  await page.locator('#log-in-note', { hasText: 'invalid user ID or password' }).waitFor();
  await logIn(page, 'app', 'p');
  await note('You have access to');
  await page.locator('#key-rows').getByText('motd').click();
  await page.locator('#editor[open] #editor-title', { hasText: 'motd' }).waitFor();
  await page.click('#editor-close');
  await waitForClosedEditor(page);
  assert.deepEqual(await rowTexts(page), ['app/(read and write access)', '[b, d)(read access)', 'motd(read access)']);
  await page.click('#key-rows a');
  await note('1 key,');
  await page.fill('#prefix', 'other/');
  await page.press('#prefix', 'Enter');
  await note('You cannot read other/');
  assert.doesNotMatch((await rowTexts(page)).join(), /secret/, 'the rows of the previous prefix are gone');
  await page.click('#key-rows a');
  await note('1 key,');
  assert.equal(await page.locator('#log-in').isVisible(), false);

  // A grant invalidates the token, so the page logs in again automatically during a write.
  await page.locator('#key-rows tr').click();
  await page.fill('#editor-value', 'changed');
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'app', role: 'root' });
  await page.click('#editor-save');
  await page.locator('#key-rows tr', { hasText: 'changed' }).waitFor();

  await changePassword('new');
  await note('authentication is enabled: log in');
  assert.equal(await page.locator('#key-rows tr').count(), 0);
  await logIn(page, 'app', 'new');
  await note('1 key,');
  assert.equal(
    await page.evaluate('JSON.stringify([{ ...localStorage }, { ...sessionStorage }, document.cookie])'),
    '[{},{},""]',
  );
  await page.locator('#log-out', { hasText: 'log out app' }).click();
  await note('authentication is enabled: log in');
  assert.equal(await page.locator('#key-rows tr').count(), 0);

  await page.goto(`${etcd.url}/ui#key=app/a`);
  await logIn(page, 'app', 'new');
  await page.locator('#editor[open]').waitFor();
  assert.equal(await page.inputValue('#editor-value'), 'changed', 'a link to a key opens it after the login');
});

test('a user with one prefix follows a link through a path prefix, and edits a leased key', inBrowser, async (t) => {
  const etcd = await enableAuth(t);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'p' });
  await etcd.asRoot('RoleAdd', 'AuthRoleAddRequest', { name: 'app' });
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'app', role: 'app' });
  const root = createClient({ endpoints: [etcd.url], user: 'root', password: 'secret' });
  const { id: lease } = await root.grantLease(600);
  await root.put('app/a', 'old', { lease });
  const port = await startProxy(t, etcd.url, ({ url }) => ({ path: /^\/db(\/.*)/.exec(url!)?.[1] ?? '/unknown' }));

  // The page itself would encode the slash.
  const page = await openPage(t, `http://127.0.0.1:${port}/db`, '#prefix=app/');
  await logIn(page, 'app', 'p');
  await noteOf(page, 'You cannot read any keys');
  const perm = { permType: READWRITE, key: Buffer.from('app/'), range_end: Buffer.from('app0') };
  await etcd.asRoot('RoleGrantPermission', 'AuthRoleGrantPermissionRequest', { name: 'app', perm });
  await page.locator('#key-rows tr .name').click();
  await page.locator('#editor-lease', { hasText: 'expires in' }).waitFor();
  await page.fill('#editor-value', 'new');
  await page.click('#editor-save');
  await page.locator('#key-rows tr', { hasText: 'new' }).waitFor();
  assert.equal(new URL(page.url()).pathname, '/db/ui');
});
