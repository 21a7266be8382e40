// @test {"releaseOnly": true}

/** Tests the console's writes when they conflict, are slow, or lose their response. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import test from 'node:test';
import type { Page, Route } from 'playwright-core';
import { createClient } from '../../client/index.ts';
import {
  changedLines,
  deleteOpenKey,
  editorErrorOf,
  editorNoteOf,
  noticeOf,
  openKey,
  renameOpenKey,
  rowOf,
  startWith,
  storedUnder,
  waitForClosedEditor,
} from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

const restoreButtonOf = (page: Page, hasText: string) =>
  page.locator('#history-rows li', { hasText }).getByText('restore');

/** Passes the next write to `handle` instead of the member. */
async function interceptWrite(page: Page, handle: (route: Route) => unknown): Promise<void> {
  let isUsed = false;
  await page.route('**/v1/{kv,txn}*', (route) => {
    if (isUsed || route.request().method() === 'GET') return route.fallback();
    isUsed = true;
    return handle(route);
  });
}

/** Saves, and returns the request before it reaches the member. */
async function holdSave(page: Page): Promise<Route> {
  const held = Promise.withResolvers<Route>();
  await interceptWrite(page, held.resolve);
  await page.keyboard.press('Control+Enter');
  return held.promise;
}

const loseResponse = (page: Page) => interceptWrite(page, (route) => route.fetch().then(() => route.abort()));

test('a restore that conflicts still writes the value that the user chose', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'GOOD' });
  await api.put('/v1/kv/a', 'BAD');
  const page = await openPage(t, api.url, '#key=a');
  await page.click('#history summary');
  await restoreButtonOf(page, 'GOOD').waitFor();
  await api.put('/v1/kv/a', 'COLLEAGUE');
  await restoreButtonOf(page, 'GOOD').click();
  await Promise.all([
    page.waitForResponse((response) => response.request().method() === 'PUT' && response.ok()),
    page.getByRole('button', { name: 'overwrite with' }).click(),
  ]);
  assert.equal(await storedUnder(api, 'a'), 'GOOD');
});

test('a refused restore comes into view, and repeating it overwrites nothing', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'oldest' });
  for (let at = 0; at < 18; at++) await api.put('/v1/kv/a', `value ${at}`);
  const page = await openPage(t, api.url, '#key=a');
  await page.click('#history summary');
  await page.click('#history-older');
  await restoreButtonOf(page, 'oldest').waitFor();
  await api.put('/v1/kv/a', 'theirs');
  for (let round = 0; round < 2; round++) {
    await restoreButtonOf(page, 'oldest').click();
    await editorErrorOf(page, 'the key has changed');
    assert.deepEqual(await changedLines(page), ['- theirs', '+ oldest']);
    const { y, height } = (await page.locator('#conflict').boundingBox())!;
    assert.ok(y > 0 && y + height < 900, `the conflict is at ${y}`);
  }

  assert.equal(await storedUnder(api, 'a'), 'theirs');
  await page.fill('#editor-value', 'typed');
  assert.doesNotMatch((await page.textContent('#editor-note'))!, /Not restored/);
});

test('text that is typed during a slow save stays, and can be saved next', inBrowser, async (t) => {
  const api = await startWith(t, { a: '1' });
  const page = await openPage(t, api.url, '#key=a');
  await page.fill('#editor-key', 'b');
  await page.focus('#editor-value');
  const save = await holdSave(page);
  await page.keyboard.type('2');
  await save.continue();
  await rowOf(page, 'b').waitFor();
  assert.deepEqual([await page.isVisible('#editor'), await page.inputValue('#editor-value')], [true, '12']);
  await editorNoteOf(page, 'not saved yet');
  assert.equal(await page.evaluate('location.hash'), '#key=b');
  await page.keyboard.press('Control+Enter');
  await waitForClosedEditor(page);
  assert.equal(await storedUnder(api, 'b'), '12');
});

test('a running save is shown, and cannot be discarded', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'old' });
  const page = await openPage(t, api.url);
  await openKey(page, 'old');
  await page.fill('#editor-value', 'new');
  const save = await holdSave(page);
  assert.equal(await page.isDisabled('#editor-close'), true);
  for (let presses = 0; presses < 3; presses++) await page.keyboard.press('Escape');
  await page.evaluate("new Promise((resolve) => { addEventListener('hashchange', resolve); history.back(); })");
  await page.waitForURL(/key=a/);
  await page.locator('#editor[open] #editor-note', { hasText: 'Saving' }).waitFor();
  await save.continue();
  await waitForClosedEditor(page);
  assert.equal(await storedUnder(api, 'a'), 'new');
});

test('a write whose response is lost succeeds, and is applied once', inBrowser, async (t) => {
  const api = await startWith(t, { 'app/a': 'old', 'app/z': 'other' });
  const page = await openPage(t, api.url, '#prefix=app/');
  const changes = {
    old: () => page.fill('#editor-value', 'new').then(() => page.click('#editor-save')),
    new: () => renameOpenKey(page, 'app/b'),
    other: () => deleteOpenKey(page),
  };
  for (const [value, change] of Object.entries(changes)) {
    await openKey(page, value);
    await loseResponse(page);
    await change();
    await page.locator('#editor').waitFor({ state: 'hidden' });
    await waitForClosedEditor(page);
  }
  await interceptWrite(page, async (route) => {
    await route.fetch();
    await api.put('/v1/kv/app/later', 'kept');
    await route.fulfill({ status: 502, body: 'Bad Gateway' });
  });
  page.once('dialog', (question) => void question.accept());
  await page.click('#delete-folder');
  await noticeOf(page, 'Deleted 1 key under app/.');
  await loseResponse(page);
  await page.click('text=Undo');
  await noticeOf(page, 'Restored 1 key.');
  assert.deepEqual([await storedUnder(api, 'app/b'), await storedUnder(api, 'app/later')], ['new', 'kept']);
});

test('a refusal after a lost response is reported as an unknown outcome', inBrowser, async (t) => {
  const page = await openPage(t, (await startWith(t, { a: 'old' })).url, '#key=a');
  const refuse = (status: number, code: string) =>
    interceptWrite(page, (route) => route.fulfill({ status, json: { error: { code, message: code } } }));
  await page.fill('#editor-value', 'new');
  await refuse(503, 'no_leader');
  await page.click('#editor-save');
  await editorErrorOf(page, 'Not saved: no_leader');
  // The handler that is registered last runs first.
  await refuse(507, 'no_space');
  await refuse(503, 'no_leader');
  await refuse(504, 'timeout');
  await page.click('#editor-save');
  await editorErrorOf(page, 'may or may not have been applied: no_space');
  assert.equal(await page.inputValue('#editor-value'), 'new');
});

test('a conflict shows the difference, and survives a repeated Ctrl+Enter', inBrowser, async (t) => {
  const config = (port: number, host = 'a') => JSON.stringify({ text: 'x'.repeat(25_000), host, port });
  const api = await startWith(t, { a: config(80) });
  const page = await openPage(t, api.url, '#key=a');
  await page.fill('#editor-value', config(81));
  await api.put('/v1/kv/a', config(80, 'b'));
  await page.keyboard.press('Control+Enter');
  await page.locator('#conflict').waitFor();
  await page.keyboard.press('Control+Enter');
  const difference = ['-   "host": "b",', '-   "port": 80', '+   "host": "a",', '+   "port": 81'];
  assert.deepEqual(await changedLines(page), difference);
  const [download] = await Promise.all([page.waitForEvent('download'), page.click('#editor-download')]);
  assert.ok((await readFile(await download.path(), 'utf8')) === config(80, 'b'));
  await page.dblclick('#conflict-abandon');
  assert.ok((await page.inputValue('#editor-value')) === config(81), 'discarding needs a confirmation');

  await page.fill('#editor-value', config(81, 'b'));
  assert.deepEqual(await changedLines(page), ['-   "port": 80', '+   "port": 81']);
  await page.click('text=overwrite with my value');
  await waitForClosedEditor(page);
  assert.ok((await storedUnder(api, 'a')) === config(81, 'b'));
});

test('a key keeps its lease when it is created again, unless the user makes it permanent', inBrowser, async (t) => {
  const { url } = await startWith(t, {});
  const client = createClient({ endpoints: [url] });
  const { id: lease } = await client.grantLease(600);
  await client.put('a', 'old', { lease });
  const page = await openPage(t, url, '#key=a');
  await page.fill('#editor-value', 'second');
  await client.delete('a');
  await page.click('#editor-save');
  await page.click(`text=create with my value, expiring with lease ${lease}`);
  await waitForClosedEditor(page);
  assert.equal((await client.get('a'))?.lease, lease);

  await openKey(page, 'second');
  await page.fill('#editor-value', 'third');
  await client.revokeLease(lease);
  await page.click('#editor-save');
  await editorErrorOf(page, `lease ${lease} has ended`);
  await page.click('text=create as a permanent key');
  await waitForClosedEditor(page);
  const stored = await client.get('a');
  assert.deepEqual([stored?.value, stored?.lease], ['third', null]);
});

test('the history takes the current value from the store', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'one' });
  await api.put('/v1/kv/a', 'two');
  const page = await openPage(t, api.url, '#key=a');
  await editorNoteOf(page, 'revision 3');
  await api.put('/v1/kv/a', 'three');
  await page.click('#history summary');
  await page.locator('#history-rows li', { hasText: 'revision 2' }).getByLabel('compare').check();
  assert.deepEqual(await changedLines(page, '#difference'), ['- one', '+ three']);
  assert.equal(await page.inputValue('#editor-value'), 'three');
  await restoreButtonOf(page, 'two').click();
  await editorNoteOf(page, 'restored the value of revision 3');
  assert.equal(await storedUnder(api, 'a'), 'two');
});

test(
  'a delete that conflicts shows the change, and a key that cannot be read is not editable',
  inBrowser,
  async (t) => {
    const api = await startWith(t, { a: 'seen' });
    const page = await openPage(t, api.url);
    await page.route(/kv\?key=a/, (route) => route.abort(), { times: 1 });
    await openKey(page, 'seen');
    assert.deepEqual([await page.isEditable('#editor-value'), await page.isEnabled('#editor-save')], [false, false]);
    await page.click('#editor-close');
    await openKey(page, 'seen');
    await api.put('/v1/kv/a', 'theirs');
    await deleteOpenKey(page);
    await editorErrorOf(page, 'Not deleted: the key has changed');
    assert.deepEqual(await changedLines(page), ['- seen', '+ theirs']);
    await page.click('text=delete anyway');
    await noticeOf(page, 'Deleted a.');
  },
);

test("keeping the stored value of a new key's taken name opens that key", inBrowser, async (t) => {
  const { url } = await startWith(t, {});
  const client = createClient({ endpoints: [url] });
  await client.put('taken', 'theirs');
  const page = await openPage(t, url);
  await page.click('#new-key');
  await page.fill('#editor-key', 'taken');
  await page.click('#editor-save');
  await page.click('#conflict-abandon');
  // As a new key, the dialog would apply this key's revision and lease to any other name.
  assert.deepEqual(
    [await page.textContent('#editor-title'), await page.evaluate('location.hash')],
    ['taken', '#key=taken'],
  );
});

test('unsaved text survives when the browser closes the dialog', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'old' });
  const page = await openPage(t, api.url, '#key=a');
  await page.fill('#editor-value', 'mine');
  await api.put('/v1/kv/a', 'theirs');
  await page.keyboard.press('Control+Enter');
  await page.locator('#conflict').waitFor();
  // The browser does this if an Escape during the save has used up the page's right to cancel one.
  await page.evaluate(`new Promise((resolve) => {
    const editor = document.querySelector('#editor');
    editor.addEventListener('close', resolve);
    editor.close();
  })`);
  assert.deepEqual([await page.isVisible('#conflict'), await page.inputValue('#editor-value')], [true, 'mine']);
});
