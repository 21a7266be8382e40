/** `quorate snapshot fetch`: downloads the snapshot from which a new cluster bootstraps. */
import { chmod, copyFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { downloadSnapshot } from '../../node/restore/download-snapshot.ts';
import { describeFailedRequest, hasProxyVariable } from '../../platform/runtime/proxy/variables.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { explainFileError, formatFailure } from '../../platform/runtime/source-failure.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { readToken } from '../connection.ts';
import { createOnce, createOrCompare, type Report } from '../snapshot/source-record.ts';
import { dataRevisionOf, verifyNativeSnapshot } from '../snapshot/verify.ts';
import { printLines } from '../terminal/output.ts';
import { convertInPlace } from './snapshot-conversion.ts';

export type FetchOptions = {
  tokenFile?: string;
  reportFile?: string;
  preserveRevisions?: boolean;
  /** Identifies the snapshot in place of the URL. */
  source?: string;
};

/** The report file of the operator's init containers. */
const TERMINATION_LOG = '/dev/termination-log';

export async function fetchCommand(url: string, file: string, options: FetchOptions): Promise<void> {
  const { isNew, report } = await fetchSnapshot(url, file, options);
  if (options.reportFile !== undefined) await writeFile(options.reportFile, JSON.stringify(report));
  printLines([isNew ? `fetched ${file}` : `${file} already holds this snapshot`]);
}

/** @throws UserError if the download fails, in which case no file is left behind */
export function fetchSnapshot(
  url: string,
  file: string,
  { tokenFile, reportFile, preserveRevisions = false, source }: FetchOptions = {},
): ReturnType<typeof createOnce> {
  // An init container restarts with its pod's snapshot, possibly after the operator has removed the source.
  const isInitContainer = Boolean(source) || reportFile === TERMINATION_LOG;
  const create = isInitContainer ? createOnce : createOrCompare;
  return create(file, [source || withoutLogin(url), preserveRevisions], async (unfinished) => {
    const about = await (tokenFile === undefined ? download(url, unfinished) : fetchServed(url, unfinished, tokenFile));
    await convertInPlace(unfinished, preserveRevisions);
    const { header, hash } = await verifyNativeSnapshot(unfinished);
    return { hash, report: { cluster_id: header.clusterId, revision: dataRevisionOf(header), ...about } };
  });
}

/** A hash would let its reader guess a weak password. The query stays, because it can select the snapshot. */
function withoutLogin(source: string): string {
  const url = URL.parse(source);
  if (url === null) return source;
  url.username = '';
  url.password = '';
  return url.href;
}

/** Downloads from `quorate backup restore --serve`, and returns its description of the restore. */
async function fetchServed(url: string, file: string, tokenFile: string): Promise<Report> {
  const { fetchServedSnapshot } = await import('../../backup/snapshots/snapshot-server.ts');
  return JSON.parse(await fetchServedSnapshot(url, await readToken(tokenFile), file)) as Report;
}

/** Supports http, https and file URLs. Downloads honor HTTPS_PROXY, HTTP_PROXY and NO_PROXY. */
async function download(url: string, file: string): Promise<undefined> {
  if (url.startsWith('file:')) return copy(url, file);
  const { signal } = new AbortController();
  const router = hasProxyVariable() ? new (await import('../snapshot/proxy-router.ts')).ProxyRouter() : null;
  const fetch = router?.fetch.bind(router);
  try {
    await downloadSnapshot({ source: url, downloadTo: file, signal, log: printDownloadEvent, fetch });
  } catch (error) {
    const { message } = error as Error;
    const proxy = router?.lastProxy ?? null;
    throw new UserError(error instanceof RequestError ? describeFailedRequest(message, proxy) : message);
  }
}

async function copy(fileUrl: string, file: string): Promise<undefined> {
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
