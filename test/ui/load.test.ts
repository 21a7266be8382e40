/** Tests the load tab of the web UI. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'node:test';
import type { Route } from 'playwright-core';
import type { ApiTop } from '../../client/api/load.ts';
import { testClient } from '../../node/admission/testing/test-admission.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { inBrowser, openPage } from './open-page.ts';

test('an administrator sees a running request as text, and disconnects its client', inBrowser, async (t) => {
  await using directory = await temporaryDirectory();
  const tokenFile = join(directory.path, 'token');
  await writeFile(tokenFile, 'admin');
  const { url, member } = await startTestApi(t, { adminAuth: { tokenFile, certificateNames: null } });
  const client = testClient(member.admission, '10.0.0.9');
  client.usage.calls += 1;
  member.admission.begin(client, '/KV/Range').range = { key: Buffer.from('<img src=x>\xff', 'latin1'), rangeEnd: null };

  const page = await openPage(t, url, '#load');
  const enter = async (token: string): Promise<void> => {
    await page.fill('#admin-token', token);
    await page.press('#admin-token', 'Enter');
  };
  await enter('€');
  await page.getByText('the admin token was rejected').waitFor();
  await page.reload();
  await enter('wrong');
  await page.getByText('the admin token was rejected').waitFor();
  await page.check('#load-paused');
  await enter('admin');
  await page.getByLabel('Running requests').getByText('<img src=x>\\xff').waitFor();
  assert.equal(await page.getByText('rejected').count(), 0);
  await page.setViewportSize({ width: 375, height: 800 });
  const { x, width, height } = (await page.getByLabel('disconnect 10.0.0.9:50000').boundingBox())!;
  assert.ok(x + width <= 375 && height >= 44);
  page.once('dialog', (dialog) => dialog.accept());
  await page.getByLabel('disconnect 10.0.0.9:50000').click();
  await page.getByText('10.0.0.9:50000 was disconnected').waitFor();
  assert.equal(member.admission.clients.get(client.id), undefined);
  await page.click('#admin-log-out');
  await page.getByText('for administrators only').waitFor();
  assert.equal(await page.textContent('#load-tables'), '');
});

test('a refresh keeps the scroll position, the selection, the focus and a click in progress', inBrowser, async (t) => {
  const page = await openPage(t, (await startTestApi(t)).url, '', { viewport: { width: 720, height: 844 } });
  const load = { requests: 1, rows_scanned: 0, request_bytes: 0, response_bytes: 0, connections: 1, memory_bytes: 0 };
  const limit = { unit: 'count', capacity: 100, last_refused_client: null, remedy: 'Close some.' } as const;
  const requests: Route[] = [];
  await page.route('**/v1/top', (route) => void requests.push(route));
  let connections = 0;
  const refresh = async (...hosts: string[]): Promise<void> => {
    const top: ApiTop = {
      ...{ seconds: 1, connections: ++connections, memory_bytes: 0, memory_budget_bytes: 1 },
      ...{ clients: [], prefixes: [], running_requests: [], lagging_watches: [] },
      hosts: hosts.map((host) => ({ ...load, host })),
      limits: [
        { ...limit, name: 'idle', used: 1, refusals: 0 },
        { ...limit, name: 'watches', used: 100, refusals: 7 },
      ],
    };
    await (await until(() => requests.shift())).fulfill({ json: top });
    await page.getByText(`connections to this member: ${connections}`).waitFor();
  };
  await page.click('#load-tab');
  await refresh('10.0.0.1', '10.0.0.2');
  await page.evaluate("document.styleSheets[0].insertRule('table { min-width: 900px }')");
  const scroller = page.getByLabel('Hosts').locator('.scroll');
  const button = page.getByLabel('disconnect 10.0.0.2');
  await button.focus();
  await refresh('10.0.0.2', '10.0.0.1');
  assert.equal(await page.locator(':focus').getAttribute('aria-label'), 'disconnect 10.0.0.2');
  await page.getByText('10.0.0.1').selectText();
  await scroller.evaluate((one) => one.scrollTo(50, 0));
  await refresh('10.0.0.1', '10.0.0.3', '10.0.0.2');
  assert.equal(await scroller.evaluate((one) => one.scrollLeft), 50);
  assert.equal(await page.evaluate('String(getSelection()).trim()'), '10.0.0.1');
  assert.deepEqual(await scroller.locator('td:first-child').allTextContents(), ['10.0.0.1', '10.0.0.3', '10.0.0.2']);

  await button.hover();
  await page.mouse.down();
  await refresh('10.0.0.2', '10.0.0.3', '10.0.0.4');
  const question = page.waitForEvent('dialog').then((dialog) => dialog.dismiss().then(() => dialog.message()));
  await page.mouse.up();
  assert.match(await question, /^Disconnect 10\.0\.0\.2\?/);
  await page.getByText('10.0.0.4').waitFor();
  assert.deepEqual(await page.getByLabel('Limits').locator('td').allTextContents(), [
    'watches',
    '–',
    'Close some.',
    '100',
    '100',
    '7',
  ]);
});
