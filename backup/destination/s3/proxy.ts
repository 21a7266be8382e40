/** Sends each request of the SDK directly or through the proxy. Credential providers use the same handler. */
import { S3Client } from '@aws-sdk/client-s3';
import { isExemptFromProxy } from '../../../node/runtime/proxy/no-proxy.ts';
import { readFirstVariable } from '../../../node/runtime/proxy/variables.ts';

type Handler = S3Client['config']['requestHandler'];
type Target = { readonly protocol: string; readonly hostname: string; readonly port?: number };
type Timeouts = { readonly connectionTimeout: number; readonly socketTimeout: number };

/** The proxy that each response or network error came through. */
const proxies = new WeakMap<object, string>();

export function createProxyHandler(timeouts: Timeouts): Pick<Handler, 'handle'> {
  const handlers = new Map<string | null, Handler>();
  return {
    async handle(request: Target, options) {
      const proxy = chooseProxy(request);
      const handler = handlers.get(proxy) ?? createHandler(proxy, timeouts);
      handlers.set(proxy, handler);
      if (proxy === null) return handler.handle(request, options);
      try {
        const result = await handler.handle(request, options);
        proxies.set(result.response, proxy);
        return result;
      } catch (error) {
        proxies.set(error as Error, proxy);
        throw error;
      }
    },
  };
}

/** The proxy of a failed request, or null if it was direct. */
export function proxyOf(error: Error & { readonly $response?: object }): string | null {
  return proxies.get(error.$response ?? error) ?? null;
}

function chooseProxy({ protocol, hostname, port }: Target): string | null {
  const name = protocol === 'https:' ? 'https_proxy' : 'http_proxy';
  const proxy = readFirstVariable(name, name.toUpperCase());
  // Node's agents ignore any other kind of proxy.
  if (proxy === null || !/^https?:\/\//.test(proxy)) return null;
  return isExemptFromProxy(new URL(`${protocol}//${hostname}:${port ?? ''}`)) ? null : proxy;
}

function createHandler(proxy: string | null, timeouts: Timeouts): Handler {
  const agent = proxy === null ? {} : { proxyEnv: { http_proxy: proxy, https_proxy: proxy } };
  // The SDK does not export the handler's class.
  return new S3Client({ requestHandler: { ...timeouts, httpAgent: agent, httpsAgent: agent } }).config.requestHandler;
}
