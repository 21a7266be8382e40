/** Tests the web UI under other host names. The browser resolves every name in `.example.com` to 127.0.0.1. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { inBrowser, openPage } from './open-page.ts';
import { startProxy } from './start-proxy.ts';

test("a write that a proxy's Host blocks names a remedy that works", inBrowser, async (t) => {
  const api = await startTestApi(t);
  let forwardsHost = false;
  const port = await startProxy(t, api.url, ({ headers }) =>
    forwardsHost ? {} : { headers: { ...headers, host: 'upstream' } },
  );
  const page = await openPage(t, `http://proxy.example.com:${port}`, '#key=a');
  await page.fill('#editor-value', 'saved');
  await page.click('#editor-save');
  await page
    .locator('#editor-note', { hasText: /proxy\.example\.com.*Host is upstream.*proxy_set_header Host/ })
    .waitFor();
  forwardsHost = true;
  await page.click('#editor-save');
  await page.locator('#key-rows tr', { hasText: 'saved' }).waitFor();
});

test('quorate up serves a public host name to a browser only with the flag that it names', inBrowser, async (t) => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  const up = ['up', '--members=1', `--port=${port}`, `--data-dir=${directory.path}/data`];
  await using first = start(up);
  await first.printed('The cluster is ready');
  const page = await openPage(t, `http://dev.example.com:${port}`);
  assert.match((await page.textContent('body'))!, /--browser-hosts dev\.example\.com/);
  first.child.kill('SIGINT');
  await first.ended;
  await using second = start([...up, '--browser-hosts', 'dev.example.com']);
  await second.printed('The cluster is ready');
  await page.reload();
  await page.locator('#connection.live').waitFor();
  second.child.kill('SIGINT');
  await second.ended;
});
