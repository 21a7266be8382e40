/** Tests the load tab of the web UI. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'node:test';
import { testClient } from '../../node/admission/testing/test-admission.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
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
  await enter('wrong');
  await page.getByText('the admin token was rejected').waitFor();
  await enter('admin');
  await page.getByLabel('Running requests').getByText('<img src=x>\\xff').waitFor();
  const button = await page.getByLabel('disconnect 10.0.0.9:50000').elementHandle();
  await page.getByLabel('disconnect 10.0.0.9:50000').focus();
  await button!.waitForElementState('hidden');
  assert.equal(await page.locator(':focus').getAttribute('aria-label'), 'disconnect 10.0.0.9:50000');
  await page.check('#load-paused');
  page.once('dialog', (dialog) => dialog.accept());
  await page.getByLabel('disconnect 10.0.0.9:50000').click();
  await page.getByText('10.0.0.9:50000 was disconnected').waitFor();
  assert.equal(member.admission.clients.get(client.id), undefined);
});
