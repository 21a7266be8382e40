/** Applies the proxy variables to one download. Each redirect may take another route. */
import http from 'node:http';
import { Agent, type Dispatcher, fetch, getGlobalDispatcher, type RequestInit } from 'undici';
import { chooseProxy } from '../../platform/runtime/proxy/choose-proxy.ts';
import { PROXY_URL_ADVICE } from '../../platform/runtime/proxy/variables.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';

export class ProxyRouter {
  readonly #direct = new Agent();
  #proxied: Dispatcher | undefined;
  #lastProxy: string | null = null;

  /** The proxy of the latest request, or null if it was direct. */
  get lastProxy(): string | null {
    return this.#lastProxy;
  }

  async fetch(url: URL, init: globalThis.RequestInit): Promise<Response> {
    const dispatch: Dispatcher['dispatch'] = (request, handler) =>
      this.#route(new URL(request.origin!)).dispatch(request, handler);
    try {
      // Node's types and undici's both declare fetch, and TypeScript treats the declarations as incompatible.
      return (await fetch(url, { ...init, dispatcher: { dispatch } } as RequestInit)) as unknown as Response;
    } catch (error) {
      // `fetch` wraps a routing error as a network error, which the download would retry.
      const { cause } = error as Error;
      throw cause instanceof RequestError ? cause : error;
    }
  }

  #route(url: URL): Dispatcher {
    const preferred = url.protocol === 'https:' ? ['https_proxy', 'HTTPS_PROXY'] : [];
    const proxy = chooseProxy(url, [...preferred, 'http_proxy', 'HTTP_PROXY']);
    if (proxy !== null) this.#proxied ??= createProxyDispatcher();
    this.#lastProxy = proxy;
    return proxy === null ? this.#direct : this.#proxied!;
  }
}

/**
 * Node's own dispatcher supports more proxies than that of undici 7, such as one that takes a user without a password.
 * Node.js exposes it only as the global dispatcher, which is restored before any other code runs.
 * @throws RequestError
 */
function createProxyDispatcher(): Dispatcher {
  try {
    const restore = http.setGlobalProxyFromEnv();
    const dispatcher = getGlobalDispatcher();
    restore();
    return dispatcher;
  } catch {
    // Node's message may quote the password.
    throw new RequestError('invalid_request', `cannot use the proxy in HTTP_PROXY or HTTPS_PROXY: ${PROXY_URL_ADVICE}`);
  }
}
