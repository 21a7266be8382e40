/** `quorate snapshot fetch`: fetches a backup from where it was put, for members of a cluster that begins with it. */
import { existsSync } from 'node:fs';
import { chmod, copyFile } from 'node:fs/promises';
import http from 'node:http';
import { fileURLToPath } from 'node:url';
import { downloadSnapshot } from '../../node/bootstrap/download-snapshot.ts';
import { makeWhole } from '../all-or-nothing.ts';
import { UserError } from '../user-error.ts';

/** Fetches from a URL into a file that does not exist. */
export type Fetch = (url: string, file: string) => Promise<void>;

/**
 * @param assertWhole throws when the fetched file is no backup
 * @returns false when the file is there already: whoever starts again after a crash needs it only once
 * @throws UserError when it cannot be fetched; nothing is left under the name of the file then
 */
export async function fetchSnapshot(
  url: string,
  file: string,
  assertWhole: (file: string) => Promise<unknown>,
  fetch: Fetch = download,
): Promise<boolean> {
  if (existsSync(file)) return false;
  await makeWhole(file, async (unfinished) => {
    await fetch(url, unfinished);
    await assertWhole(unfinished);
  });
  return true;
}

/**
 * Takes http, https and, for a volume that is mounted here, file. Goes through the proxy that HTTPS_PROXY, HTTP_PROXY and NO_PROXY name:
 * this server, unlike members, may be anywhere.
 */
async function download(url: string, file: string): Promise<void> {
  if (url.startsWith('file:')) {
    await copyFile(fileURLToPath(url), file);
    // The copy has the rights of its source.
    return chmod(file, 0o600);
  }
  const { signal } = new AbortController();
  const forgetProxy = useProxy();
  try {
    await downloadSnapshot({ source: url, downloadTo: file, signal, log: tell });
  } catch (error) {
    throw new UserError((error as Error).message);
  } finally {
    forgetProxy();
  }
}

/** @returns what ends it */
function useProxy(): () => void {
  try {
    // Node.js before 24.14 does not have it.
    return http.setGlobalProxyFromEnv?.() ?? (() => undefined);
  } catch (error) {
    const { message } = error as Error;
    throw new UserError(`cannot use the proxy in HTTP_PROXY or HTTPS_PROXY: ${message}`);
  }
}

function tell(_level: string, event: string, fields: Readonly<Record<string, unknown>>): void {
  process.stderr.write(`quorate: ${event.replaceAll('_', ' ')}: ${JSON.stringify(fields)}\n`);
}
