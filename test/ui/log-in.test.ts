/** Tests that the web UI at /ui shows a user's keys only to that user. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { enableAuth } from '../../node/etcd/testing/enable-auth.ts';
import { inBrowser, openPage } from './open-page.ts';

test('a user logs in and out when authentication is enabled', inBrowser, async (t) => {
  const etcd = await enableAuth(t);
  const changePassword = (password: string) =>
    etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', { name: 'app', password });
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', password: 'p' });
  await etcd.asRoot('RoleAdd', 'AuthRoleAddRequest', { name: 'app' });
  const [READ, WRITE, READWRITE] = [0, 1, 2];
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
  const logIn = async (password: string): Promise<void> => {
    await page.fill('#user-name', 'app');
    await page.fill('#password', password);
    await page.press('#password', 'Enter');
  };
  await note('authentication is enabled: log in');
  await logIn('wrong');
  await page.locator('#log-in-note', { hasText: 'invalid user ID or password' }).waitFor();
  await logIn('p');
  await note("user 'app' lacks read permission on the whole keyspace");
  await page.locator('#grants').getByText('motd').click();
  await page.locator('#editor[open] #editor-title', { hasText: 'motd' }).waitFor();
  await page.click('#editor-close');
  assert.deepEqual(await page.locator('#grants > *').allTextContents(), ['app/', '[b, d)', 'motd']);
  await page.click('#grants a');
  await note('1 key,');
  await page.fill('#prefix', 'other/');
  await page.press('#prefix', 'Enter');
  await note('lacks read permission');
  assert.equal(await page.locator('#key-rows tr').count(), 0, 'the rows of the previous prefix are gone');
  await page.click('#grants a');
  await note('1 key,');
  assert.equal(await page.locator('#log-in').isVisible(), false);

  // A grant invalidates the token, so the page logs in again automatically during a write.
  await page.locator('#key-rows tr').click();
  await page.fill('#editor-value', 'changed');
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'app', role: 'root' });
  await page.click('#editor-save');
  await page.locator('#key-rows tr', { hasText: 'changed' }).waitFor();

  await changePassword('new');
  await page.click('#filter button[type=submit]');
  await note('authentication is enabled: log in');
  assert.equal(await page.locator('#key-rows tr').count(), 0);
  await logIn('new');
  await note('1 key,');
  assert.equal(
    await page.evaluate('JSON.stringify([{ ...localStorage }, { ...sessionStorage }, document.cookie])'),
    '[{},{},""]',
  );
  await page.locator('#log-out', { hasText: 'log out app' }).click();
  await note('authentication is enabled: log in');
  assert.equal(await page.locator('#key-rows tr').count(), 0);

  await page.goto(`${etcd.url}/ui#key=app/a`);
  await logIn('new');
  await page.locator('#editor[open]').waitFor();
  assert.equal(await page.inputValue('#editor-value'), 'changed', 'a link to a key opens it after the login');
});
