/** Reads a member's status from its client port. */
import { Agent as HttpAgent, get as httpGet, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, get as httpsGet } from 'node:https';
import type { ConnectionOptions } from 'node:tls';
import type { ApiStatus } from '../../../client/api/status.ts';

const maxStatusBytes = 1024 * 1024;

/** The member is reachable, but requires other credentials. */
export class StatusDenied extends Error {}

/**
 * @param tls a function that returns the CA and client certificate if the client ports use TLS. It is called for each
 * request, because the files can change.
 */
export function statusOverHttp(
  tls: () => Promise<ConnectionOptions> | null,
): (clientUrl: string, timeoutMs: number) => Promise<ApiStatus> {
  const httpAgent = new HttpAgent({ keepAlive: true, maxSockets: 1, timeout: 10_000 });
  // A resumed session would skip the revocation check.
  const httpsAgent = new HttpsAgent({ keepAlive: true, maxSockets: 1, timeout: 10_000, maxCachedSessions: 0 });
  return async (clientUrl, timeoutMs) => {
    const url = new URL('/v1/status', clientUrl);
    const tlsOptions = await tls();
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const request =
        url.protocol === 'https:'
          ? httpsGet(url, { ...tlsOptions, agent: httpsAgent, signal }, resolve)
          : httpGet(url, { agent: httpAgent, signal }, resolve);
      request.once('error', (error) =>
        reject(signal.aborted ? new Error(`no response within ${timeoutMs} ms`) : error),
      );
    });
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      sizeBytes += chunk.length;
      if (sizeBytes > maxStatusBytes) throw new Error(`${url.href} returned a response that is too large for a status`);
      chunks.push(chunk);
    }
    const { statusCode } = response;
    if (statusCode !== 200) {
      const message = `${url.href} returned HTTP ${statusCode}`;
      throw statusCode === 401 || statusCode === 403 ? new StatusDenied(message) : new Error(message);
    }
    return JSON.parse(Buffer.concat(chunks).toString('utf8')) as ApiStatus;
  };
}
