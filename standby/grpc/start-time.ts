/** Reads when a server process started from its Prometheus metrics. */
import { once } from 'node:events';
import { get as httpGet, type IncomingMessage } from 'node:http';
import type { SecureClientSessionOptions } from 'node:http2';
import { get as httpsGet, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { outgoingTlsOptions } from '../../client/tls-options.ts';

const IDLE_TIMEOUT_MS = 5_000;

/**
 * Returns null on any failure, because replication must not depend on the metrics endpoint. It uses HTTP/1.1, because
 * an etcd without TLS serves only gRPC over HTTP/2.
 */
export async function startTimeAt(endpoint: string, tls: SecureClientSessionOptions): Promise<string | null> {
  const url = new URL('/metrics', endpoint);
  const options = { agent: false, timeout: IDLE_TIMEOUT_MS };
  try {
    const request =
      url.protocol === 'https:'
        ? httpsGet(url, { ...outgoingTlsOptions(tls as RequestOptions), ...options })
        : httpGet(url, options);
    // After the response has begun, its stream reports the errors.
    request.on('error', () => undefined);
    request.on('timeout', () => request.destroy(new Error('no response')));
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return /^process_start_time_seconds (\S+)$/m.exec(await text(response))?.[1] ?? null;
  } catch {
    return null;
  }
}
