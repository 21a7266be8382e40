// @test {"releaseOnly": true}

/** Tests that the console changes only what it has shown, while another client writes. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { createClient } from '../../client/index.ts';
import {
  changedLines,
  editorErrorOf,
  editorNoteOf,
  noticeOf,
  openKey,
  startWith,
  waitForClosedEditor,
} from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

async function start(t: TestContext) {
  const { url } = await startWith(t, {});
  const client = createClient({ endpoints: [url] });
  return { url, client, lease: (await client.grantLease(600)).id };
}

/** Opens the key of a held lock. */
async function openLock(t: TestContext) {
  const { url, client, lease } = await start(t);
  const lock = `locks/A/${lease}`;
  await client.put(lock, 'holder', { lease });
  const page = await openPage(t, url, `#key=${lock}`);
  await page.locator('#editor[open]').waitFor();
  return { client, lease, lock, page };
}

const choices = (page: Page) => page.locator('#conflict button.bad:visible').allTextContents();
/** Uses the keyboard, because a button that changes under a resting pointer ignores clicks. */
const choose = (page: Page, name: string) => page.locator('#conflict button:enabled', { hasText: name }).press('Enter');

test('a lock that was released meanwhile keeps its lease', inBrowser, async (t) => {
  const { client, lease, lock, page } = await openLock(t);
  await page.click('#editor-delete');
  await editorNoteOf(page, 'Release this lock?');
  await client.delete(lock);
  for (const key of [`locks/B/${lease}`, 'services/w1']) await client.put(key, 'x', { lease });
  await choose(page, 'release');
  await editorErrorOf(page, 'this lock was already released');
  assert.deepEqual([await choices(page), await client.count()], [[], 2]);
});

test("a release lists the lease's keys, and asks again if they change or cannot be read", inBrowser, async (t) => {
  const { client, lease, lock, page } = await openLock(t);
  await client.put('services/w1', 'x', { lease });
  await page.click('#editor-delete');
  assert.equal(await page.textContent('#conflict-keys pre'), `${lock}\nservices/w1`);
  await client.put(Uint8Array.of(255), 'x', { lease });
  await choose(page, 'release');
  await editorErrorOf(page, "the lease's keys have changed");
  assert.equal(await page.textContent('#conflict-keys pre'), `${lock}\nservices/w1\n\\xff`);

  await page.route(/keys=true/, (route) => route.abort(), { times: 1 });
  await choose(page, 'release');
  await editorErrorOf(page, 'Not released: no response');
  await page.click('#editor-delete');
  await page.route(/leases\/\d+$/, (route) =>
    route.request().method() === 'DELETE' ? route.abort() : route.fallback(),
  );
  await choose(page, 'release');
  await editorErrorOf(page, 'may or may not have been applied');
  assert.equal(await client.count(), 3);

  await page.unrouteAll();
  await page.click('#editor-delete');
  await choose(page, 'release');
  await noticeOf(page, `deleted ${lock} and 2 keys more`);
  assert.equal(await client.count(), 0);
});

test('a key that has become a lock is not released without the list of keys', inBrowser, async (t) => {
  const { url, client, lease } = await start(t);
  await client.put(`job/${lease}`, 'plain');
  const page = await openPage(t, url, `#key=job/${lease}`);
  await page.click('#editor-delete');
  await client.put(`job/${lease}`, 'holder', { lease });
  await page.click('text=confirm delete');
  await page.locator('#conflict-keys', { hasText: `revokes lease ${lease}, which deletes 1 key.` }).waitFor();
  assert.deepEqual(await choices(page), ['release']);
});

test('a conflict shows a changed lease, and a key expires only by choice', inBrowser, async (t) => {
  const { url, client, lease } = await start(t);
  await client.put('a', 'first');
  const page = await openPage(t, url);
  const resolve = async (name: string, expected: string | null) => {
    await choose(page, name);
    await waitForClosedEditor(page);
    assert.equal((await client.get('a'))?.lease, expected);
  };
  const conflictWith = async (options: { lease?: string }) => {
    await page.fill('#editor-value', 'mine');
    await client.put('a', 'theirs', options);
    await page.click('#editor-save');
    await changedLines(page);
  };
  await openKey(page, 'a');
  await conflictWith({ lease });
  assert.match((await page.textContent('#conflict-title'))!, new RegExp(`now expires with lease ${lease}`));
  await page.locator('#editor-lease', { hasText: 'expires in' }).waitFor();
  await resolve('as a permanent key', null);

  await page.click('#new-key');
  await page.fill('#editor-key', 'a');
  await conflictWith({ lease });
  await resolve(`expiring with lease ${lease}`, lease);

  await openKey(page, 'a');
  await conflictWith({});
  assert.deepEqual(await choices(page), ['overwrite with my value as a permanent key']);
  assert.equal(await page.isVisible('#editor-lease'), false);
  await resolve('as a permanent key', null);

  await openKey(page, 'a');
  await page.click('#history summary');
  const restore = page.locator('#history-rows li', { hasText: 'first' }).getByText('restore');
  await restore.waitFor();
  await client.put('a', 'theirs', { lease });
  await restore.click();
  await choose(page, 'revision 2 as a permanent key');
  await page.locator('#editor-note', { hasText: 'restored the value' }).waitFor();
  assert.equal((await client.get('a'))?.lease, null);
});

test('a held key confirms nothing', inBrowser, async (t) => {
  const { url, client } = await start(t);
  await client.put('app/a', 'old');
  const page = await openPage(t, url, '#prefix=app/');
  await openKey(page, 'old');
  await page.fill('#editor-value', 'unsaved');
  for (let repeats = 0; repeats < 4; repeats++) await page.keyboard.down('Escape');
  await page.keyboard.up('Escape');
  assert.equal(await page.inputValue('#editor-value'), 'unsaved');
  await page.keyboard.press('Escape');
  await waitForClosedEditor(page);

  const events: string[] = [];
  const asked = page.waitForEvent('dialog').then((question) => {
    events.push('asked');
    return question.dismiss();
  });
  await page.focus('#delete-folder');
  await Promise.all([page.waitForResponse(/limit=1000/), page.keyboard.down('Enter')]);
  for (let repeats = 0; repeats < 4; repeats++) await page.keyboard.down('Enter');
  events.push('released');
  await Promise.all([page.keyboard.up('Enter'), asked]);
  assert.deepEqual(events, ['released', 'asked']);
});

test('a conflict in a value of 1 MB shows both edits, or says that it gives up', inBrowser, async (t) => {
  const { url, client } = await start(t);
  const flags = (value: (at: number) => number) =>
    Array.from({ length: 10_000 }, (_, at) => `flag${at}=${value(at)} ${'#'.repeat(90)}`).join('\n');
  await client.put(
    'a',
    flags(() => 0),
  );
  const page = await openPage(t, url, '#key=a');
  await page.click('#editor-edit');
  await page.focus('#editor-value');
  await page.keyboard.type('my');
  await client.put(
    'a',
    flags((at) => Number(at === 9998)),
  );
  await page.click('#editor-save');
  const starts = async () => (await changedLines(page)).map((line) => line.replace(/ #+$/, ''));
  assert.deepEqual(await starts(), ['- flag9998=1', '+ flag9998=0', '- flag0=0', '+ myflag0=0']);
  await page.focus('#editor-value');
  await page.keyboard.type('own');
  assert.equal((await starts())[3], '+ myownflag0=0');
  await client.put(
    'a',
    flags(() => 1),
  );
  await choose(page, 'overwrite');
  await page.locator('#conflict-value', { hasText: 'too many lines to compare' }).waitFor();
});
