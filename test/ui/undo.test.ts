/** Tests Undo after a delete in the console. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import test from 'node:test';
import { promisify } from 'node:util';
import type { Page, Route } from 'playwright-core';
import { type Client, createClient, operation } from '../../client/index.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { testMemberOn } from '../../node/http-api/testing/test-member.ts';
import { startWithFollower } from '../../node/server/testing/test-cluster.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { breadcrumbOf, deleteOpenKey, noteOf, noticeOf, openKey, waitForClosedEditor } from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

const undoButton = (page: Page) => page.getByRole('button', { name: 'Undo' });

async function contentsOf(client: Client): Promise<object[]> {
  const contents = [];
  for await (const { keyBytes, valueBytes, lease } of client.range()) contents.push({ keyBytes, valueBytes, lease });
  return contents;
}

async function start(...options: Parameters<typeof startTestApi>) {
  const api = await startTestApi(...options);
  return { ...api, client: createClient({ endpoints: [api.url] }) };
}

async function fill(client: Client, prefix: string, count: number): Promise<void> {
  const puts = Array.from({ length: count }, (_, at) => operation.put(`${prefix}k${1000 + at}`, `value ${at}`));
  while (puts.length > 0) await client.txn({ then: puts.splice(0, 20) });
}

/** @returns the question */
async function deleteFolder(page: Page): Promise<string> {
  const asked = page.waitForEvent('dialog').then((question) => question.accept().then(() => question.message()));
  await page.click('#delete-folder');
  await noticeOf(page, 'Deleted');
  return asked;
}

async function runShownCommand(page: Page): Promise<void> {
  const script = `quorate() { "$NODE" "$CLI" "$1" --yes "\${@:2}"; }; ${await page.textContent('#notices code')}`;
  await promisify(execFile)('bash', ['-c', script], { env: { ...process.env, NODE: process.execPath, CLI } });
}

test('Undo is visible in a scrolled list, and restores only the deleted key', inBrowser, async (t) => {
  const { url, client } = await start(t);
  await fill(client, '', 48);
  await client.put(Buffer.from('k1030\xff', 'latin1'), Uint8Array.of(0, 254), {
    lease: (await client.grantLease(600)).id,
  });
  const before = await contentsOf(client);
  for (const width of [390, 1280]) {
    const page = await openPage(t, url, '', { viewport: { width, height: 600 } });
    await openKey(page, 'expires');
    await deleteOpenKey(page);
    await waitForClosedEditor(page);
    await noteOf(page, '48 keys');
    const box = (await undoButton(page).boundingBox())!;
    assert.ok(box.y > 0 && box.y + box.height < 600 && box.x + box.width < width);
    assert.notEqual(await page.evaluate('scrollY'), 0);
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await noticeOf(page, 'Restored 1 key.');
    assert.deepEqual(await contentsOf(client), before);
  }
});

test('Undo of a folder skips new keys, locks and ended leases', inBrowser, async (t) => {
  const { url, client } = await start(t);
  const [{ id: live }, { id: ended }] = [await client.grantLease(600), await client.grantLease(600)];
  await fill(client, 'app/', 8);
  await client.put('app/leased', 'x', { lease: live });
  await client.put(`app/lock/${live}`, 'x', { lease: live });
  await client.put('app/session', 'x', { lease: ended });
  await client.delete('app/k1007');
  const page = await openPage(t, url, '#prefix=app/');
  assert.match(await deleteFolder(page), /Undo skips keys that are named after their lease, such as locks: 1 in/);
  await client.put('app/k1001', 'newer');
  await client.revokeLease(ended);
  await breadcrumbOf(page, 'all keys').click();
  await undoButton(page).click();
  await noticeOf(page, 'Restored 7 keys. Skipped 3 keys:');
  assert.deepEqual(await page.locator('#notices li').allTextContents(), [
    'app/k1001 (exists again)',
    `app/lock/${live} (belongs to a lock)`,
    'app/session (its lease has ended)',
  ]);
  assert.equal(await client.count(), 8);
  assert.equal((await client.get('app/k1001'))?.value, 'newer');
  assert.equal((await client.get('app/leased'))?.lease, live);
});

test("Undo restores 1,000 keys within the member's limits", inBrowser, async (t) => {
  const { url, client } = await start(t, { limits: { maxTxnOperations: 40 } });
  await fill(client, 'app/', 997);
  await client.put('app/largest', new Uint8Array(1.5 * 2 ** 20).fill(255));
  await client.put('app/empty', '');
  await client.put('app/marked', '\ufeffa\r\n');
  const before = await contentsOf(client);
  const page = await openPage(t, url, '#prefix=app/');
  await deleteFolder(page);
  await undoButton(page).click();
  await noticeOf(page, 'Restored 1,000 keys.');
  assert.deepEqual(await contentsOf(client), before);
});

test('a larger folder is restored by the command that the console shows', inBrowser, async (t) => {
  for (const prefix of ["-Ann's $HOME/", 'two  spaces\u200b/']) {
    const { url, client } = await start(t);
    await fill(client, prefix, 1001);
    const page = await openPage(t, url, `#${new URLSearchParams({ prefix })}`);
    await deleteFolder(page);
    assert.equal(await undoButton(page).count(), 0);
    await runShownCommand(page);
    assert.equal(await client.count({ prefix }), 1001);
  }
});

test('a failed Undo can be repeated, unless the revision is compacted', inBrowser, async (t) => {
  const { url, client } = await start(t);
  await fill(client, 'app/', 3);
  const page = await openPage(t, url, '#prefix=app/');
  await deleteFolder(page);
  // The first attempt is applied, although the page sees it fail.
  const failure = { status: 507, json: { error: { code: 'no_space' } } };
  await page.route('**/v1/txn', (route) => route.fetch().then(() => route.fulfill(failure)), { times: 1 });
  await undoButton(page).click();
  await noticeOf(page, 'Undo failed');
  await undoButton(page).click();
  await noticeOf(page, 'Restored 3 keys.');
  assert.equal(await page.textContent('#notices :focus'), 'Restored 3 keys.');
  await deleteFolder(page);
  await client.compact((await client.put('other', 'x')).revision);
  await undoButton(page).click();
  await noticeOf(page, 'revision 4 has been compacted');
  assert.equal(await undoButton(page).count(), 0);
});

test('Undo waits for a write rate quota', inBrowser, async (t) => {
  const { url, client, put } = await start(t);
  await fill(client, 'app/', 135);
  const page = await openPage(t, url, '#prefix=app/');
  await deleteFolder(page);
  assert.equal((await put('/v1/limits?prefix=app/', '{"writes_per_second":20}')).status, 200);
  await undoButton(page).click();
  await noticeOf(page, 'Restored 135 keys.');
});

test('Undo continues through a leader change, and writes each key once', inBrowser, async (t) => {
  const { leader, follower } = await startWithFollower(t);
  const { url, client } = await start(t, { member: testMemberOn(follower) });
  await fill(client, 'app/', 300);
  const before = await contentsOf(client);
  const page = await openPage(t, url, '#prefix=app/');
  await deleteFolder(page);
  // The leader commits the first transaction and stops, and the response is lost.
  const interrupt = async (route: Route) => {
    await route.fetch();
    await leader.stop();
    await route.abort();
  };
  await page.route('**/v1/txn', interrupt, { times: 1 });
  await undoButton(page).click();
  await noticeOf(page, 'Restored');
  assert.equal(await page.textContent('#notices output'), 'Restored 300 keys.');
  assert.deepEqual(await contentsOf(client), before);
  for await (const { version } of client.range()) assert.equal(version, 1);
});
