/** Tests the web UI under other host names. The browser resolves every name in `.example` to 127.0.0.1. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request as forward } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import test from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { inBrowser, openPage } from './open-page.ts';

test("a write that a proxy's Host blocks names a remedy that works", inBrowser, async (t) => {
  const api = await startTestApi(t);
  let forwardsHost = false;
  const proxy = createServer((request, response) => {
    const headers = { ...request.headers, ...(forwardsHost ? {} : { host: 'upstream' }) };
    const forwarded = forward(api.url + request.url!, { method: request.method, headers }, (reply) =>
      pipeline(reply, response.writeHead(reply.statusCode!, reply.headers), () => {}),
    );
    request.pipe(forwarded).on('error', () => response.destroy());
  }).listen(0, '127.0.0.1');
  t.after(() => proxy.close().closeAllConnections());
  await once(proxy, 'listening');
  const page = await openPage(t, `http://proxy.example:${(proxy.address() as AddressInfo).port}`, '#key=a');
  await page.fill('#editor-value', 'saved');
  await page.click('#editor-save');
  await page.locator('#editor-note', { hasText: /proxy\.example.*Host is upstream.*proxy_set_header Host/ }).waitFor();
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
  const page = await openPage(t, `http://dev.example:${port}`);
  assert.match((await page.textContent('body'))!, /--browser-hosts dev\.example/);
  first.child.kill('SIGINT');
  await first.ended;
  await using second = start([...up, '--browser-hosts', 'dev.example']);
  await second.printed('The cluster is ready');
  await page.reload();
  await page.locator('#connection.live').waitFor();
  second.child.kill('SIGINT');
  await second.ended;
});
