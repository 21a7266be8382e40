/** Tests that the web UI at /ui reports the health and the load of a real cluster. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { inBrowser, openPage } from './open-page.ts';

test('every tab shows the reachable members, whether writes work, and stale data', { timeout: 300_000 }, async (t) => {
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  const [first, second, third] = cluster.members;
  await cluster.client().put('a', '1');
  const page = await openPage(t, first!.url, '', { viewport: { width: 375, height: 700 } });
  const expectHealth = (level: string, text: string) =>
    page.locator(`#health.${level}`).getByText(text, { exact: true }).waitFor();
  const opacity = () => page.evaluate("getComputedStyle(document.getElementById('key-table')).opacity");
  const expectCurrentKeys = () => until('the keys are not dimmed', async () => (await opacity()) === '1');
  await expectHealth('good', '3 of 3 reachable · accepts writes');
  await cluster.kill(third!);
  await expectHealth('warning', '2 of 3 reachable · accepts writes');
  await page.locator('#key-rows tr').waitFor();
  // If that member led, an election can follow the report above, and dims the keys while it lasts.
  await expectCurrentKeys();

  await cluster.kill(second!);
  const noQuorum = '1 of 3 reachable · writes fail: m1 has no leader · the data below may be stale';
  await expectHealth('bad', noQuorum);
  assert.deepEqual([await page.locator('#key-rows tr').count(), await opacity()], [1, '0.45']);
  for (const tab of ['cluster', 'load', 'keys']) {
    await page.click(`#${tab}-tab`);
    await expectHealth('bad', noQuorum);
  }
  await page.locator('#key-rows .name').click();
  await page.locator('#editor[open]').waitFor();
  assert.equal(await page.inputValue('#editor-value'), '1');
  assert.match((await page.textContent('#editor-note'))!, /may be stale/);
  await page.goto(`${first!.url}/ui#contains=a`);
  await page.reload();
  await page.locator('#keys-note', { hasText: '1 found' }).waitFor();
  await page.click('#cluster-tab');
  await page
    .locator('#event-list li', { hasText: /started an election.*\d+ times/ })
    .first()
    .waitFor();
  await page.click('#keys-tab');
  await cluster.kill(first!);
  await expectHealth('bad', 'health unknown · the data below is stale');

  for (const member of cluster.members) cluster.restart(member);
  await cluster.settled();
  await page.locator('#health.good').waitFor();
  await cluster.client().put('a', 'after the outage');
  await page.locator('#key-rows tr', { hasText: 'after the outage' }).waitFor();
  await expectCurrentKeys();
});

test('the request tiles count both APIs, and neither streams nor monitoring', inBrowser, async (t) => {
  const cluster = await LocalCluster.form(1);
  t.after(() => cluster.remove());
  const { url } = cluster.members[0]!;
  const scrape = async () => (await fetch(`${url}/metrics`)).text();
  const before = await scrape();
  for (let i = 0; i < 30; i++) await fetch(`${url}/v3/kv/range`, { method: 'POST', body: '{"key":"YQ=="}' });
  for (let i = 0; i < 10; i++) await fetch(`${url}/v1/kv/a`);
  for (const path of ['v1/status', 'readyz', 'v1/watch?prefix=']) await (await fetch(`${url}/${path}`)).body?.cancel();
  const scrapes = [before, await scrape()];

  // The page gets these two scrapes, exactly two seconds apart.
  const page = await openPage(t, url);
  await page.route('**/metrics', (route) => route.fulfill({ body: scrapes.shift()! }));
  await page.evaluate(`(async () => {
    const tiles = new (await import('./ui/cluster/tiles.js')).Tiles();
    for (const nowMs of [0, 2000]) {
      performance.now = () => nowMs;
      await tiles.refresh();
    }
  })()`);
  const [rate, latency, , , stall] = await page.locator('#metric-tiles dd').allTextContents();
  assert.equal(rate, '20');
  for (const time of [latency, stall]) assert.match(time!, /^[\d.]+ ms$/);
});
