/**
 * Opens the web UI at /ui in a real browser, and fails the test on page errors or Content Security Policy violations.
 */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';

const executablePath = process.env['QUORATE_CHROMIUM'] ?? '/usr/bin/chromium';

/** Options of every test that needs the browser. */
export const inBrowser = {
  timeout: 120_000,
};

let browser: Browser | null = null;
test.after(() => browser?.close());

/** @param place the URL fragment that selects the view, such as `#cluster` or `#prefix=app/` */
export async function openPage(
  t: TestContext,
  url: string,
  place = '',
  options: BrowserContextOptions = {},
): Promise<Page> {
  browser ??= await chromium.launch({
    executablePath,
    // The last flags disable Chromium's background network requests.
    args: [
      '--no-sandbox',
      '--host-resolver-rules=MAP *.example.com 127.0.0.1',
      '--no-proxy-server',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
  const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, ...options });
  t.after(() => context.close());
  const page = await context.newPage();
  const problems: string[] = [];
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => {
    if (/Content Security Policy/.test(message.text())) problems.push(message.text());
  });
  t.after(() => assert.deepEqual(problems, [], 'the page has no errors and breaks no policy'));
  await page.goto(`${url}/ui${place}`);
  return page;
}
