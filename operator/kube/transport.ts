/** Sends requests to one API server through client-node. `client-node.test.ts` shows why each adaptation is needed. */
import {
  createConfiguration,
  KubernetesObjectApi,
  type Middleware,
  type RequestContext,
  type ResponseContext,
  ServerConfiguration,
} from '@kubernetes/client-node';
import { buildConnector, Pool } from 'undici';
import type { ApiServer } from './api-server.ts';
import { KubeError } from './errors.ts';

export interface HttpRequest {
  readonly method: 'GET' | 'POST' | 'PATCH' | 'DELETE';
  /** Path and query. */
  readonly path: string;
  readonly body?: { readonly type: string; readonly content: string };
  /** Whether the request is long-running, like a watch, and must not occupy a connection for ordinary requests. */
  readonly lasting?: boolean;
}

/** client-node's generic client without its serializer, which drops unknown fields and rounds timestamps. */
class RawObjectApi extends KubernetesObjectApi {
  send({ method, path, body }: HttpRequest, userAgent: string): Promise<ResponseContext> {
    const request = this.configuration.baseServer.makeRequestContext(path, method);
    request.setHeaderParam('accept', 'application/json');
    request.setHeaderParam('user-agent', userAgent);
    if (body !== undefined) request.setHeaderParam('content-type', body.type);
    request.setBody(body?.content);
    return this.requestPromise<never>(request);
  }

  protected override async processResponse<T>(response: ResponseContext): Promise<T> {
    return response as T;
  }
}

type Pools = Readonly<Record<'requests' | 'watches', Pool>>;

export class Transport {
  readonly #server: ApiServer;
  readonly #userAgent: string;
  readonly #baseUrl: string;
  // Without pools, client-node would open a TLS connection for each request.
  #pools: Pools;
  /** Replaced pools that still have requests in flight. */
  readonly #draining = new Set<Pool>();
  /** The client certificate for which the pools were last replaced. */
  #certificate: string | undefined;

  constructor(server: ApiServer, userAgent: string) {
    this.#server = server;
    this.#userAgent = userAgent;
    const { protocol, hostname, pathname } = new URL(server.url);
    // Only the pools know the port, because client-node uses fetch, which blocks ports such as 10080.
    this.#baseUrl = `${protocol}//${hostname}${pathname.replace(/\/$/, '')}`;
    this.#pools = poolsFor(server);
  }

  /** Resolves with the response, whatever its status. @param refresh see `ApiServer.credentials` */
  async send(request: HttpRequest, refresh: boolean, middleware: Middleware): Promise<ResponseContext> {
    // URL normalization would turn the path of a pod named ".." into the path of its namespace.
    if (/^[^?]*\/\.\.?(?:[/?]|$)/.test(request.path)) {
      throw new KubeError('BadRequest', `${request.method} ${request.path}: a name may not be "." or ".."`);
    }
    const applySecurityAuthentication = async (context: RequestContext): Promise<void> => {
      const credentials = await this.#server.credentials(refresh);
      if (refresh) await this.#reconnectIfCertificateChanged();
      const use = request.lasting ? 'watches' : 'requests';
      // The dispatcher adds the credentials, because fetch would join repeated headers, such as impersonated groups.
      const dispatcher = this.#pools[use].compose(() => (options, handler) => {
        const url = `${options.origin}${options.path}`;
        if (url !== context.getUrl()) throw new Error(`unexpected redirect to ${url}`);
        const headers = { ...(options.headers as object), ...credentials };
        // The pools may have been replaced while the request was throttled.
        return this.#pools[use].dispatch({ ...options, headers }, handler);
      });
      context.setDispatcher(dispatcher);
    };
    const configuration = createConfiguration({
      baseServer: new ServerConfiguration(this.#baseUrl, {}),
      authMethods: { default: { getName: () => 'quorate', applySecurityAuthentication } },
      promiseMiddleware: [middleware],
    });
    return new RawObjectApi(configuration).send(request, this.#userAgent);
  }

  async close(): Promise<void> {
    await Promise.all([...Object.values(this.#pools), ...this.#draining].map((pool) => pool.destroy()));
  }

  /** The API server rejects every request on a connection whose client certificate has expired, but keeps it open. */
  async #reconnectIfCertificateChanged(): Promise<void> {
    const certificate = (await this.#server.tls()).cert?.toString();
    if (certificate === this.#certificate || this.#pools.requests.destroyed) return;
    this.#certificate = certificate;
    for (const pool of Object.values(this.#pools)) {
      this.#draining.add(pool);
      pool.close(() => this.#draining.delete(pool));
    }
    this.#pools = poolsFor(this.#server);
  }
}

function poolsFor(server: ApiServer): Pools {
  const { origin } = new URL(server.url);
  // Disable undici's timeouts. Request deadlines use the injected clock, which tests can advance.
  const options = { connect: connectorFor(server), allowH2: false, headersTimeout: 0, bodyTimeout: 0 };
  return { requests: new Pool(origin, { ...options, connections: 8 }), watches: new Pool(origin, options) };
}

function connectorFor(server: ApiServer): buildConnector.connector {
  return (options, callback) => {
    const open = async (): Promise<void> => {
      // With HTTP/1.1, a request that times out closes its connection. HTTP/2 would reuse a dead one for the retry.
      const connector = buildConnector({ ...(await server.tls()), timeout: 5000, allowH2: false });
      const httpSocket = await server.tunnel?.();
      if (httpSocket === undefined) connector(options, callback);
      else if (options.protocol === 'https:') connector({ ...options, httpSocket }, callback);
      else callback(null, httpSocket);
    };
    open().catch((error: Error) => callback(error, null));
  };
}
