/**
 * Hands a snapshot to the founders of a new cluster, over HTTP. It holds all that the cluster will hold. So it travels
 * encrypted, with a key made of the token that only they have: whoever else fetches it cannot read it, nor give the
 * founders another one. Certificates would do the same only where the cluster has some.
 */
import { scryptSync } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, createWriteStream } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { pack, unpack } from '../archive/archive.ts';
import { type ArchiveKeys, KeyMissing } from '../archive/encryption.ts';
import { BackupError } from '../error.ts';

/** The header in which the answer says what the file was restored from: nobody reads the log of a pod that is gone. */
const ABOUT = 'quorate-restored';

/**
 * Resolves once the file can be fetched, under any path except `/readyz`, which serves readiness probes.
 *
 * @param about what it was restored from, as JSON
 */
export async function handOutSnapshot(file: string, token: string, port: number, about = '{}'): Promise<Server> {
  const keys = keysOf(token);
  const server = createServer((request, response) => {
    if (request.url === '/readyz') return void response.end();
    response.setHeader(ABOUT, about);
    // Whoever does not get all of it comes again: the end of an encrypted object cannot be missed.
    pipeline(pack(createReadStream(file), keys), response).catch(() => response.destroy());
  });
  server.listen(port);
  await once(server, 'listening');
  return server;
}

/**
 * Writes what `handOutSnapshot` serves to a new file. The file is no good unless this resolves.
 *
 * @returns what it was restored from, as JSON
 * @throws BackupError
 */
export async function fetchHandedOut(url: string, token: string, file: string): Promise<string> {
  try {
    const { ok, status, body, headers } = await fetch(url);
    if (!ok || body === null) {
      await body?.cancel();
      throw new BackupError(`the server responded with status ${status}`);
    }
    await pipeline(unpack(body, keysOf(token)), createWriteStream(file, { flags: 'wx', mode: 0o600, flush: true }));
    return headers.get(ABOUT) ?? '{}';
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    if (error instanceof KeyMissing) {
      throw new BackupError(`${url} uses a different token: give both sides the same --token-file`, {
        cause: error,
      });
    }
    const { message } = error.cause instanceof Error && !(error instanceof BackupError) ? error.cause : error;
    throw new BackupError(`cannot fetch the snapshot from ${url}: ${message}`, { cause: error });
  }
}

/** The token may be a user's own, and so of any length. */
function keysOf(token: string): ArchiveKeys {
  return [scryptSync(token, 'quorate snapshot', 32)];
}
