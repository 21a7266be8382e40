/** A transport that needs much less CPU time than `fetch`. */
import { Agent } from 'node:https';
import { type ConnectionOptions, connect } from 'node:tls';
import { ACCEPTS_CACHE_OPTION } from '../calls/caching.ts';
import { markAsShareable } from '../calls/shared-fetch.ts';
import type { ClientTls } from '../tls.ts';
import { outgoingTlsOptions } from '../tls-options.ts';
import { AGENT_OPTIONS, withConnectTimeout } from './agent.ts';
import { type ClientInit, plainAgent, sendRequest } from './send-request.ts';
import { toResponse } from './to-response.ts';

const DEFAULT_HEADERS = {
  'accept-encoding': 'identity',
  // A response from a proxy's cache would make a linearizable read stale.
  'cache-control': 'no-cache',
  'user-agent': 'node',
};

/**
 * Returns the part of `fetch` that the client uses, on `node:http` and `node:https`. Pass it to `createClient`.
 *
 * It bypasses the global `fetch` with its mocks, instrumentation and proxy settings. It requests no compression and
 * follows no redirect. Its responses have only `url`, `status`, `ok`, `headers`, `body`, `text` and `json`.
 *
 * @param tls the certificates for `https://` endpoints, or a function that reads them. The function is called for each
 * new connection, so renewed certificates take effect.
 */
export function nodeFetch(tls: ClientTls | (() => ClientTls) = {}): typeof globalThis.fetch {
  const tlsAgent = createTlsAgent(typeof tls === 'function' ? tls : () => tls);
  const send = async (address: string | URL, init: ClientInit = {}): Promise<Response> => {
    const url = new URL(address);
    const message = await sendRequest(url, init, url.protocol === 'https:' ? tlsAgent : plainAgent, DEFAULT_HEADERS);
    const encoding = message.headers['content-encoding'];
    if (!encoding || encoding.toLowerCase() === 'identity') return toResponse(url.href, init, message);
    // A get would return the compressed bytes as the value.
    message.destroy();
    throw new TypeError(`the response has the unrequested encoding ${encoding}; turn off compression in the proxy`);
  };
  return markAsShareable(Object.assign(send as typeof globalThis.fetch, { [ACCEPTS_CACHE_OPTION]: true }));
}

function createTlsAgent(readTls: () => ClientTls): Agent {
  const agent = new Agent(AGENT_OPTIONS);
  // The agent's own method resumes TLS sessions, which would keep the identity of a replaced certificate.
  agent.createConnection = (options, callback) => {
    try {
      const tls = outgoingTlsOptions(readTls());
      return connect({ ...(options as ConnectionOptions), ALPNProtocols: ['http/1.1'], ...tls }).setNoDelay();
    } catch (error) {
      // During a renewal, a file can be missing or the key can belong to another certificate.
      callback!(error as Error, undefined as never);
      return undefined;
    }
  };
  return withConnectTimeout(agent, 'secureConnect');
}
