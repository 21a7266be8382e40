// @test {"releaseOnly": true}

/** Tests how a login to the console is renewed, and how it ends. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { Page, Route } from 'playwright-core';
import { createClient } from '../../client/index.ts';
import { bearer, enableAuth } from '../../node/etcd/testing/enable-auth.ts';
import { SimpleTokens } from '../../node/server/auth/user-tokens.ts';
import { deleteOpenKey, editorErrorOf, logIn, noticeOf, openKey, rowOf, waitForClosedEditor } from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

/** Lets a test advance the time at which tokens are issued and checked. */
class ShiftedTokens extends SimpleTokens {
  aheadMs = 0;

  override issue(...[state, user, nowMs, ...rest]: Parameters<SimpleTokens['issue']>): string {
    return super.issue(state, user, nowMs + this.aheadMs, ...rest);
  }

  override userOf(...[state, token, nowMs]: Parameters<SimpleTokens['userOf']>) {
    return super.userOf(state, token, nowMs + this.aheadMs);
  }
}

/** Opens the console. The user `ann` has the password `p` and the root role. */
async function start(t: TestContext) {
  const tokens = new ShiftedTokens();
  const etcd = await enableAuth(t, tokens);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'ann', password: 'p' });
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'ann', role: 'root' });
  const root = createClient({ endpoints: [etcd.url], user: 'root', password: 'secret' });
  for (const key of ['first', 'second']) await root.put(key, 'stored');
  const setPassword = (password: string) =>
    etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', { name: 'ann', password });
  const disableAuth = () => etcd.asRoot('AuthDisable', 'AuthDisableRequest', {});
  const addReader = async (name: string, key: string) => {
    await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name, password: 'p' });
    await etcd.asRoot('RoleAdd', 'AuthRoleAddRequest', { name });
    await etcd.asRoot('RoleGrantPermission', 'AuthRoleGrantPermissionRequest', {
      name,
      perm: { key: Buffer.from(key) },
    });
    await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: name, role: name });
  };
  return { url: etcd.url, tokens, root, addReader, setPassword, disableAuth, page: await openPage(t, etcd.url) };
}

/** Does what the renewal timer does. */
const renewNow = (page: Page) => page.evaluate("import('/ui/api/user.js').then((user) => user.logInAgain())");

/** Resolves with the next request that has this method and URL, before it reaches the member. */
async function hold(page: Page, method: string, url: RegExp, act: () => Promise<unknown>): Promise<Route> {
  const held = Promise.withResolvers<Route>();
  let isUsed = false;
  await page.route(url, (route) => {
    if (isUsed || route.request().method() !== method) return route.fallback();
    isUsed = true;
    return held.resolve(route);
  });
  await act();
  return held.promise;
}

test('the page renews its token, which expires five minutes after the logout', inBrowser, async (t) => {
  const { url, tokens, page } = await start(t);
  await logIn(page, 'ann', 'p');
  await rowOf(page, 'first').waitFor();
  tokens.aheadMs += 300_000;
  const reply = page.waitForResponse('**/authenticate');
  await openKey(page, 'first');
  assert.equal(await page.inputValue('#editor-value'), 'stored');
  const { token } = await (await reply).json();
  await page.click('#editor-close');
  await waitForClosedEditor(page);
  await page.click('#log-out');
  await page.locator('#log-in').waitFor();
  const status = async () => (await fetch(`${url}/v1/kv/first`, { headers: bearer(token) })).status;
  assert.equal(await status(), 200);
  tokens.aheadMs += 300_000;
  assert.equal(await status(), 401);
});

test('a refused login ends the session, and keeps an unsaved edit only for its user', inBrowser, async (t) => {
  const { root, setPassword, page } = await start(t);
  const saveWithOldPassword = async (text: string, newPassword: string): Promise<void> => {
    await openKey(page, 'first');
    await page.fill('#editor-value', text);
    await setPassword(newPassword);
    await page.keyboard.press('Control+Enter');
    await page.locator('#editor').waitFor({ state: 'hidden' });
    await page.locator('#log-in-note', { hasText: 'Log in again' }).waitFor();
  };
  await logIn(page, 'ann', 'p');
  await openKey(page, 'second');
  await deleteOpenKey(page);
  await noticeOf(page, 'Undo');
  await saveWithOldPassword('edit of ann', 'new');
  assert.deepEqual([await page.textContent('#notices'), await page.textContent('#key-rows')], ['', '']);
  await setPassword('p');
  await Promise.all([
    page.waitForResponse((response) => response.url().includes('v1/kv') && response.status() === 401),
    page.click('#filter button[type=submit]'),
  ]);
  assert.equal(await page.isVisible('#log-out'), false, 'the old password is forgotten');

  await logIn(page, 'ann', 'p');
  await page.click('#editor-save');
  await waitForClosedEditor(page);
  assert.equal((await root.get('first'))?.value, 'edit of ann');

  await saveWithOldPassword('private draft', 'newer');
  await logIn(page, 'root', 'secret');
  await page.locator('#editor[open]').waitFor();
  assert.equal(await page.inputValue('#editor-value'), 'edit of ann');
});

test('every tab has the login form and the logout', inBrowser, async (t) => {
  const { url, page } = await start(t);
  await page.goto(`${url}/ui#load`);
  await page.reload();
  await logIn(page, 'ann', 'p');
  await page.getByLabel('Hosts').waitFor();
  await page.click('#cluster-tab');
  await page.click('#log-out');
  await page.locator('#log-in').waitFor();
});

test('a write of an ended session is not repeated as the next user', inBrowser, async (t) => {
  const { url, root, setPassword, page } = await start(t);
  await root.put('app/a', 'stored');
  await page.goto(`${url}/ui#prefix=app/`);
  await logIn(page, 'ann', 'p');
  page.once('dialog', (question) => void question.accept());
  const deletion = await hold(page, 'POST', /v1\/txn/, () => page.click('#delete-folder'));
  await setPassword('new');
  await renewNow(page);
  await logIn(page, 'root', 'secret');
  await rowOf(page, 'stored').waitFor();
  const failure = page.waitForEvent('dialog').then((alert) => alert.dismiss());
  await deletion.continue();
  await Promise.race([failure, page.locator('#keys-note', { hasText: '0 keys' }).waitFor()]);
  assert.equal((await root.get('app/a'))?.value, 'stored');
});

test('a delete that outlives its session leaves no Undo line', inBrowser, async (t) => {
  const { setPassword, page } = await start(t);
  await logIn(page, 'ann', 'p');
  await openKey(page, 'first');
  const deletion = await hold(page, 'DELETE', /v1\/kv/, () => deleteOpenKey(page));
  const response = await deletion.fetch();
  await setPassword('new');
  await renewNow(page);
  await deletion.fulfill({ response });
  await page.locator('#editor').waitFor({ state: 'hidden' });
  assert.equal(await page.textContent('#notices'), '');
});

test('the end of a session forgets the admin token', inBrowser, async (t) => {
  const { setPassword, page } = await start(t);
  await logIn(page, 'ann', 'p');
  await rowOf(page, 'first').waitFor();
  await page.route('**/v1/top', (route) =>
    route.fulfill({ status: 403, json: { error: { code: 'permission_denied' } } }),
  );
  await page.click('#load-tab');
  await page.fill('#admin-token', 'admin');
  await hold(page, 'GET', /v1\/top/, () => page.press('#admin-token', 'Enter'));
  // A refusal would also make the page forget the token.
  await page.route('**/v1/top', () => {});
  await Promise.all([
    page.waitForRequest((request) => request.url().endsWith('v1/top') && !request.headers()['authorization']),
    setPassword('new').then(() => renewNow(page)),
  ]);
});

test('a key that was read before the session ended does not open after it', inBrowser, async (t) => {
  const { setPassword, page } = await start(t);
  await Promise.all([page.waitForResponse('**/user/get'), logIn(page, 'ann', 'p')]);
  const permissions = await hold(page, 'POST', /user\/get/, () => rowOf(page, 'first').locator('.name').click());
  await setPassword('new');
  await renewNow(page);
  await permissions.continue();
  await page.locator('#keys-note', { hasText: 'log in' }).waitFor();
  await (await permissions.request().response())?.finished();
  await page.evaluate('new Promise(requestAnimationFrame)');
  assert.equal(await page.inputValue('#editor-value'), '');
});

test('an unsaved edit survives disabling authentication', inBrowser, async (t) => {
  const { url, disableAuth, page } = await start(t);
  await logIn(page, 'ann', 'p');
  await openKey(page, 'first');
  await page.fill('#editor-value', 'edit of ann');
  await disableAuth();
  // The member refuses the next renewal, and nobody can log in again.
  await renewNow(page);
  await page.locator('#log-out').waitFor({ state: 'hidden' });
  await page.click('#editor-save');
  await waitForClosedEditor(page);
  assert.equal(await (await fetch(`${url}/v1/kv/first`)).text(), 'edit of ann');
});

test("following a link to the member's endpoints keeps the session", inBrowser, async (t) => {
  const { page } = await start(t);
  await logIn(page, 'ann', 'p');
  await page.click('#cluster-tab');
  for (const name of ['all metrics', 'status', 'readiness']) {
    const request = page.context().waitForEvent('request', (one) => one.isNavigationRequest());
    await page.getByRole('link', { name, exact: true }).click();
    await request;
    await page.bringToFront();
    assert.equal(await page.isVisible('#log-out'), true, name);
  }
});

test(
  'a user without permissions is told what to do, and may write once authentication is off',
  inBrowser,
  async (t) => {
    const { url, page, addReader, disableAuth } = await start(t);
    await addReader('bob', 'first');
    await page.goto(`${url}/ui#key=second`);
    await logIn(page, 'bob', 'p');
    await editorErrorOf(page, 'Ask an administrator for access.');
    await page.click('#editor-close');
    await waitForClosedEditor(page);
    await page.click('#load-tab');
    await logIn(page, 'ann', 'p');
    await page.getByLabel('Hosts').waitFor();
    assert.deepEqual([await page.textContent('#log-out'), await page.isVisible('#log-in')], ['log out ann', false]);

    await page.goto(`${url}/ui#key=first`);
    await page.reload();
    await logIn(page, 'bob', 'p');
    await page.locator('#editor-hints', { hasText: 'You have no write permission' }).waitFor();
    await disableAuth();
    await page.fill('#editor-value', 'edit of bob');
    await page.click('#editor-save');
    await rowOf(page, 'edit of bob').waitFor();
    assert.equal(await page.isEnabled('#new-key'), true);
  },
);
