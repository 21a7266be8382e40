// @test {"releaseOnly": true}

/** Tests the keys tab of the web UI at /ui, and its edit dialog. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import test from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import {
  breadcrumbOf,
  changedLines,
  editorErrorOf,
  noteOf,
  noticeOf,
  openKey,
  rowOf,
  rowTexts,
  startWith,
  storedUnder,
  waitForClosedEditor,
} from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

test('keys are the first tab, grouped by prefix, paginated, and rendered as text', inBrowser, async (t) => {
  const many = Array.from({ length: 60 }, (_, at) => [`app/eu/${String(at).padStart(2, '0')}`, `value ${at}`]);
  const api = await startWith(t, {
    ...Object.fromEntries(many),
    'app/us/1': 'x',
    other: '<img src=x onerror=alert(1)>',
    '%3Cb%3Ebold': 'x',
  });
  const page = await openPage(t, api.url);
  await noteOf(page, '63 keys');
  assert.deepEqual(await rowTexts(page), ['<b>boldx64', 'app/61 keys', 'other<img src=x onerror=alert(1)>63']);
  assert.equal(await page.locator('#key-rows :is(img, b)').count(), 0);
  await page.click('text=app/');
  await rowOf(page, 'us/').waitFor();
  assert.deepEqual(await rowTexts(page), ['eu/60 keys', 'us/1 key']);
  await page.click('text=eu/');
  await rowOf(page, 'value 49').waitFor();
  assert.equal(await page.locator('#key-rows tr').count(), 50);
  await page.click('#next-page');
  await rowOf(page, 'value 59').waitFor();
  await noteOf(page, '10 keys from this page on');
  assert.equal(await page.locator('#next-page').isVisible(), false);
  await page.goBack();
  await rowOf(page, 'value 49').waitFor();
  await breadcrumbOf(page, 'app/').click();
  await rowOf(page, 'us/').waitFor();
});

test('a page is limited to a number of prefixes, and reads no more than it shows', inBrowser, async (t) => {
  const api = await startTestApi(t);
  for (let directory = 10; directory < 40; directory++) {
    const then = Array.from({ length: 60 }, (_, at) => ({ put: { key: `${directory}/${at}`, value: 'x' } }));
    await api.post('/v1/txn', { then });
  }
  const page = await openPage(t, api.url);
  await noteOf(page, '1,800 keys');
  assert.equal(await page.locator('#key-rows tr').count(), 20);
  assert.equal(await rowOf(page, '28/').textContent(), '28/60 keys');
  const ranges = api.member.calls.flatMap(([name, what]) =>
    name === 'range' ? [what as { range: { limit: number } }] : [],
  );
  assert.ok(ranges.length <= 20 && ranges.every(({ range }) => range.limit === 50));
  await page.click('#next-page');
  await rowOf(page, '39/').waitFor();
  assert.equal(await page.locator('#key-rows tr').count(), 10);
});

test('a search finds keys under all prefixes, with their values', inBrowser, async (t) => {
  const api = await startWith(t, {
    'a/Orders/1': 'first',
    'b/orders': 'second',
    'b/users': 'third',
    '%FForders': 'odd',
  });
  const page = await openPage(t, api.url);
  await page.fill('#part', 'orders');
  await page.press('#part', 'Enter');
  await noteOf(page, '3 found in 4 keys');
  assert.deepEqual(await rowTexts(page), ['a/Orders/1first2', 'b/orderssecond3', '\\xffordersodd5']);
});

test('the list shows changes from other clients', inBrowser, async (t) => {
  const api = await startWith(t, { a: '1', b: '1', 'c/d': '1' });
  const page = await openPage(t, api.url);
  await noteOf(page, '3 keys');
  await rowOf(page, 'b').locator('.name').focus();
  await api.put('/v1/kv/a', 'changed');
  await page.locator('#key-rows tr.is-changed', { hasText: 'changed' }).waitFor();
  await api.put('/v1/kv/c/e', 'new');
  await rowOf(page, 'c/2 keys').waitFor();
  await api.request('/v1/kv/a', { method: 'DELETE' });
  await noteOf(page, '3 keys');
  assert.equal(await page.evaluate('document.activeElement.textContent'), 'b');
});

test('a key can be created, edited and deleted with only the keyboard', inBrowser, async (t) => {
  const api = await startWith(t, { 'app/a': '1' });
  const page = await openPage(t, api.url, '#prefix=app/');
  await rowOf(page, 'a').waitFor();
  await page.focus('#new-key');
  await page.keyboard.press('Enter');
  await page.keyboard.press('End');
  await page.keyboard.type('é ?&#');
  await page.keyboard.press('Tab');
  await page.keyboard.type('fresh');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await rowOf(page, 'é ?&#').waitFor();
  assert.equal(await storedUnder(api, encodeURIComponent('app/é ?&#')), 'fresh');

  await rowOf(page, 'é ?&#').locator('.name').focus();
  await page.keyboard.press('Enter');
  await page.locator('#editor[open]').waitFor();
  await page.fill('#editor-value', 'typed');
  await page.keyboard.press('Escape');
  assert.equal(await page.locator('#editor[open]').count(), 1, 'what was typed is not dropped at once');
  await page.keyboard.press('Escape');
  await page.locator('#editor:not([open])').waitFor({ state: 'attached' });

  await openKey(page, 'é ?&#');
  await page.focus('#editor-delete');
  await page.keyboard.press('Enter');
  assert.equal((await api.request(`/v1/kv/${encodeURIComponent('app/é ?&#')}`)).status, 200, 'once is not enough');
  await page.keyboard.press('Enter');
  await noteOf(page, '1 key,');
});

test("a conflict shows both values, and keeps the user's input", inBrowser, async (t) => {
  const api = await startWith(t, { a: 'old' });
  const page = await openPage(t, api.url);
  const typed = () => page.locator('#editor-value').inputValue();
  await openKey(page, 'old');
  await api.put('/v1/kv/a', 'theirs');
  await page.fill('#editor-value', 'mine');
  await page.click('#editor-save');
  await page.locator('#conflict-value', { hasText: 'theirs' }).waitFor();
  assert.deepEqual([await typed(), await storedUnder(api, 'a')], ['mine', 'theirs']);
  await page.click('text=overwrite with my value');
  await rowOf(page, 'mine').waitFor();
  assert.equal(await storedUnder(api, 'a'), 'mine');

  await page.click('#new-key');
  await page.fill('#editor-key', 'a');
  await page.fill('#editor-value', 'another');
  await page.click('#editor-save');
  await page.locator('#conflict-value', { hasText: 'mine' }).waitFor();
  assert.equal(await storedUnder(api, 'a'), 'mine');
  await editorErrorOf(page, 'a key with this name exists');
  await page.click('text=keep the stored value');
  await page.click('text=discard my value');
  assert.equal(await typed(), 'mine');
  await page.click('#editor-close');

  await openKey(page, 'mine');
  await api.request('/v1/kv/a', { method: 'DELETE' });
  await page.fill('#editor-value', 'again');
  await page.click('#editor-save');
  await page.locator('#conflict', { hasText: 'no longer exists' }).waitFor();
  await page.click('text=create with my value');
  await rowOf(page, 'again').waitFor();
});

test("a key's history is paginated, and an earlier value can be restored", inBrowser, async (t) => {
  const api = await startWith(t, { a: 'first' });
  await api.put('/v1/kv/a', '\0binary');
  for (let at = 0; at < 10; at++) await api.put('/v1/kv/a', `value ${at}`);
  const page = await openPage(t, api.url);
  await openKey(page, 'value 9');
  await page.click('#history summary');
  const changes = page.locator('#history-rows li');
  await changes.nth(9).waitFor();
  assert.equal(await changes.first().getByText('restore').count(), 0, 'the first is what the key has');
  await page.click('#history-older');
  await page.locator('#history-note', { hasText: 'created at revision 2' }).waitFor();
  assert.equal(await changes.count(), 12);
  await changes.filter({ hasText: '\\x00binary' }).getByText('restore').click();
  await page.locator('#editor-note', { hasText: 'restored the value of revision 3' }).waitFor();
  assert.equal(await storedUnder(api, 'a'), '\0binary');
});

test("a key's history marks estimated times, and keeps them in order across pages", inBrowser, async (t) => {
  const api = await startWith(t, { a: 'first' });
  const page = await openPage(t, api.url, '#key=a', { timezoneId: 'UTC' });
  const item = { key: 'a', value: '', create_revision: 2, mod_revision: 2, version: 1 };
  const at = (second: number) => ({ type: 'put', item, time: `2020-01-01T00:00:${second}.000Z` });
  const pages = [
    { changes: [at(45), { ...at(37), type: 'delete', lease_ended: true }], cursor: 'next' },
    { changes: [at(45), at(35), { ...at(30), user: 'ann' }] },
  ];
  await page.route(/v1\/history/, (route) => route.fulfill({ json: pages.shift() }));
  await page.click('#history summary');
  await page.click('#history-older');
  await page.locator('#history-note', { hasText: 'created at' }).waitFor();
  const notes = await page.locator('#history-rows .note').allTextContents();
  assert.deepEqual(
    notes.map((note) => /(about )?01\/01\/2020, 00:00:(\d+)/.exec(note)?.slice(1).join('')),
    ['about 45', '37', 'about 37', 'about 35', '30'],
  );
});

test('JSON is formatted for display, and written in its original layout', inBrowser, async (t) => {
  const api = await startWith(t, { a: '{"id":12345678901234567890,"list":[1,{}],"text":"a, \\"b\\": {"}' });
  const page = await openPage(t, api.url);
  await openKey(page, 'id');
  const shown = await page.locator('#editor-value').inputValue();
  assert.equal(
    shown,
    '{\n  "id": 12345678901234567890,\n  "list": [\n    1,\n    {}\n  ],\n  "text": "a, \\"b\\": {"\n}',
  );
  await page.fill('#editor-value', shown.replace('1,\n', '2,\n'));
  await page.click('#editor-save');
  await rowOf(page, '[2,{}]').waitFor();
  await waitForClosedEditor(page);
  assert.equal(await storedUnder(api, 'a'), '{"id":12345678901234567890,"list":[2,{}],"text":"a, \\"b\\": {"}');

  // A change of only the layout is what the user means to store.
  await openKey(page, 'id');
  const reformatted = (await page.inputValue('#editor-value')).replaceAll('  ', '\t');
  await page.fill('#editor-value', reformatted);
  await page.click('#editor-save');
  await waitForClosedEditor(page);
  assert.equal(await storedUnder(api, 'a'), reformatted);
});

test('binary data is shown the same way in the list and in the dialog', inBrowser, async (t) => {
  const api = await startWith(t, { '%FFk': 'a\0\r\n' });
  const page = await openPage(t, api.url);
  await rowOf(page, 'a\\x00\\x0d').click();
  await page.locator('#editor-title', { hasText: '\\xffk' }).waitFor();
  assert.equal(await page.locator('#editor-value').inputValue(), 'a\\x00\\x0d\n');
  assert.equal(await page.locator('#editor-save').isDisabled(), true);
});

test('on a phone, values stay visible next to long keys', inBrowser, async (t) => {
  const api = await startWith(t, { [`a${'x'.repeat(500)}`]: 'the value', b: 'y'.repeat(900) });
  for (const width of [390, 1280]) {
    const page = await openPage(t, api.url, '', { viewport: { width, height: 844 } });
    const [key, value] = await Promise.all(
      ['.name', '.value'].map((part) => rowOf(page, 'the value').locator(part).boundingBox()),
    );
    assert.ok(value!.y < 600 && value!.x >= 0 && value!.x + value!.width <= width);
    assert.ok(key!.x + key!.width <= value!.x || key!.y + key!.height <= value!.y, 'they do not overlap');
    assert.equal(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), true);
  }
});

test('keys that differ only in invisible characters look different', inBrowser, async (t) => {
  const shownByKey = {
    'a\nb': 'a\\x0ab',
    'a\x1bb': 'a\\x1bb',
    'a  b': 'a \\x20b',
    'a b': 'a b',
    'a b ': 'a b\\x20',
    'a\\x0ab': 'a\\x5cx0ab',
    'a\u00a0b': 'a\\u{a0}b',
    'a\u200bb': 'a\\u{200b}b',
    'a\u202eb': 'a\\u{202e}b',
    'é\\日本': 'é\\日本',
  };
  const api = await startWith(
    t,
    Object.fromEntries(Object.keys(shownByKey).map((key) => [encodeURIComponent(key), 'v\u202e'])),
  );
  await api.put('/v1/kv/%FE', 'v');
  await api.put(`/v1/kv/${encodeURIComponent('ü\u200b/k')}`, 'v');
  const page = await openPage(t, api.url);
  await noteOf(page, '12 keys');
  const names = await page.locator('#key-rows .name').allTextContents();
  assert.deepEqual(names, [...Object.values(shownByKey), 'ü\\u{200b}/', '\\xfe']);
  await openKey(page, 'a\\u{202e}b');
  assert.equal(await page.textContent('#editor-title'), 'a\\u{202e}b');
  assert.match((await page.textContent('#editor-note'))!, /has invisible characters/);
  assert.doesNotMatch((await page.textContent('body'))!, /[\u202e\u200b]/);
});

test('ordinary spelling has no escapes, unless two names differ only in it', inBrowser, async (t) => {
  const keys = ['❤', '❤\ufe0f', 'می\u200cخواهم', '山田\u3000太郎'];
  const api = await startWith(t, Object.fromEntries(keys.map((key) => [encodeURIComponent(key), '⚠\ufe0f'])));
  const page = await openPage(t, api.url);
  await noteOf(page, '4 keys');
  assert.deepEqual(await page.locator('#key-rows .name').allTextContents(), [keys[2], '❤', '❤\\u{fe0f}', keys[3]]);
  assert.equal(await page.locator('#key-rows .value').first().textContent(), '⚠\ufe0f');
  await openKey(page, '山田');
  assert.equal(await page.textContent('#editor-title'), keys[3]);
  assert.equal(await page.textContent('#editor-hints'), 'The name has invisible characters: 山田\\u{3000}太郎');
});

test("a folder's name as a new key, and a space in a search term, are pointed out", inBrowser, async (t) => {
  const api = await startWith(t, { 'e/a': 'x' });
  const page = await openPage(t, api.url, '#prefix=e/&contains=a+');
  await noteOf(page, 'The search term ends with whitespace');
  await page.click('#new-key');
  await page.click('#editor-save');
  await editorErrorOf(page, 'the name ends with a slash');
  assert.equal((await api.request('/v1/kv?key=e/')).status, 404);
  await page.click("text=save under a folder's name");
  await waitForClosedEditor(page);
  assert.equal((await api.request('/v1/kv?key=e/')).status, 200);
});

test('a key named like its folder has a name, and the next page starts at the top', inBrowser, async (t) => {
  const api = await startWith(t, { 'dir/': 'own' });
  await api.post('/v1/txn', {
    then: Array.from({ length: 120 }, (_, at) => ({ put: { key: `dir/${100 + at}`, value: 'x' } })),
  });
  const page = await openPage(t, api.url, '#prefix=dir/');
  assert.equal(await rowOf(page, 'own').locator('.name').textContent(), 'dir/');
  await page.locator('#next-page').scrollIntoViewIfNeeded();
  assert.notEqual(await page.evaluate('scrollY'), 0);
  await page.click('#next-page');
  await noteOf(page, '71 keys from this page on');
  assert.equal(await page.evaluate('scrollY'), 0);
});

test('a folder is deleted after a confirmation that counts all of its keys', inBrowser, async (t) => {
  const api = await startWith(t, { app: 'kept', app0: 'kept', 'app/sub/a': 'x' });
  await api.post('/v1/txn', {
    then: Array.from({ length: 60 }, (_, at) => ({ put: { key: `app/${at}`, value: 'x' } })),
  });
  const page = await openPage(t, api.url);
  await noteOf(page, '63 keys');
  assert.equal(await page.isVisible('#delete-folder'), false, 'the whole keyspace is not a folder');
  await page.click('text=app/');
  await page.click('#next-page');
  await noteOf(page, '11 keys from this page on');
  const ask = () => {
    const dialog = page.waitForEvent('dialog');
    // The click may finish only after the dialog is answered.
    void page.click('#delete-folder');
    return dialog;
  };
  await (await ask()).dismiss();
  const question = await ask();
  assert.match(question.message(), /^Delete 61 keys under app\/, including all subfolders\?/);
  await api.put('/v1/kv/app/late', 'x');
  const [again] = await Promise.all([page.waitForEvent('dialog'), question.accept()]);
  assert.match(again.message(), /^Nothing was deleted, because the folder has new keys\.\s+Delete 62 keys/);
  await again.accept();
  await noticeOf(page, 'Deleted 62 keys under app/.');
  await noteOf(page, '0 keys');
  await breadcrumbOf(page, 'all keys').click();
  await noteOf(page, '2 keys');
});

test("deleting a lock's key revokes its lease, and other leased keys keep theirs", inBrowser, async (t) => {
  const api = await startTestApi(t);
  await api.post('/v1/leases', { id: '255', ttl_seconds: 600 });
  await api.put('/v1/kv/job/ff?lease=255', 'holder');
  await api.put('/v1/kv/job/address?lease=255', 'plain');
  const leaseStatus = async () => (await api.request('/v1/leases/255')).status;
  const page = await openPage(t, api.url, '#prefix=job/');
  await openKey(page, 'plain');
  await page.click('#editor-delete');
  await page.click('text=confirm delete');
  await noteOf(page, '1 key,');
  assert.equal(await leaseStatus(), 200);
  await openKey(page, 'holder');
  await page.click('#editor-delete');
  await page.locator('#conflict', { hasText: 'revokes lease 255' }).waitFor();
  await page.getByRole('button', { name: 'release', exact: true }).click();
  await noteOf(page, '0 keys');
  assert.equal(await leaseStatus(), 404);
  await noticeOf(page, 'Revoked lease 255, which deleted job/ff.');
  assert.equal(await page.getByText('Undo').count(), 0);
});

test('saving invalid JSON over valid JSON needs a confirmation', inBrowser, async (t) => {
  const values = { compact: '{"a":1,"b":2}', indented: '{\n    "a": 1,\n    "b": 2\n}\n' };
  const api = await startWith(t, values);
  const page = await openPage(t, api.url);
  for (const [key, value] of Object.entries(values)) {
    await openKey(page, key);
    await page.fill('#editor-value', '{"a":1 "b":2}');
    await page.click('#editor-save');
    await page.locator('#editor-note.bad', { hasText: 'Not saved' }).waitFor();
    assert.equal(await storedUnder(api, key), value);
    await page.click('text=save invalid JSON');
    await page.locator('#editor:not([open])').waitFor({ state: 'attached' });
    assert.equal(await storedUnder(api, key), '{"a":1 "b":2}');
  }
});

test('a new value that looks like JSON needs a confirmation if it is invalid', inBrowser, async (t) => {
  const api = await startWith(t, {});
  const page = await openPage(t, api.url);
  await page.click('#new-key');
  await page.fill('#editor-key', 'flag');
  const description = await page.textContent('#editor-note');
  for (const text of ['[section]', '{{ name }}', 'plain']) {
    await page.fill('#editor-value', '[{"enabled": true}');
    await page.locator('#editor-note.bad', { hasText: 'not valid JSON' }).waitFor();
    await page.fill('#editor-value', text);
    assert.equal(await page.textContent('#editor-note:not(.bad)'), description);
  }
  await page.fill('#editor-value', '{"enabled": true,}');
  await page.click('#editor-save');
  await page.locator('#editor-note.bad', { hasText: 'Not saved' }).waitFor();
  assert.equal((await api.request('/v1/kv/flag')).status, 404);
  await page.click('text=save invalid JSON');
  await page.locator('#editor:not([open])').waitFor({ state: 'attached' });
  assert.equal(await storedUnder(api, 'flag'), '{"enabled": true,}');
});

test("the editor's text has 14 px, and 16 px on a phone", inBrowser, async (t) => {
  const page = await openPage(t, (await startWith(t, { a: '1' })).url);
  await openKey(page, 'a');
  for (const [width, size] of [
    [1280, '14px'],
    [390, '16px'],
  ] as const) {
    await page.setViewportSize({ width, height: 800 });
    for (const id of ['editor-key', 'editor-value'])
      assert.equal(await page.evaluate(`getComputedStyle(document.getElementById('${id}')).fontSize`), size);
  }
});

test('text keeps its CRLF line endings, and mixed line endings are read-only', inBrowser, async (t) => {
  const api = await startWith(t, { windows: 'é=1\r\nb=2\r\n', mixed: 'a\r\nb\n' });
  const page = await openPage(t, api.url);
  await openKey(page, 'windows');
  await page.click('#editor-close');
  await openKey(page, 'windows');
  await page.fill('#editor-value', `${await page.inputValue('#editor-value')}c=3\n`);
  await page.click('#editor-save');
  await rowOf(page, 'c=3').waitFor();
  assert.equal(await storedUnder(api, 'windows'), 'é=1\r\nb=2\r\nc=3\r\n');
  await openKey(page, 'mixed');
  assert.equal(await page.isDisabled('#editor-save'), true);
});

test('a large value is previewed, downloaded whole, and edited only on request', inBrowser, async (t) => {
  const value = JSON.stringify(Array.from({ length: 20_000 }, (_, id) => ({ id })));
  const api = await startWith(t, { 'app/large.json': value });
  const page = await openPage(t, api.url, '#prefix=app/');
  await openKey(page, 'large.json');
  assert.equal(await page.inputValue('#editor-value'), `${value.slice(0, 4096)}…`);
  assert.equal(await page.isDisabled('#editor-save'), true);
  const [download] = await Promise.all([page.waitForEvent('download'), page.click('#editor-download')]);
  assert.deepEqual(
    [download.suggestedFilename(), await readFile(await download.path(), 'utf8')],
    ['large.json', value],
  );
  await page.click('#editor-edit');
  assert.equal(await page.inputValue('#editor-value'), value);
  assert.equal(await page.isDisabled('#editor-save'), false);
});

test('the history shows whole values, and the difference between any two', inBrowser, async (t) => {
  const version = (changes: object) =>
    JSON.stringify({ text: 'x'.repeat(500), a: 1, b: 1, c: 1, port: 80, ...changes });
  const api = await startWith(t, { config: version({}) });
  await api.put('/v1/kv/config', version({ port: 81 }));
  await api.put('/v1/kv/config', version({ port: 82 }));
  const page = await openPage(t, api.url);
  await openKey(page, 'config');
  await page.click('#history summary');
  const change = (revision: number) => page.locator('#history-rows li', { hasText: `revision ${revision},` });
  await change(2).getByText('whole value').click();
  assert.equal(await change(2).locator('code').textContent(), version({}));
  const difference = async () => {
    const lines = await changedLines(page, '#difference');
    return [await page.textContent('#difference .note'), ...lines];
  };
  await change(2).getByLabel('compare').check();
  assert.deepEqual(await difference(), ['revision 2 → 4: 1 change', '-   "port": 80', '+   "port": 82']);
  await change(3).getByLabel('compare').check();
  assert.deepEqual(await difference(), ['revision 2 → 3: 1 change', '-   "port": 80', '+   "port": 81']);
  await change(4).getByLabel('compare').check();
  assert.deepEqual(await difference(), ['revision 3 → 4: 1 change', '-   "port": 81', '+   "port": 82']);
  assert.equal(await change(2).getByLabel('compare').isChecked(), false);
});

test('seven visible tabs stay live, also after the tab with the stream closes', { timeout: 300_000 }, async (t) => {
  const api = await startWith(t, { a: 'first' });
  const pages = [await openPage(t, api.url)];
  while (pages.length < 7) {
    const page = await pages[0]!.context().newPage();
    await page.goto(`${api.url}/ui`);
    await page.locator('#connection.live').waitFor();
    pages.push(page);
  }
  await pages.pop()!.close();
  await api.put('/v1/kv/a', 'second');
  for (const page of pages) {
    await rowOf(page, 'second').waitFor();
    await page.locator('#connection.live').waitFor();
  }
  await openKey(pages[0]!, 'second');
});

test('neither a double-click nor a held key confirms its own question', inBrowser, async (t) => {
  const page = await openPage(t, (await startWith(t, { a: '1' })).url);
  await openKey(page, 'a');
  await page.dblclick('#editor-delete');
  assert.equal(await page.textContent('#editor-delete'), 'confirm delete');
  await page.fill('#editor-value', '2');
  await page.focus('#editor-close');
  await page.keyboard.down('Enter');
  await page.keyboard.down('Enter');
  assert.equal(await page.isVisible('#editor'), true);
});

test('leaving the page asks for confirmation only while an edit is unsaved', inBrowser, async (t) => {
  const page = await openPage(t, (await startWith(t, { a: '1' })).url);
  const mayLeave = () => page.evaluate("dispatchEvent(new Event('beforeunload', { cancelable: true }))");
  await openKey(page, 'a');
  assert.equal(await mayLeave(), true);
  await page.fill('#editor-value', '2');
  assert.equal(await mayLeave(), false);
  await page.click('#editor-save');
  await page.locator('#editor').waitFor({ state: 'hidden' });
  assert.equal(await mayLeave(), true);
});

test('the URL names the open key, also a binary one, and Back closes it', inBrowser, async (t) => {
  const api = await startWith(t, { [encodeURIComponent('a +&#%é')]: 'text', '%FB%FF': 'binary' });
  const page = await openPage(t, api.url);
  for (const value of ['text', 'binary']) {
    await openKey(page, value);
    await page.reload();
    await page.locator('#editor[open]').waitFor();
    assert.equal(await page.inputValue('#editor-value'), value);
    await page.click('#editor-close');
    assert.equal(await page.evaluate('location.hash'), '#keys');
  }
  await openKey(page, 'text');
  await page.goBack();
  await page.locator('#editor').waitFor({ state: 'hidden' });
  await page.goForward();
  await page.fill('#editor-value', 'unsaved');
  const dismissed = page.waitForEvent('dialog').then((question) => question.dismiss());
  await Promise.all([dismissed, page.evaluate('history.back()')]);
  await page.waitForURL(/key=/);
  assert.equal(await page.inputValue('#editor-value'), 'unsaved');
});

test('a deleted key shows its history, and can be restored', inBrowser, async (t) => {
  const api = await startWith(t, { a: 'precious' });
  const page = await openPage(t, api.url);
  const restore = () => page.locator('#history-rows').getByText('restore').first().click();
  await openKey(page, 'precious');
  await page.click('#editor-delete');
  await page.click('text=confirm delete');
  await waitForClosedEditor(page);
  await page.goto(`${api.url}/ui#key=a`);
  await page.locator('#history-rows li', { hasText: 'revision 3, deleted' }).waitFor();
  await restore();
  await page.locator('#editor-note', { hasText: 'restored the value of revision 2' }).waitFor();
  assert.equal(await storedUnder(api, 'a'), 'precious');
  await page.click('#editor-close');
  await waitForClosedEditor(page);

  await api.request('/v1/kv/a', { method: 'DELETE' });
  await page.fill('#prefix', 'a');
  await page.press('#prefix', 'Enter');
  await page.click('#key-history');
  await page.locator('#history-rows li', { hasText: 'revision 5, deleted' }).waitFor();
  await api.put('/v1/kv/a', 'created again');
  await restore();
  await page.locator('#conflict-value', { hasText: 'created again' }).waitFor();
});

test('a leased key shows its time to expiry, and is not restored as a permanent key', inBrowser, async (t) => {
  const api = await startTestApi(t);
  await api.post('/v1/leases', { id: '7', ttl_seconds: 600 });
  await api.put('/v1/kv/a?lease=7', 'x');
  const { timeToLive } = api.member;
  let remainingMs = 119_000;
  api.member.timeToLive = async (...call) => ({ ...(await timeToLive(...call)), remainingMs });
  const page = await openPage(t, api.url, '#key=a');
  const leaseLine = (hasText: string) => page.locator('#editor-lease', { hasText }).waitFor();
  await leaseLine('lease 7, which expires in 1 min 59 s');
  remainingMs = 600_000;
  await leaseLine('expires in 10 min unless');
  await api.request('/v1/leases/7', { method: 'DELETE' });
  await leaseLine('has ended');
  await page.reload();
  await page.locator('#history-rows').getByText('restore').click();
  await page.locator('#editor-note.bad', { hasText: 'lease 7 has ended' }).waitFor();
  assert.equal((await api.request('/v1/kv/a')).status, 404);
});

test("the editor opens at the top, and uses the page's height", inBrowser, async (t) => {
  const api = await startWith(t, { first: 'a: 1\n'.repeat(300), second: 'b: 2\n'.repeat(300) });
  const page = await openPage(t, api.url);
  const value = page.locator('#editor-value');
  for (const key of ['first', 'second']) {
    await openKey(page, key);
    assert.ok((await value.boundingBox())!.height > 550);
    assert.equal(await value.evaluate((area) => area.scrollTop), 0);
    await value.evaluate((area) => area.scrollTo(0, area.scrollHeight));
    await page.click('#editor-close');
  }
});
