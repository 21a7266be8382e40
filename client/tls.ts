/** `quorate/client/tls` (not for browsers): a `fetch` with a custom CA or client certificate, for members that use HTTPS. */
import { Agent, buildConnector, fetch as undiciFetch } from 'undici';
import { markAsShareable } from './calls/shared-fetch.ts';
import { outgoingTlsOptions } from './tls-options.ts';

export type ClientTls = {
  /** The CA certificates to trust instead of the default ones, in PEM format. */
  readonly ca?: string | undefined;
  /** The client certificate and its private key, in PEM format. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
};

/**
 * Returns a `fetch` that uses these certificates. Pass it to `createClient`.
 *
 * @param tls the certificates, or a function that reads them. The function is called for each new connection, so
 * renewed certificates take effect. Bun calls it for each request.
 */
export function tlsFetch(tls: ClientTls | (() => ClientTls)): typeof globalThis.fetch {
  if (process.versions['bun'] !== undefined) return bunFetch(typeof tls === 'function' ? tls : () => tls);
  const connect = typeof tls === 'function' ? rereadingConnector(tls) : connectorOf(tls);
  // An agent that allows HTTP/2 makes all requests wait for its first handshake, even if that one hangs.
  const dispatcher = new Agent({ connect, allowH2: false });
  // Node's types and undici's both declare fetch, and TypeScript treats the declarations as incompatible.
  const withCertificates = (url: string, init: Parameters<typeof undiciFetch>[1]) =>
    undiciFetch(url, { ...init, dispatcher });
  return markAsShareable(withCertificates as unknown as typeof globalThis.fetch);
}

/**
 * Bun replaces undici with its own `fetch`, which ignores a dispatcher and has the option `tls` instead. The result is
 * not shareable, because `read` may return each caller's own certificate.
 */
function bunFetch(read: () => ClientTls): typeof globalThis.fetch {
  return async (url, init) => fetch(url, { ...init, tls: outgoingTlsOptions(read()) } as RequestInit);
}

/** With HTTP/1.1, a request that times out closes its connection. HTTP/2 would reuse a dead one for the retry. */
function connectorOf(tls: ClientTls): buildConnector.connector {
  return buildConnector({ ...outgoingTlsOptions(tls), allowH2: false });
}

function rereadingConnector(read: () => ClientTls): buildConnector.connector {
  return (options, callback) => {
    try {
      connectorOf(read())(options, callback);
    } catch (error) {
      // During a renewal, a file can be missing or the key can belong to another certificate.
      callback(error as Error, null);
    }
  };
}
