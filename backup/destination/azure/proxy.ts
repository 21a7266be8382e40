/** The SDK applies the proxy variables itself, but misses most forms of `NO_PROXY`. */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { chooseProxy, isExemptFromProxy } from '../../../platform/runtime/proxy/choose-proxy.ts';
import { readFirstVariable } from '../../../platform/runtime/proxy/variables.ts';

/** The SDK's variables, in the SDK's order. */
const VARIABLES = ['HTTPS_PROXY', 'https_proxy', 'ALL_PROXY', 'all_proxy', 'HTTP_PROXY', 'http_proxy'];
const NO_PROXY_VARIABLES = ['NO_PROXY', 'no_proxy'];

/** The proxy for a URL of the storage account. */
export function proxyFor(url: string): string | null {
  return chooseProxy(new URL(url), VARIABLES, NO_PROXY_VARIABLES);
}

export function readProxy(): string | null {
  return readFirstVariable(...VARIABLES);
}

/** The client options for the account's URL. A client with its own agent uses no proxy. */
export function bypassOptions(url: string): { readonly agent?: HttpAgent } {
  if (!isExemptFromProxy(new URL(url), NO_PROXY_VARIABLES)) return {};
  const Agent = new URL(url).protocol === 'https:' ? HttpsAgent : HttpAgent;
  return { agent: new Agent({ keepAlive: true }) };
}
