/** Tests that a click applies only to what was on screen when the user aimed. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { BrowserContextOptions } from 'playwright-core';
import { createClient } from '../../client/index.ts';
import { changedLines, editorErrorOf, editorNoteOf, startWith, waitForClosedEditor } from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

const onLaptop = { viewport: { width: 1280, height: 800 } };

async function start(t: TestContext) {
  const { url } = await startWith(t, {});
  const client = createClient({ endpoints: [url] });
  const open = (options: BrowserContextOptions = {}) => openPage(t, url, '#key=a', { ...onLaptop, ...options });
  return { client, open, lease: (await client.grantLease(600)).id };
}

test('a button that appears under a resting pointer ignores clicks until the user aims', inBrowser, async (t) => {
  const { client, open, lease } = await start(t);
  await client.put('a', 'first');
  const page = await open();
  await page.fill('#editor-value', 'mine');
  await client.put('a', 'theirs');
  await page.click('#editor-save');
  await changedLines(page);
  const box = (await page.locator('#conflict-override').boundingBox())!;
  const [x, y] = [box.x + 30, box.y + box.height / 2];
  // The first refusal changes the buttons. The second changes only the value that they overwrite.
  for (const value of ['leased', 'leased again']) {
    const { revision } = await client.put('a', value, { lease });
    await page.mouse.move(0, 0);
    await page.mouse.click(x, y);
    await editorErrorOf(page, `is now at revision ${revision}`);
    await changedLines(page);
    for (const jitter of [0, 3, -3]) await page.mouse.click(x + jitter, y);
    assert.deepEqual([await page.isVisible('#unaimed'), (await client.get('a'))?.value], [true, value]);
  }
  await page.mouse.move(0, 0);
  await page.click('#conflict-alternative');
  await waitForClosedEditor(page);
  assert.equal(await page.isVisible('#unaimed'), false);
});

test('scrolling aims only at the buttons that exist at that time', inBrowser, async (t) => {
  const { client, open } = await start(t);
  await client.put('a', 'first');
  const page = await open();
  await page.fill('#editor-value', 'mine');
  await client.put('a', 'theirs');
  await page.click('#editor-save');
  await changedLines(page);
  const box = (await page.locator('#conflict-override').boundingBox())!;
  const [x, y] = [box.x + 30, box.y + box.height / 2];
  const scroll = async () => {
    await page.evaluate("void (window.scrolled = new Promise((resolve) => addEventListener('wheel', resolve)))");
    await page.mouse.wheel(0, -50);
    await page.evaluate('scrolled.then(() => {})');
  };
  await page.mouse.move(x, y);
  await scroll();
  const { revision } = await client.put('a', 'unseen');
  await page.press('#conflict-override', 'Enter');
  await editorErrorOf(page, `is now at revision ${revision}`);
  await changedLines(page);
  await page.mouse.click(x, y);
  assert.deepEqual([await page.isVisible('#unaimed'), (await client.get('a'))?.value], [true, 'unseen']);
  await scroll();
  await page.mouse.click(x, y);
  await waitForClosedEditor(page);
});

test('a finger may miss a button narrowly, and aims again by pausing', inBrowser, async (t) => {
  const { client, open } = await start(t);
  await client.put('a', 'first');
  const page = await open({ hasTouch: true });
  await page.clock.install();
  const device = await page.context().newCDPSession(page);
  const tap = async (x: number, y: number) => {
    const touchPoints = [{ x, y, radiusX: 12, radiusY: 12 }];
    await device.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints });
    await device.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  };
  await page.fill('#editor-value', 'mine');
  await client.put('a', 'theirs');
  const save = (await page.locator('#editor-save').boundingBox())!;
  await tap(save.x - 3, save.y + save.height / 2);
  await editorErrorOf(page, 'the key has changed');
  await changedLines(page);

  const box = (await page.locator('#conflict-override').boundingBox())!;
  const [x, y] = [box.x + 30, box.y + box.height / 2];
  const { revision } = await client.put('a', 'unseen');
  await tap(x, y);
  await editorErrorOf(page, `is now at revision ${revision}`);
  await changedLines(page);
  await page.clock.pauseAt(Date.now() + 60_000);
  await tap(x + 22, y);
  await page.locator('#unaimed', { hasText: 'Tap ignored' }).waitFor();
  assert.equal((await client.get('a'))?.value, 'unseen');
  await page.clock.resume();
  await page.locator('#unaimed').waitFor({ state: 'hidden' });
  await tap(x + 22, y);
  await waitForClosedEditor(page);
});

test("a conflict counts its changes, shows the other client's first, and asks one question", inBrowser, async (t) => {
  const { client, open, lease } = await start(t);
  const json = (changes: object) =>
    `${JSON.stringify({ ...Object.fromEntries(Array.from({ length: 80 }, (_, at) => [`p${at + 1}`, 0])), ...changes })}\n`;
  await client.put('a', json({}));
  const page = await open();
  await editorNoteOf(page, 'formatted for display');
  const edited = (await page.inputValue('#editor-value')).replace(/("p1?3"): 0/g, '$1: 1');
  await page.fill('#editor-value', edited);
  await client.put('a', json({ p71: 2 }), { lease });
  await page.click('#editor-save');
  assert.deepEqual((await changedLines(page)).slice(0, 3), ['-   "p71": 2,', '+   "p71": 0,', '-   "p3": 0,']);
  assert.match((await page.textContent('#conflict-value .note'))!, /: 3 changes, 1 by another client$/);

  await page.fill('#editor-value', `${edited}}`);
  await changedLines(page);
  const [permanent, expiring] = await page.locator('#conflict button.bad').allTextContents();
  for (const id of ['#conflict-alternative', '#conflict-override']) await page.press(id, 'Enter');
  assert.deepEqual(await page.locator('#conflict button.bad').allTextContents(), [
    `save invalid JSON and ${permanent}`,
    expiring,
  ]);
  await page.fill('#editor-value', edited);
  await page.press('#conflict-override', 'Enter');
  await waitForClosedEditor(page);
  const stored = await client.get('a');
  assert.deepEqual([stored?.value, stored?.lease], [json({ p3: 1, p13: 1 }), null]);
});

test('a comparison stays with its row, and a restored key expires only by choice', inBrowser, async (t) => {
  const { client, open, lease } = await start(t);
  await client.put('a', 'leased', { lease });
  for (let at = 0; at < 8; at++) await client.put('a', `permanent ${at}`);
  await client.delete('a');
  const page = await open();
  const row = (revision: number) => page.locator('#history-rows li', { hasText: `revision ${revision},` });
  for (const revision of [9, 2]) await row(revision).getByLabel('compare').check();
  assert.deepEqual(await changedLines(page, '#difference'), ['- leased', '+ permanent 6']);
  const { y, height } = (await row(2).boundingBox())!;
  assert.ok(y > 0 && y + height < 800, `the row is at ${y}`);

  await row(2).getByRole('button', { name: 'restore revision 2' }).click();
  await editorNoteOf(page, `This value had lease ${lease}`);
  assert.deepEqual(await page.locator('#conflict button.bad').allTextContents(), [
    'create as a permanent key',
    `create with revision 2, expiring with lease ${lease}`,
  ]);
  assert.equal(await client.get('a'), null);
  await page.focus('#conflict-override');
  await page.keyboard.down('Enter');
  await editorNoteOf(page, 'restored the value of revision 2');
  // Enter is still held, and the focus has moved to the value.
  await page.keyboard.down('Enter');
  assert.deepEqual([await page.inputValue('#editor-value'), (await client.get('a'))?.lease], ['leased', null]);
});

test('a key that is deleted while it is open regains its lease only by choice', inBrowser, async (t) => {
  const { client, open, lease } = await start(t);
  await client.put('a', 'permanent');
  await client.put('a', 'leased', { lease });
  const page = await open();
  await page.click('#history summary');
  const restore = page.locator('#history-rows li', { hasText: 'permanent' }).getByText('restore');
  await restore.waitFor();
  await client.delete('a');
  await restore.press('Enter');
  await editorErrorOf(page, 'the key has been deleted');
  assert.deepEqual(await page.locator('#conflict button.bad:visible').allTextContents(), [
    'create as a permanent key',
    `create with revision 2, expiring with lease ${lease}`,
  ]);
});
