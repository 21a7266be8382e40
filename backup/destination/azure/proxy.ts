/** The SDK applies the proxy variables itself, but misses most forms of `NO_PROXY`. */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { isExemptFromProxy } from '../../../node/runtime/proxy/no-proxy.ts';
import { readFirstVariable } from '../../../node/runtime/proxy/variables.ts';

/** The proxy for a URL of the storage account. */
export function chooseProxy(url: string): string | null {
  return isExempt(url) ? null : readProxy();
}

/** Reads the SDK's variables in the SDK's order. */
export function readProxy(): string | null {
  return readFirstVariable('HTTPS_PROXY', 'https_proxy', 'ALL_PROXY', 'all_proxy', 'HTTP_PROXY', 'http_proxy');
}

/** The client options for the account's URL. A client with its own agent uses no proxy. */
export function bypassOptions(url: string): { readonly agent?: HttpAgent } {
  if (!isExempt(url)) return {};
  const Agent = new URL(url).protocol === 'https:' ? HttpsAgent : HttpAgent;
  return { agent: new Agent({ keepAlive: true }) };
}

function isExempt(url: string): boolean {
  return isExemptFromProxy(new URL(url), readFirstVariable('NO_PROXY', 'no_proxy'));
}
