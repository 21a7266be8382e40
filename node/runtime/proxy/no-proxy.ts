/** Evaluates `NO_PROXY`. Node.js and the SDKs each support only some of the forms that curl and Go accept. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { readFirstVariable } from './variables.ts';

/**
 * Whether the list exempts a URL. Its entries are `*`, domains with their subdomains, IP addresses, CIDR ranges and
 * ranges such as `10.0.0.1-10.0.0.9`, each with an optional port. Host names are not resolved.
 */
export function isExemptFromProxy(
  url: URL,
  noProxy: string | null = readFirstVariable('no_proxy', 'NO_PROXY'),
): boolean {
  const host = bareHost(url.hostname);
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  const entries = noProxy?.toLowerCase().match(/[^\s,]+/g) ?? [];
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
