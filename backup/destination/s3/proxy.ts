/** Sends each request of the SDK directly or through the proxy. Credential providers use the same handler. */
import { S3Client } from '@aws-sdk/client-s3';
import { chooseProxy, isExemptFromProxy } from '../../../platform/runtime/proxy/choose-proxy.ts';
import { hasProxyVariable, PROXY_URL_ADVICE, readFirstVariable } from '../../../platform/runtime/proxy/variables.ts';

type Handler = S3Client['config']['requestHandler'];
type Target = { readonly protocol: string; readonly hostname: string; readonly port?: number };
type Timeouts = { readonly connectionTimeout: number; readonly socketTimeout: number };

/** curl and the Azure SDK use these variables, but S3 requests never do. */
const ALL_PROXY_VARIABLES = ['all_proxy', 'ALL_PROXY'];

/** The proxy that each response or network error came through. */
const proxies = new WeakMap<object, string>();
/** The target of each network error that came through no proxy. */
const directTargets = new WeakMap<object, Target>();

/** Whether a variable is set that the handler either uses or reports as ignored. */
export function needsProxyHandler(): boolean {
  return hasProxyVariable() || readFirstVariable(...ALL_PROXY_VARIABLES) !== null;
}

export function createProxyHandler(timeouts: Timeouts): Pick<Handler, 'handle'> {
  const handlers = new Map<string | null, Handler>();
  return {
    async handle(request: Target, options) {
      const chosen = chooseProxy(urlOf(request), variablesFor(request.protocol));
      // Node's agents ignore any other kind of proxy.
      const proxy = /^https?:\/\//.test(chosen ?? '') ? chosen : null;
      const handler = handlers.get(proxy) ?? createHandler(proxy, timeouts);
      handlers.set(proxy, handler);
      try {
        const result = await handler.handle(request, options);
        if (proxy !== null) proxies.set(result.response, proxy);
        return result;
      } catch (error) {
        if (proxy === null) directTargets.set(error as Error, request);
        else proxies.set(error as Error, proxy);
        throw error;
      }
    },
  };
}

/** The proxy of a failed request, or null if it was direct. */
export function proxyOf(error: Error & { readonly $response?: object }): string | null {
  return proxies.get(error.$response ?? error) ?? null;
}

/** For the network error of a direct request: the proxy variable that was ignored, and what to do. */
export function ignoredProxyOf(error: Error): string | null {
  const target = directTargets.get(error);
  if (target === undefined || isExemptFromProxy(urlOf(target))) return null;
  const isSet = (name: string): boolean => Boolean(process.env[name]);
  const own = variablesFor(target.protocol);
  const unusable = own.find(isSet);
  if (unusable !== undefined) return `${unusable} was ignored: ${PROXY_URL_ADVICE}`;
  const other = [...variablesFor(target.protocol === 'https:' ? 'http:' : 'https:'), ...ALL_PROXY_VARIABLES].find(
    isSet,
  );
  return other === undefined ? null : `${other} was ignored: set ${own[1]} for an ${target.protocol} endpoint`;
}

function variablesFor(protocol: string): readonly [string, string] {
  return protocol === 'https:' ? ['https_proxy', 'HTTPS_PROXY'] : ['http_proxy', 'HTTP_PROXY'];
}

function urlOf({ protocol, hostname, port }: Target): URL {
  return new URL(`${protocol}//${hostname}:${port ?? ''}`);
}

function createHandler(proxy: string | null, timeouts: Timeouts): Handler {
  const agent = proxy === null ? {} : { proxyEnv: { http_proxy: proxy, https_proxy: proxy } };
  // The SDK does not export the handler's class.
  return new S3Client({ requestHandler: { ...timeouts, httpAgent: agent, httpsAgent: agent } }).config.requestHandler;
}
