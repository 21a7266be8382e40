// @test {"releaseOnly": true}

/** Tests that the key list's locks, counts and folders describe the store, whatever the page shows of it. */
import assert from 'node:assert/strict';
import test from 'node:test';
import type { Page } from 'playwright-core';
import type { TestApi } from '../../node/http-api/testing/start-test-api.ts';
import { noteOf, openKey, rowOf, rowTexts, startWith } from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

/** Joins a lock's queue as etcd's clients do. The value is `worker` and the ID. */
async function contend(api: TestApi, lock: string, hexId: string): Promise<void> {
  const id = BigInt(`0x${hexId}`).toString();
  await api.post('/v1/leases', { id, ttl_seconds: 600 });
  await api.put(`/v1/kv/${lock}/${hexId}?lease=${id}`, `worker ${hexId}`);
}

async function fill(api: TestApi, prefix: string, count: number): Promise<void> {
  await api.post('/v1/txn', {
    then: Array.from({ length: count }, (_, at) => ({ put: { key: `${prefix}${100 + at}`, value: 'x' } })),
  });
}

/** Returns the text of a row on another page of the list. */
async function textAt(page: Page, place: string, row: string): Promise<string> {
  await page.evaluate(
    `new Promise((resolve) => { addEventListener('hashchange', resolve); location.hash = '${place}'; })`,
  );
  return (await rowOf(page, row).textContent())!;
}

test("a waiter is not shown as the holder, under a filter or behind a nested lock's key", inBrowser, async (t) => {
  const api = await startWith(t, {});
  for (const id of ['a1', 'a2', 'a3']) await contend(api, 'locks/job', id);
  await contend(api, 'db/table1', 'b1');
  await contend(api, 'db', 'b2');
  // Quorate's client names its key in decimal, and ignores nested locks.
  await contend(api, 'own/nested', 'c1');
  await api.post('/v1/leases', { id: '77', ttl_seconds: 600 });
  await api.put('/v1/kv/own/77?lease=77', 'worker 77');
  const page = await openPage(t, api.url);
  assert.match(await textAt(page, 'prefix=locks/job/a3', 'worker a3'), /waiting, position 2 in the queue/);
  const blocked = /b2first in the queue.*etcd's clients wait for the older key db\/table1\/b1/;
  assert.match(await textAt(page, 'prefix=db/', 'worker b2'), blocked);
  assert.match((await rowOf(page, 'locked by').textContent())!, /^table1\/locked by worker b1/);
  assert.match(await textAt(page, 'prefix=own/', 'worker 77'), /holds the lock/);
  assert.match(await textAt(page, 'prefix=db', 'db/'), /^db\/1 waiting; etcd's clients wait/);
});

test('a held lock is shown with many contenders, across two reads, and in a search', inBrowser, async (t) => {
  const api = await startWith(t, {});
  await fill(api, 'locks/a/', 49);
  // The holder's key is the last one in the order of keys.
  for (let id = 254; id >= 200; id--) await contend(api, 'locks/busy', id.toString(16));
  const page = await openPage(t, api.url);
  assert.match(await textAt(page, 'prefix=locks/', 'busy/'), /locked by worker fe.*54 waiting/);
  for (const place of ['prefix=locks/busy/', 'contains=busy']) {
    assert.match(await textAt(page, place, 'worker fe'), /holds the lock/);
    const queue = await rowTexts(page);
    await page.click('#next-page');
    await rowOf(page, 'worker c8').waitFor();
    queue.push(...(await rowTexts(page)));
    assert.deepEqual(
      queue.map((row) => Number(/position (\d+)/.exec(row)?.[1] ?? 0)),
      Array.from({ length: 55 }, (_, position) => position),
    );
  }
  assert.match(await textAt(page, 'contains=busy/fe', 'worker fe'), /holds the lock/);
});

test("a lock's holder is current while the listing is not", inBrowser, async (t) => {
  const api = await startWith(t, {});
  for (const id of ['a1', 'a2']) await contend(api, 'job', id);
  const page = await openPage(t, api.url, '#prefix=job/');
  await rowOf(page, 'a1holds the lock').waitFor();
  await page.route(/kv\?.*limit=50/, () => {});
  await contend(api, 'job', 'a3');
  for (const id of [0xa1, 0xa2]) await api.request(`/v1/leases/${id}`, { method: 'DELETE' });
  await rowOf(page, 'worker a3holds the lock').waitFor();
  assert.equal(await page.locator('#key-rows tr').count(), 1);
});

test("etcd's endpoint record is a registration, which is deleted like a lock", inBrowser, async (t) => {
  const api = await startWith(t, {});
  await api.post('/v1/leases', { id: '77', ttl_seconds: 600 });
  await api.put('/v1/kv/service/77?lease=77', '{"Op":0,"Addr":"10.0.0.1:80","Metadata":null}');
  const page = await openPage(t, api.url);
  assert.equal(await rowOf(page, 'service/').textContent(), 'service/1 key');
  assert.match(await textAt(page, 'prefix=service/', 'Addr'), /}registrationexpires2$/);
  await openKey(page, 'Addr');
  assert.equal(await page.isEditable('#editor-key'), false);
  await page.click('#editor-delete');
  await page.getByRole('button', { name: 'release', exact: true }).waitFor();
  assert.equal(await page.textContent('#editor-note'), 'Release this registration?');
});

test('a lock shows when each entry was queued, and marks an upper bound', inBrowser, async (t) => {
  const api = await startWith(t, {});
  for (const id of ['a1', 'a2']) await contend(api, 'job', id);
  // Only the first entry has an author. Without one, the member returns a later time, which can still move.
  let wallMs = new Date().setHours(0, 0, 20, 500);
  const { history } = api.member;
  api.member.history = async (...call) => {
    const page = await history(...call);
    const user = String(call[0]).endsWith('a1') ? 'ann' : null;
    return { ...page, changes: page.changes.map((change) => ({ ...change, user, time: { wallMs, isLatest: false } })) };
  };
  const page = await openPage(t, api.url, '#prefix=job/');
  const times = page.locator('#key-rows time:not(:empty)');
  await times.nth(1).waitFor();
  assert.match((await times.allTextContents()).join(''), /^, queued at .*00:00:20, queued before .*00:00:21$/);
  wallMs += 5000;
  await api.request(`/v1/leases/${0xa1}`, { method: 'DELETE' });
  await rowOf(page, 'a2holds the lock').waitFor();
  assert.match((await times.textContent())!, /queued before .*00:00:21$/);
});

test('a search says when its count is a lower bound, and ignores case and composition', inBrowser, async (t) => {
  const names = { café: 'cafe\u0301', istanbul: 'İstanbul', οδοσ: 'οδος' };
  const api = await startWith(t, Object.fromEntries(Object.values(names).map((name) => [name, 'x'])));
  await fill(api, 'many', 60);
  await fill(api, 'exact', 50);
  const page = await openPage(t, api.url, '#contains=many');
  await noteOf(page, 'found');
  assert.match((await page.textContent('#keys-note'))!, /^at least 50 found in 113 keys/);
  await textAt(page, 'contains=exact', 'exact100');
  assert.match((await page.textContent('#keys-note'))!, /^50 found/);
  assert.equal(await page.isVisible('#next-page'), false);
  for (const [typed, name] of Object.entries(names)) await textAt(page, `contains=${typed}`, name);
});

test("a folder is one row, whatever its keys' bytes and its values' sizes", inBrowser, async (t) => {
  const api = await startWith(t, { 'z/a': 'x', 'z/b%FF': 'x', 'z/c': 'x' });
  const page = await openPage(t, api.url);
  await noteOf(page, '3 keys');
  assert.deepEqual(await rowTexts(page), ['z/3 keys']);
  for (let at = 0; at < 6; at++) await api.put(`/v1/kv/large/${at}`, 'x'.repeat(1_000_000));
  await noteOf(page, '9 keys');
  assert.deepEqual(await rowTexts(page), ['large/6 keys', 'z/3 keys']);
});

test('a key opens while text is selected, and although the list changes during the click', inBrowser, async (t) => {
  const api = await startWith(t, { b: 'first', c: 'second' });
  const page = await openPage(t, api.url);
  await rowOf(page, 'first').getByText('first').selectText();
  await openKey(page, 'second');
  await page.click('#editor-close');

  await rowOf(page, 'second').locator('.name').hover();
  await page.mouse.down();
  await api.put('/v1/kv/a', 'inserted');
  await noteOf(page, '3 keys');
  await page.mouse.up();
  await page.locator('#editor[open] #editor-title').getByText('c', { exact: true }).waitFor();
  await rowOf(page, 'inserted').waitFor();
});

test('right-to-left words stay in their place in a key and in a value', inBrowser, async (t) => {
  const api = await startWith(t, { [encodeURIComponent('x/אב/גד/1')]: '{"הו":2}' });
  const page = await openPage(t, api.url, '#contains=x');
  await openKey(page, 'x/');
  /** The element's characters, as they appear from left to right. */
  const shown = (selector: string) =>
    page.evaluate(`(() => {
      const walker = document.createTreeWalker(document.querySelector('${selector}'), NodeFilter.SHOW_TEXT);
      const characters = [];
      for (let node; (node = walker.nextNode()); )
        for (let at = 0; at < node.length; at++) {
          const range = new Range();
          range.setStart(node, at);
          range.setEnd(node, at + 1);
          characters.push([range.getBoundingClientRect().x, node.data[at]]);
        }
      return characters.sort(([a], [b]) => a - b).map(([, character]) => character).join('');
    })()`);
  for (const selector of ['#key-rows .name', '#editor-title']) assert.equal(await shown(selector), 'x/בא/דג/1');
  assert.equal(await shown('#key-rows .value'), '{"וה":2}');
  assert.equal(await page.locator('#editor .in-stored-order').count(), 2);
  await page.fill('#editor-value', 'שלום עולם 2');
  assert.equal(await page.locator('#editor-value.in-stored-order').count(), 0);
});
