/** Tests the editor's navigation, renaming and saving. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { createClient } from '../../client/index.ts';
import {
  changedLines,
  deleteOpenKey,
  editorErrorOf,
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

test('a second Ctrl+Enter during a save sends nothing', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'first' });
  const page = await openPage(t, api.url);
  const released = Promise.withResolvers<void>();
  let saveCount = 0;
  await page.route(/kv\?key=a/, async (route) => {
    if (route.request().method() === 'PUT') {
      saveCount++;
      await released.promise;
    }
    await route.continue();
  });
  await openKey(page, 'first');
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
    ['', 'enter a name'],
    [`job/${lease}`, 'would act as a lock'],
  ] as const) {
    await renameOpenKey(page, name);
    await editorErrorOf(page, error);
  }
  const { revision } = await client.put('old', Uint8Array.of(255, 0), { lease });
  await renameOpenKey(page, 'new');
  await editorErrorOf(page, 'the key has changed');
  assert.equal(await page.textContent('#conflict-override'), 'overwrite with my value and rename');
  await page.click('#conflict-abandon');
  await page.click('text=save and rename');
  await waitForClosedEditor(page);
  const renamed = (await client.get('new'))!;
  assert.deepEqual(
    [renamed.valueBytes, renamed.lease, renamed.modRevision],
    [Uint8Array.of(255, 0), lease, revision + 1],
  );
  assert.deepEqual([await client.get('old'), await storedUnder(api, 'taken')], [null, 'other']);

  await client.put(`job/${lease}`, 'holder', { lease });
  await page.goto(`${api.url}/ui#key=job/${lease}`);
  await page.locator('#editor-title', { hasText: 'job/' }).waitFor();
  assert.equal(await page.isEditable('#editor-key'), false);
});

test('one save applies the name and the value, and Enter in the name only moves to the value', inBrowser, async (t) => {
  const api = await startWith(t, {});
  const client = createClient({ endpoints: [api.url] });
  const page = await openPage(t, api.url);
  await page.click('#new-key');
  for (const [name, value, revision] of [
    ['old', 'x', 2],
    ['new', 'xx', 3],
  ] as const) {
    await page.fill('#editor-key', name);
    for (const key of ['Enter', 'x', 'Control+Enter']) await page.keyboard.press(key);
    await waitForClosedEditor(page);
    const saved = await client.get(name);
    assert.deepEqual([saved?.value, saved?.modRevision, await client.count()], [value, revision, 1]);
    await openKey(page, name);
  }

  await page.fill('#editor-key', 'unsaved');
  await page.click('#editor-close');
  assert.equal(await page.textContent('#editor-close'), 'discard changes');
  assert.equal(await page.isDisabled('#editor-delete'), true);
  await page.fill('#editor-key', 'new');
  assert.equal(await page.textContent('#editor-save'), 'save');

  await client.delete('new');
  await renameOpenKey(page, 'recreated');
  await page.click('text=create with my value');
  await waitForClosedEditor(page);
  assert.deepEqual([await storedUnder(api, 'recreated'), await client.count()], ['xx', 1]);
});

test('a rename keeps the bytes of a value that is previewed or reformatted', inBrowser, async (t) => {
  const values = { large: JSON.stringify(['x'.repeat(1_500_000)]), mixed: ' a\r\nb\n', json: '{"a": 1}' };
  const api = await startWith(t, values);
  const page = await openPage(t, api.url);
  for (const [key, value] of Object.entries(values)) {
    await openKey(page, key);
    await renameOpenKey(page, `${key}2`);
    await waitForClosedEditor(page);
    assert.ok((await storedUnder(api, `${key}2`)) === value, key);
  }
});

test('an unedited name keeps its bytes, even if a field cannot hold them', inBrowser, async (t) => {
  const keys = ['%FFk', 'k%0A', '%20k%20', '%EF%BB%BFk'];
  const api = await startWith(t, Object.fromEntries(keys.map((key) => [key, key])));
  const page = await openPage(t, api.url);
  for (const key of keys) {
    await openKey(page, key);
    await page.keyboard.type('!');
    await page.click('#editor-save');
    await waitForClosedEditor(page);
    assert.equal(await storedUnder(api, key), `${key}!`);
  }
  await openKey(page, 'k%0A');
  await renameOpenKey(page, 'k');
  await waitForClosedEditor(page);
  assert.deepEqual([await storedUnder(api, 'k'), (await api.request('/v1/kv/k%0A')).status], ['k%0A!', 404]);
});

test('outer whitespace is marked, but never in a field', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'on', b: 'on', c: '\to n ', d: '  ', e: 'on\\x0a' });
  await api.put('/v1/kv/b', 'on\n');
  const page = await openPage(t, api.url);
  const texts = (selector: string) => page.locator(selector).allTextContents();
  await openKey(page, 'b');
  assert.deepEqual(await texts('#key-rows .value'), ['on', 'on\\x0a', '\\x09o n\\x20', '\\x20\\x20', 'on\\x5cx0a']);
  assert.equal(await page.inputValue('#editor-value'), 'on\n');
  assert.equal(await page.textContent('#editor-hints'), 'The value ends with whitespace (\\x0a).');
  await page.click('#history summary');
  await page.getByLabel('compare').nth(1).check();
  assert.deepEqual(await texts('#history-rows code'), ['on\\x0a', 'on']);
  assert.deepEqual(await changedLines(page, '#difference'), ['- on', '+ on\\x0a']);
  await page.fill('#editor-value', 'on');
  await page.fill('#editor-key', ' b');
  assert.equal(await page.textContent('#editor-hints'), 'The name starts with whitespace (\\x20).');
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
    await openKey(page, 'renamed');
    assert.equal(await page.inputValue('#editor-value'), 'old');
    await page.fill('#editor-value', 'new');
    await page.click('#editor-save');
    await rowOf(page, 'new').waitFor();
    assert.equal((await client.get('renamed'))?.lease, lease);
  });
}
