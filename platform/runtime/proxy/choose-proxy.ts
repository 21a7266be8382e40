/** Chooses the route of a request. Node.js and the SDKs each support only some of curl's and Go's forms of `NO_PROXY`. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { readFirstVariable } from './variables.ts';

/**
 * The proxy for a URL, or null for a direct connection. In each list of variables, the first that is set counts.
 * The lists differ by caller, because each follows the tool that users compare it with.
 */
export function chooseProxy(
  url: URL,
  variables: readonly string[],
  noProxyVariables?: readonly string[],
): string | null {
  return isExemptFromProxy(url, noProxyVariables) ? null : readFirstVariable(...variables);
}

/**
 * Whether `NO_PROXY` exempts a URL. Its entries are `*`, domains with their subdomains, IP addresses, CIDR ranges and
 * ranges such as `10.0.0.1-10.0.0.9`, each with an optional port. Host names are not resolved.
 */
export function isExemptFromProxy(url: URL, variables: readonly string[] = ['no_proxy', 'NO_PROXY']): boolean {
  const host = bareHost(url.hostname);
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  const entries =
    readFirstVariable(...variables)
      ?.toLowerCase()
      .match(/[^\s,]+/g) ?? [];
  return entries.some((entry) => {
    const pattern = bareHost(isIPv6(entry) ? entry : entry.replace(new RegExp(`:${port}$`), ''));
    return pattern === '*' || matchesDomain(host, pattern) || (isIP(host) !== 0 && matchesAddress(host, pattern));
  });
}

/** Removes the brackets of an IPv6 address, and the final dot of a fully qualified name. */
function bareHost(host: string): string {
  return host.replaceAll(/[[\]]|\.$/g, '');
}

function matchesDomain(host: string, pattern: string): boolean {
  if (pattern.startsWith('*.')) return host.endsWith(pattern.slice(1));
  return `.${host}`.endsWith(pattern.startsWith('.') ? pattern : `.${pattern}`);
}

function matchesAddress(address: string, pattern: string): boolean {
  const family = isIPv6(address) ? 'ipv6' : 'ipv4';
  const [, first = '', prefixBits, last = first] = /^([^/-]+)(?:\/(\d+)|-(.+))?$/.exec(pattern) ?? [];
  const addresses = new BlockList();
  try {
    if (prefixBits === undefined) addresses.addRange(first, last, family);
    else addresses.addSubnet(first, Number(prefixBits), family);
  } catch {
    // The entry is a name, has the other family, or is malformed.
    return false;
  }
  return addresses.check(address, family);
}
