/** Tests the keys tab of the web UI at /ui, and its edit dialog. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { startTestApi, type TestApi } from '../../node/api/testing/start-test-api.ts';
import { inBrowser, openPage } from './open-page.ts';

/** Starts a member with some keys, each under its path in the API. */
async function startWith(t: TestContext, keys: Readonly<Record<string, string>>): Promise<TestApi> {
  const api = await startTestApi(t);
  for (const [key, value] of Object.entries(keys)) await api.put(`/v1/kv/${key}`, value);
  return api;
}

const rowOf = (page: Page, text: string) => page.locator('#key-rows tr', { hasText: text });
const noteOf = (page: Page, text: string) => page.locator('#keys-note', { hasText: text }).waitFor();
const storedUnder = async ({ request }: TestApi, key: string) => (await request(`/v1/kv/${key}`)).text();
const rowTexts = (page: Page) => page.locator('#key-rows tr').evaluateAll((rows) => rows.map((row) => row.textContent));

async function openKey(page: Page, key: string): Promise<void> {
  await rowOf(page, key).locator('.name').click();
  await page.locator('#editor[open]').waitFor();
}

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
  await page.click('#folder-above');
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

test('the list shows changes from other clients, using one watch', inBrowser, async (t) => {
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
  assert.ok(api.member.watchesOpen <= 1);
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
  await page.click('#editor-save');
  await rowOf(page, 'mine').waitFor();
  assert.equal(await storedUnder(api, 'a'), 'mine');

  await page.click('#new-key');
  await page.fill('#editor-key', 'a');
  await page.fill('#editor-value', 'another');
  await page.click('#editor-save');
  await page.locator('#conflict-value', { hasText: 'mine' }).waitFor();
  assert.equal(await storedUnder(api, 'a'), 'mine');
  await page.click('#conflict-take');
  assert.equal(await typed(), 'mine');
  await page.click('#editor-close');

  await openKey(page, 'mine');
  await api.request('/v1/kv/a', { method: 'DELETE' });
  await page.fill('#editor-value', 'again');
  await page.click('#editor-save');
  await page.locator('#conflict', { hasText: 'no longer exists' }).waitFor();
  await page.click('#editor-save');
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
  assert.equal(await changes.first().locator('button').count(), 0, 'the first is what the key has');
  await page.click('#history-older');
  await page.locator('#history-note', { hasText: 'created at revision 2' }).waitFor();
  assert.equal(await changes.count(), 12);
  await changes.filter({ hasText: '\\x00binary' }).locator('button').click();
  await page.locator('#editor-note', { hasText: 'restored the value of revision 3' }).waitFor();
  assert.equal(await storedUnder(api, 'a'), '\0binary');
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
  assert.equal(await storedUnder(api, 'a'), '{"id":12345678901234567890,"list":[2,{}],"text":"a, \\"b\\": {"}');
});

test('a lock shows its holder, its waiters and their start times', inBrowser, async (t) => {
  const api = await startTestApi(t);
  for (const [id, value] of [
    ['9', 'worker 1'],
    ['255', 'worker 2'],
  ]) {
    await api.post('/v1/leases', { id, ttl_seconds: 60 });
    // One key is named as by Quorate's client, the other as by etcd's clients.
    await api.put(`/v1/kv/locks/job/${id === '255' ? 'ff' : id}?lease=${id}`, value!);
  }
  // The revisions were written ten minutes ago, and history goes back for a day.
  const writtenMs = Date.now() - 600_000;
  api.member.revisionAt = async (wallMs) =>
    wallMs < writtenMs
      ? { isKnown: true, revision: 1, wallMs: writtenMs - 86_400_000, firstRevision: 1 }
      : { isKnown: true, revision: 9, wallMs: writtenMs, firstRevision: 9 };
  const since = `since ${new Date(writtenMs).toTimeString().slice(0, 5)}`;
  const page = await openPage(t, api.url, '#prefix=locks/');
  await rowOf(page, `job/locked by worker 1 ${since}`).waitFor();
  await page.click('text=job/');
  await rowOf(page, `worker 1holds the lock ${since}`).waitFor();
  await rowOf(page, `worker 2waiting, position 1 in the queue ${since}`).waitFor();
});

test('binary data is shown the same way in the list and in the dialog', inBrowser, async (t) => {
  const api = await startWith(t, { '%FFk': 'a\0\r\n' });
  const page = await openPage(t, api.url);
  await rowOf(page, 'a\\x00\\x0d\\x0a').click();
  await page.locator('#editor-title', { hasText: '\\xffk' }).waitFor();
  assert.equal(await page.locator('#editor-value').inputValue(), 'a\\x00\\x0d\\x0a');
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
