/** Tests the key list's breadcrumbs, and the state that it keeps across tabs and Back. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { breadcrumbOf, noteOf, openKey, rowOf, startWith, waitForClosedEditor } from './keys-page.ts';
import { inBrowser, openPage } from './open-page.ts';

test('breadcrumbs lead to every folder of the prefix, and fit a phone', inBrowser, async (t) => {
  const long = 'x'.repeat(200);
  const place = `#${new URLSearchParams({ prefix: `/<b>&//${long}` })}`;
  const page = await openPage(t, (await startWith(t, {})).url, place, { viewport: { width: 390, height: 844 } });
  await noteOf(page, '0 keys');
  assert.deepEqual(await page.locator('#breadcrumbs a').allTextContents(), ['all keys', '/', '<b>&/', '/', long]);
  assert.equal(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), true);
  await breadcrumbOf(page, '<b>&/').click();
  await page.locator('#breadcrumbs [aria-current=true]', { hasText: '<b>&/' }).waitFor();
  assert.equal(await page.inputValue('#prefix'), '/<b>&/');
});

test('Back and the tabs keep the folder and its scroll position, and a link opens at the top', inBrowser, async (t) => {
  const api = await startWith(t, {});
  const then = Array.from({ length: 45 }, (_, at) => ({ put: { key: `app/${10 + at}/k`, value: 'inner' } }));
  await api.post('/v1/txn', { then });
  await api.put('/v1/kv/app/40x', 'neighbor');
  const page = await openPage(t, api.url, '#prefix=app/', { viewport: { width: 1280, height: 500 } });
  const scrollTop = () => noteOf(page, '46 keys').then(() => page.evaluate('scrollY'));
  const enterFolder = () => page.click('text=40/').then(() => rowOf(page, 'inner').waitFor());
  await rowOf(page, '40/').scrollIntoViewIfNeeded();
  const top = await scrollTop();
  assert.notEqual(top, 0);

  await openKey(page, 'neighbor');
  await page.click('#editor-save');
  await waitForClosedEditor(page);
  await enterFolder();
  await page.goBack();
  assert.equal(await scrollTop(), top);

  // A real click would first scroll to the header.
  await page.dispatchEvent('#cluster-tab', 'click');
  await page.locator('#cluster-panel').waitFor();
  await page.click('#keys-tab');
  assert.deepEqual([await scrollTop(), await page.inputValue('#prefix')], [top, 'app/']);

  await enterFolder();
  await breadcrumbOf(page, 'app/').click();
  assert.equal(await scrollTop(), 0);
});
