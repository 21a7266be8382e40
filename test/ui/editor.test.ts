// @test {"alwaysRunsInCi": true}

/** Tests the editor's navigation, renaming and saving. */
import assert from 'node:assert/strict';
import test from 'node:test';
import type { Route } from 'playwright-core';
import { createClient } from '../../client/index.ts';
import { enableAuth } from '../../node/etcd/testing/enable-auth.ts';
import {
  deleteOpenKey,
  editorErrorOf,
  noteOf,
  openKey,
  renameOpenKey,
  rowOf,
  startWith,
  storedUnder,
  waitForClosedEditor,
} from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

test('Back closes the editor, and otherwise leaves the folder', inBrowser, async (t) => {
  const api = await startWith(t, { 'app/a': 'first', 'app/b': 'second' });
  const page = await openPage(t, api.url);
  const closeWith = async (action: () => Promise<unknown>) => {
    await page.locator('#editor[open]').waitFor();
    await action();
    await waitForClosedEditor(page);
    assert.equal(await page.evaluate('location.hash'), '#prefix=app%2F');
  };
  await page.click('text=app/');
  for (const action of [
    () => page.click('#editor-close'),
    () => page.keyboard.press('Escape'),
    () => page.keyboard.press('Control+Enter'),
    () => page.goBack(),
    () => page.reload().then(() => page.click('#editor-close')),
    () => deleteOpenKey(page),
  ]) {
    await openKey(page, 'first');
    await closeWith(action);
  }
  await page.click('#new-key');
  await closeWith(() => page.goBack());
  await page.goBack();
  await rowOf(page, 'app/').waitFor();

  await page.goto('about:blank');
  await page.goto(`${api.url}/ui#prefix=app/&key=app/b`);
  await closeWith(() => page.click('#editor-close'));
  await page.goBack();
  assert.equal(page.url(), 'about:blank');
});

test('typing continues a short value, and starts at the top of a long one', inBrowser, async (t) => {
  const lines = 'a: 1\n'.repeat(300);
  const api = await startWith(t, { short: '100', long: lines });
  const page = await openPage(t, api.url);
  for (const [key, expected] of Object.entries({ short: '1000', long: `0${lines}` })) {
    await openKey(page, key);
    await page.keyboard.type('0');
    await page.keyboard.press('Control+Enter');
    await waitForClosedEditor(page);
    assert.equal(await storedUnder(api, key), expected);
  }
});

test("a save that fails late is not reported as the next key's conflict", inBrowser, async (t) => {
  const api = await startWith(t, { a: 'first', b: 'second' });
  const page = await openPage(t, api.url);
  await openKey(page, 'first');
  await api.put('/v1/kv/a', 'changed');
  const held = Promise.withResolvers<Route>();
  await page.route(/kv\?key=a/, held.resolve);
  await page.keyboard.press('Control+Enter');
  const save = await held.promise;
  await page.click('#editor-close');
  await openKey(page, 'second');
  const [alert] = await Promise.all([page.waitForEvent('dialog'), save.continue()]);
  assert.match(alert.message(), /^Your change to a failed: /);
  await alert.dismiss();
  assert.equal(await page.isVisible('#conflict'), false);
});

test('a second Ctrl+Enter during a save sends nothing', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'first' });
  const page = await openPage(t, api.url);
  await openKey(page, 'first');
  const released = Promise.withResolvers<void>();
  let saveCount = 0;
  await page.route(/kv\?key=a/, async (route) => {
    saveCount++;
    await released.promise;
    await route.continue();
  });
  await page.keyboard.press('Control+Enter');
  await page.keyboard.press('Control+Enter');
  released.resolve();
  await waitForClosedEditor(page);
  assert.equal(saveCount, 1);
});

test('a rename keeps the value and the lease, and overwrites nothing', inBrowser, async (t) => {
  const api = await startWith(t, { taken: 'other' });
  const client = createClient({ endpoints: [api.url] });
  const { id: lease } = await client.grantLease(600);
  await client.put('old', 'x', { lease });
  const page = await openPage(t, api.url);
  await openKey(page, 'old');
  for (const [name, error] of [
    ['taken', 'taken already exists'],
    ['old', 'a different name'],
    [`job/${lease}`, 'would act as a lock'],
  ] as const) {
    await renameOpenKey(page, name);
    await editorErrorOf(page, error);
  }
  const { revision } = await client.put('old', Uint8Array.of(255, 0), { lease });
  await renameOpenKey(page, 'new');
  await editorErrorOf(page, 'the key has changed');
  await page.fill('#editor-value', 'typed');
  await renameOpenKey(page, 'new');
  await editorErrorOf(page, 'save or discard');
  await page.fill('#editor-value', 'x');
  await page.click('#editor-close');
  await openKey(page, 'old');
  await renameOpenKey(page, 'new');
  await page.locator('#editor-title', { hasText: 'new' }).waitFor();
  const renamed = (await client.get('new'))!;
  assert.deepEqual(
    [renamed.valueBytes, renamed.lease, renamed.modRevision],
    [Uint8Array.of(255, 0), lease, revision + 1],
  );
  assert.deepEqual([await client.get('old'), await storedUnder(api, 'taken')], [null, 'other']);

  await client.put(`job/${lease}`, 'holder', { lease });
  await page.goto(`${api.url}/ui#key=job/${lease}`);
  await page.locator('#editor-title', { hasText: 'job/' }).waitFor();
  assert.equal(await page.isVisible('#editor-rename'), false);
});

test("Ctrl+Enter saves with a compressing proxy's ETag, and a login page is no success", inBrowser, async (t) => {
  const api = await startWith(t, { a: 'old' });
  const page = await openPage(t, api.url);
  await page.route(/kv\?key=a/, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, headers: { ...response.headers(), etag: `W/${response.headers()['etag']}` } });
  });
  await openKey(page, 'old');
  await page.fill('#editor-value', 'new');
  await page.route(/kv\?key=a/, (route) => route.fulfill({ contentType: 'text/html', body: 'Sign in' }), { times: 1 });
  await page.keyboard.press('Control+Enter');
  await editorErrorOf(page, 'a proxy returned a web page');
  await page.keyboard.press('Control+Enter');
  await rowOf(page, 'new').waitFor();
  assert.equal(await storedUnder(api, 'a'), 'new');
});

for (const removed of ['etag', 'x-quorate-']) {
  test(`renaming and saving keep the lease behind a proxy that removes ${removed} headers`, inBrowser, async (t) => {
    const { url } = await startWith(t, {});
    const client = createClient({ endpoints: [url] });
    const { id: lease } = await client.grantLease(600);
    await client.put('a', 'old', { lease });
    const page = await openPage(t, url);
    await page.route(/kv\?key=/, async (route) => {
      const response = await route.fetch();
      const kept = Object.entries(response.headers()).filter(([name]) => !name.startsWith(removed));
      await route.fulfill({ response, headers: Object.fromEntries(kept) });
    });
    await openKey(page, 'old');
    await renameOpenKey(page, 'renamed');
    await page.locator('#editor-title', { hasText: 'renamed' }).waitFor();
    assert.equal(await page.inputValue('#editor-value'), 'old');
    await page.fill('#editor-value', 'new');
    await page.click('#editor-save');
    await rowOf(page, 'new').waitFor();
    assert.equal((await client.get('renamed'))?.lease, lease);
  });
}

test('a user who may only read sees why each change fails, and gets no Undo', inBrowser, async (t) => {
  const etcd = await enableAuth(t);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'viewer', password: 'p' });
  await etcd.asRoot('RoleAdd', 'AuthRoleAddRequest', { name: 'viewer' });
  const perm = { permType: 0, key: Buffer.from('app/'), range_end: Buffer.from('app0') };
  await etcd.asRoot('RoleGrantPermission', 'AuthRoleGrantPermissionRequest', { name: 'viewer', perm });
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'viewer', role: 'viewer' });
  await etcd.asRootOf('KV/Put', 'PutRequest', { key: Buffer.from('app/a'), value: Buffer.from('kept') });
  const page = await openPage(t, etcd.url, '#prefix=app/');
  await page.fill('#user-name', 'viewer');
  await page.fill('#password', 'p');
  await page.press('#password', 'Enter');
  for (const change of [
    () => page.keyboard.press('Control+Enter'),
    () => renameOpenKey(page, 'app/b'),
    () => deleteOpenKey(page),
  ]) {
    await openKey(page, 'kept');
    await change();
    await editorErrorOf(page, 'lacks write permission');
    await page.click('#editor-close');
  }
  page.on('dialog', (dialog) => void dialog.accept());
  const [alert] = await Promise.all([
    page.waitForEvent('dialog', (one) => one.type() === 'alert'),
    page.click('#delete-folder'),
  ]);
  assert.match(alert.message(), /lacks write permission/);
  await noteOf(page, '1 key, revision 2');
  assert.equal(await page.textContent('#notices'), '');
});
