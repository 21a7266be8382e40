/** Drives the console's keys tab. */
import type { TestContext } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { startTestApi, type TestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../harness/until.ts';

/** Starts a member with some keys, each under its path in the API. */
export async function startWith(t: TestContext, keys: Readonly<Record<string, string>>): Promise<TestApi> {
  const api = await startTestApi(t);
  for (const [key, value] of Object.entries(keys)) await api.put(`/v1/kv/${key}`, value);
  return api;
}

export const rowOf = (page: Page, hasText: string): Locator => page.locator('#key-rows tr', { hasText });
export const noteOf = (page: Page, hasText: string): Promise<void> => page.locator('#keys-note', { hasText }).waitFor();
export const noticeOf = (page: Page, hasText: string): Promise<void> => page.locator('#notices', { hasText }).waitFor();
export const editorNoteOf = (page: Page, hasText: string): Promise<void> =>
  page.locator('#editor-note', { hasText }).waitFor();
export const editorErrorOf = (page: Page, hasText: string): Promise<void> =>
  page.locator('#editor-note.bad', { hasText }).waitFor();
export const breadcrumbOf = (page: Page, name: string): Locator =>
  page.locator('#breadcrumbs').getByText(name, { exact: true });
export const storedUnder = async ({ request }: TestApi, key: string): Promise<string> =>
  (await request(`/v1/kv/${key}`)).text();
export const rowTexts = (page: Page): Promise<string[]> => page.locator('#key-rows tr').allTextContents();

/** The removed and added lines of the difference in this element, once it is up to date. */
export async function changedLines(page: Page, selector = '#conflict-value'): Promise<string[]> {
  await page.locator(`${selector}[aria-busy=false] .note`).waitFor();
  return page.locator(`${selector} :is(del, ins)`).allTextContents();
}

export async function openKey(page: Page, key: string): Promise<void> {
  await rowOf(page, key).locator('.name').click();
  await page.locator('#editor[open]').waitFor();
}

/** Also waits for the editor's `history.back()`, which would race with the test's next navigation. */
export async function waitForClosedEditor(page: Page): Promise<void> {
  // `page.waitForFunction` polls an expression with `eval`, which the page's Content Security Policy forbids.
  await until(() => page.evaluate("navigation.canGoForward && !document.querySelector('#editor').open"));
}

export async function deleteOpenKey(page: Page): Promise<void> {
  await page.click('#editor-delete');
  await page.click('text=confirm delete');
}

export async function renameOpenKey(page: Page, name: string): Promise<void> {
  await page.fill('#editor-key', name);
  await page.getByRole('button', { name: 'save and rename' }).click();
}

export async function logIn(page: Page, name: string, password: string): Promise<void> {
  await page.fill('#user-name', name);
  await page.fill('#password', password);
  await page.press('#password', 'Enter');
}
