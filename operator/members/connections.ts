/**
 * Connections to members. TLS verifies the pod's host name, but the connection goes to the pod's IP address from the
 * Kubernetes API. DNS is too slow: because of negative caching, a new pod's name can take half a minute to resolve.
 */
import { lookup as lookupByDns } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { Agent, type RequestInit, fetch as undiciFetch } from 'undici';
import { outgoingTlsOptions } from '../../client/tls-options.ts';

export type Fetch = typeof globalThis.fetch;

/** The trusted CAs and the operator's certificate and key, all as PEM. */
export type MemberTls = { readonly ca: string; readonly cert: string; readonly key: string };

const CONNECT_TIMEOUT_MS = 1500;
/** Shorter than a member's keep-alive time (5 s), so that no request uses a connection that the member is closing. */
const KEEP_ALIVE_MS = 3000;

/**
 * A pool of connections to the members of all clusters.
 * @param addressOf returns the IP address of the pod with a given host name, or null to resolve the name with DNS
 */
export class MemberConnections {
  readonly #lookup: LookupFunction;
  readonly #plain: Agent;
  /** Connections with TLS, by the key of the RaftCluster and the name of the pod. */
  readonly #secured = new Map<string, { readonly tls: MemberTls; readonly agent: Agent; readonly fetch: Fetch }>();
  readonly #plainFetch: Fetch;

  constructor(addressOf: (host: string) => string | null) {
    this.#lookup = (host, options, callback) => {
      const address = addressOf(host);
      if (address === null) lookupByDns(host, options, callback);
      else if (options.all === true) callback(null, [{ address, family: familyOf(address) }]);
      else callback(null, address, familyOf(address));
    };
    this.#plain = this.#agent({});
    this.#plainFetch = fetchThrough(this.#plain);
  }

  /**
   * @param cluster the key of the RaftCluster, as passed to `forget`
   * @param tls the TLS credentials; null for plain HTTP
   */
  fetchFor(cluster: string, pod: string, tls: MemberTls | null): Fetch {
    if (tls === null) return this.#plainFetch;
    const key = `${cluster}/${pod}`;
    const known = this.#secured.get(key);
    if (known !== undefined && isDeepStrictEqual(known.tls, tls)) return known.fetch;
    // The certificates were rotated. close() lets requests over the old connections finish.
    void known?.agent.close();
    const agent = this.#agent(tls);
    const fetch = fetchThrough(agent);
    this.#secured.set(key, { tls, agent, fetch });
    return fetch;
  }

  forget(cluster: string): void {
    for (const [key, { agent }] of this.#secured) {
      if (!key.startsWith(`${cluster}/`)) continue;
      void agent.close();
      this.#secured.delete(key);
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#plain, ...[...this.#secured.values()].map(({ agent }) => agent)].map((a) => a.destroy()));
  }

  #agent(tls: Partial<MemberTls>): Agent {
    return new Agent({
      connect: { ...outgoingTlsOptions(tls), lookup: this.#lookup, timeout: CONNECT_TIMEOUT_MS },
      allowH2: false,
      keepAliveTimeout: KEEP_ALIVE_MS,
      keepAliveMaxTimeout: KEEP_ALIVE_MS,
    });
  }
}

function fetchThrough(dispatcher: Agent): Fetch {
  // Node's types and undici's both declare fetch, and TypeScript treats the declarations as incompatible.
  return ((url: string, init: RequestInit) => undiciFetch(url, { ...init, dispatcher })) as unknown as Fetch;
}

function familyOf(address: string): 4 | 6 {
  return address.includes(':') ? 6 : 4;
}
