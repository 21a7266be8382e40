/** `quorate snapshot fetch`: downloads the snapshot from which a new cluster bootstraps. */
import { existsSync } from 'node:fs';
import { chmod, copyFile } from 'node:fs/promises';
import http from 'node:http';
import { fileURLToPath } from 'node:url';
import { downloadSnapshot } from '../../node/restore/download-snapshot.ts';
import { describeFailedRequest, hasProxyVariable } from '../../node/runtime/proxy/variables.ts';
import { RequestError } from '../../node/runtime/request-error.ts';
import { explainFileError, formatFailure } from '../../node/runtime/source-failure.ts';
import { UserError } from '../../node/text/user-error.ts';
import { createAtomically } from '../terminal/atomic-files.ts';

/** Downloads a URL into a file that does not exist yet. */
export type Fetch = (url: string, file: string) => Promise<void>;

/**
 * @param verify a function that throws if the downloaded file is not a valid snapshot
 * @returns false if the file already exists, as after a restart
 * @throws UserError if the download fails, in which case no file is left behind
 */
export async function fetchSnapshot(
  url: string,
  file: string,
  verify: (file: string) => Promise<unknown>,
  fetch: Fetch = download,
): Promise<boolean> {
  if (existsSync(file)) return false;
  await createAtomically(file, async (unfinished) => {
    await fetch(url, unfinished);
    await verify(unfinished);
  });
  return true;
}

/** Supports http, https and file URLs. Downloads honor HTTPS_PROXY, HTTP_PROXY and NO_PROXY. */
async function download(url: string, file: string): Promise<void> {
  if (url.startsWith('file:')) return copy(url, file);
  const { signal } = new AbortController();
  // Node.js has this function since 24.14.
  const canUseProxy = hasProxyVariable() && http.setGlobalProxyFromEnv !== undefined;
  const router = canUseProxy ? new (await import('../snapshot/proxy-router.ts')).ProxyRouter() : null;
  const fetch = router?.fetch.bind(router);
  try {
    await downloadSnapshot({ source: url, downloadTo: file, signal, log: printDownloadEvent, fetch });
  } catch (error) {
    const { message } = error as Error;
    const proxy = router?.lastProxy ?? null;
    throw new UserError(error instanceof RequestError ? describeFailedRequest(message, proxy) : message);
  }
}

async function copy(fileUrl: string, file: string): Promise<void> {
  try {
    await copyFile(fileURLToPath(fileUrl), file);
  } catch (error) {
    throw new UserError(`cannot copy the snapshot file: ${formatFailure(explainFileError(error))}`);
  }
  // The copy inherits the permissions of its source.
  await chmod(file, 0o600);
}

function printDownloadEvent(_level: string, event: string, fields: Readonly<Record<string, unknown>>): void {
  process.stderr.write(`quorate: ${event.replaceAll('_', ' ')}: ${JSON.stringify(fields)}\n`);
}
