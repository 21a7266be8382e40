/** Takes the manual's screenshot of a running cluster: `node tools/ui-screenshot.ts [URL] [FILE]`. */
import { chromium } from 'playwright-core';

const [url = 'http://127.0.0.1:2379', path = 'docs/images/ui.png'] = process.argv.slice(2);
await using browser = await chromium.launch({ executablePath: process.env['QUORATE_CHROMIUM'] ?? '/usr/bin/chromium' });
const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
await page.goto(`${url}/ui#cluster`);
await page.locator('#ring .role-leader').waitFor();
await page.locator('#metric-tiles dd').nth(3).waitFor();
// Wait long enough for rates and cluster activity to appear.
await page.waitForTimeout(6000);
await page.screenshot({ path });
