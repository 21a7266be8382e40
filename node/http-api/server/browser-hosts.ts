/**
 * Protects against DNS rebinding: a public page points its own host name at this member, and the browser then treats
 * the member as that page's origin. Only the Host header reveals this.
 */
import type { IncomingHttpHeaders, RequestListener } from 'node:http';
import { isIP } from 'node:net';
import os from 'node:os';

/** Nobody can register a name in these domains in the public DNS. */
const RESERVED_DOMAINS = ['localhost', 'local', 'internal', 'test', 'example', 'invalid', 'home.arpa'];
/** These are not reserved, but undelegated and common in private networks. Remove one if it is ever delegated. */
const PRIVATE_DOMAINS = ['localdomain', 'lan', 'home', 'corp', 'intranet', 'private', 'svc'];
const LOCAL_SUFFIXES = [...RESERVED_DOMAINS, ...PRIVATE_DOMAINS].map((domain) => `.${domain}`);
/** Every browser claims to be Gecko or like it. Programs such as PowerShell claim only to be Mozilla. */
const BROWSER_AGENT = /^Mozilla\/.*\bGecko\b/;

export type BrowserAccess = {
  /** `--browser-hosts`. If it is set, the names are restricted also while the store is not open. */
  readonly allowedNames: readonly string[] | null;
  readonly advertiseClientUrl: string;
  /** Whether a page could use the store: over plain HTTP, and without credentials. */
  readonly isOpen: () => boolean;
};

export function restrictBrowserHosts(
  { allowedNames, advertiseClientUrl, isOpen }: BrowserAccess,
  serve: RequestListener,
): RequestListener {
  if (allowedNames?.includes('*')) return serve;
  // Many systems resolve their own name to the loopback address, and a page cannot choose that name.
  const ownNames = [os.hostname(), URL.parse(advertiseClientUrl)?.host ?? ''].map(nameOf);
  const trustedNames = [...(allowedNames ?? []), ...ownNames];
  return (request, response) => {
    const name = findRebindableName(request.headers);
    if (name === null || trustedNames.includes(name) || (allowedNames === null && !isOpen()))
      return serve(request, response);
    const message = `browsers may not use the host name '${name}': use an IP address, or if you control that name, restart with --browser-hosts ${name}`;
    response.writeHead(403, { 'Content-Type': 'application/json', 'X-Content-Type-Options': 'nosniff' });
    response.end(JSON.stringify({ error: { code: 'permission_denied', message } }));
  };
}

function findRebindableName(headers: IncomingHttpHeaders): string | null {
  const { host = '', origin, 'user-agent': agent = '' } = headers;
  if (origin === undefined && !BROWSER_AGENT.test(agent)) return null;
  // Browsers send this header only to loopback names, and over HTTPS, where the certificate vouches for the name.
  if (headers['sec-fetch-site'] !== undefined) return null;
  const name = nameOf(host);
  const isLocal = !name.includes('.') || LOCAL_SUFFIXES.some((suffix) => name.endsWith(suffix));
  return isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0 || isLocal ? null : name;
}

function nameOf(host: string): string {
  return host.toLowerCase().replace(/\.?(?::\d*)?$/, '');
}
