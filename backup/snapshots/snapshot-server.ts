/**
 * Serves a snapshot over HTTP to the initial members of a new cluster. The transfer is encrypted with a key derived
 * from a shared token, so a third party can neither read nor replace the snapshot. Unlike TLS, this also works for
 * clusters without certificates.
 */
import { scryptSync } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, createWriteStream } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { isExemptFromProxy } from '../../platform/runtime/proxy/choose-proxy.ts';
import { directFetch } from '../../platform/runtime/proxy/direct-fetch.ts';
import {
  explainFileError,
  explainRequestError,
  explainStatus,
  formatFailure,
} from '../../platform/runtime/source-failure.ts';
import { pack, unpack } from '../archive/archive.ts';
import { type ArchiveKeys, KeyMissing } from '../archive/encryption.ts';
import { BackupError } from '../error.ts';

/**
 * The response header that describes the restore. The description is sent to the client because the serving pod, and
 * with it the pod's log, is deleted afterward.
 */
const ABOUT = 'quorate-restored';

/**
 * Serves the file under every path except `/readyz`, which is for readiness probes. Resolves once the server is
 * listening.
 * @param about a description of the restore, as JSON
 */
export async function serveSnapshot(file: string, token: string, port: number, about = '{}'): Promise<Server> {
  const keys = keysOf(token);
  const server = createServer((request, response) => {
    if (request.url === '/readyz') return void response.end();
    response.setHeader(ABOUT, about);
    // On an error, just close the connection. The client detects the truncated download and retries.
    pipeline(pack(createReadStream(file), keys), response).catch(() => response.destroy());
  });
  server.listen(port);
  await once(server, 'listening');
  return server;
}

/**
 * Downloads a served snapshot into a new file, which is valid only if the call succeeds.
 * @returns the description of the restore, as JSON
 * @throws BackupError
 */
export async function fetchServedSnapshot(url: string, token: string, file: string): Promise<string> {
  try {
    const send = isExemptFromProxy(new URL(url)) ? directFetch : fetch;
    const { ok, status, body, headers } = await send(url);
    if (!ok || body === null) {
      await body?.cancel();
      throw new BackupError(formatFailure(explainStatus(status)));
    }
    await pipeline(unpack(body, keysOf(token)), createWriteStream(file, { flags: 'wx', mode: 0o600, flush: true }));
    return headers.get(ABOUT) ?? '{}';
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    if (error instanceof KeyMissing) {
      throw new BackupError('the server uses a different token: give both sides the same --token-file', {
        cause: error,
      });
    }
    throw new BackupError(`cannot fetch the snapshot: ${describeFailure(error)}`, { cause: error });
  }
}

function describeFailure(error: Error): string {
  if (error instanceof BackupError) return error.message;
  // `fetch` wraps the system errors of the network, so a bare one comes from the file.
  return formatFailure('syscall' in error ? explainFileError(error) : explainRequestError(error));
}

/** Derives a key from the token, which can have any length. */
function keysOf(token: string): ArchiveKeys {
  return [scryptSync(token, 'quorate snapshot', 32)];
}
