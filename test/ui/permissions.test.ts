/** Tests the folders and the buttons that the console offers to a restricted user. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { enableAuth } from '../../node/etcd/testing/enable-auth.ts';
import {
  breadcrumbOf,
  deleteOpenKey,
  editorErrorOf,
  noteOf,
  openKey,
  renameOpenKey,
  rowOf,
  rowTexts,
  waitForClosedEditor,
} from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

const [READ, WRITE, READWRITE] = [0, 1, 2];

type Grant = readonly [permType: number, key: string, end: string];

/** Opens the login form. The user has one role for each grant, and the key `app/a` has two versions. */
async function start(t: TestContext, place: string, grants: readonly Grant[]) {
  const etcd = await enableAuth(t);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'ann', password: 'p' });
  let roleCount = 0;
  const grant = async ([permType, key, end]: Grant) => {
    const name = `role${roleCount++}`;
    const perm = { permType, key: Buffer.from(key), range_end: Buffer.from(end) };
    await etcd.asRoot('RoleAdd', 'AuthRoleAddRequest', { name });
    await etcd.asRoot('RoleGrantPermission', 'AuthRoleGrantPermissionRequest', { name, perm });
    await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'ann', role: name });
  };
  for (const one of grants) await grant(one);
  for (const value of ['old', 'kept'])
    await etcd.asRootOf('KV/Put', 'PutRequest', { key: Buffer.from('app/a'), value: Buffer.from(value) });
  return { page: await openPage(t, etcd.url, place), grant };
}

async function logIn(page: Page): Promise<void> {
  await page.fill('#user-name', 'ann');
  await page.fill('#password', 'p');
  await page.press('#password', 'Enter');
}

test('prefix grants are folders, also after a save through a link', inBrowser, async (t) => {
  const { page } = await start(t, '#key=app/a', [
    [READ, 'teams/é/', 'teams/é0'],
    [READWRITE, 'app/', 'app0'],
    [READ, 'app/', 'app0'],
  ]);
  await logIn(page);
  await page.fill('#editor-key', 'app0');
  assert.equal(await page.isDisabled('#editor-save'), true);
  assert.equal(await page.textContent('#editor-hints'), 'You have no write permission for app0.');
  await renameOpenKey(page, 'app/b');
  await waitForClosedEditor(page);
  await noteOf(page, 'You have access to');
  assert.deepEqual(await rowTexts(page), ['app/(read and write access)', 'teams/é/(read access)']);
  assert.equal(await page.locator('#keys-note.bad').count(), 0);
  await page.click('text=teams/é/');
  await noteOf(page, '0 keys');
  await breadcrumbOf(page, 'teams/').click();
  await noteOf(page, 'You have access to');
  assert.deepEqual(await rowTexts(page), ['teams/é/(read access)']);
});

test("writes are disabled until the user's roles cover them", inBrowser, async (t) => {
  const { page, grant } = await start(t, '#prefix=app/', [[READ, '\0', '\0']]);
  await logIn(page);
  await openKey(page, 'kept');
  await page.click('#history summary');
  for (const button of ['#new-key', '#delete-folder', '#editor-save', '#editor-delete', '#history-rows button'])
    await page.locator(`${button}:disabled`).waitFor();
  assert.deepEqual([await page.isEditable('#editor-key'), await page.isEditable('#editor-value')], [false, false]);
  await page.click('#editor-close');

  await grant([WRITE, 'app/a', '\0']);
  await openKey(page, 'kept');
  await page.fill('#editor-value', 'changed');
  await page.click('#editor-save');
  await rowOf(page, 'changed').waitFor();
  await page.locator('#new-key:enabled').waitFor();
  assert.equal(await page.isDisabled('#delete-folder'), true);

  await grant([WRITE, 'app/', 'app/a']);
  await page.locator('#delete-folder:enabled').waitFor();
});

test('with unknown permissions, the user sees why each change fails, and gets no Undo', inBrowser, async (t) => {
  const { page } = await start(t, '#prefix=app/', [[READ, 'app/', 'app0']]);
  await page.route('**/v3/auth/role/get', (route) => route.abort());
  await logIn(page);
  for (const change of [
    () => page.keyboard.press('Control+Enter'),
    () => renameOpenKey(page, 'app/b'),
    () => deleteOpenKey(page),
  ]) {
    await openKey(page, 'kept');
    await change();
    await editorErrorOf(page, 'lacks write permission');
    await page.fill('#editor-key', 'app/a');
    await page.click('#editor-close');
  }
  page.on('dialog', (dialog) => void dialog.accept());
  const [alert] = await Promise.all([
    page.waitForEvent('dialog', (one) => one.type() === 'alert'),
    page.click('#delete-folder'),
  ]);
  assert.match(alert.message(), /lacks write permission/);
  await noteOf(page, '1 key, revision 3');
  assert.equal(await page.textContent('#notices'), '');
  await breadcrumbOf(page, 'all keys').click();
  await noteOf(page, 'Enter a prefix that this user can read');
});
