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
const PRIVATE_DOMAINS = ['localdomain', 'lan', 'home', 'corp', 'intranet', 'private'];
const LOCAL_SUFFIXES = [...RESERVED_DOMAINS, ...PRIVATE_DOMAINS].map((domain) => `.${domain}`);
/** Every browser claims to be Gecko or like it. Programs such as PowerShell claim only to be Mozilla. */
const BROWSER_AGENT = /^Mozilla\/.*\bGecko\b/;

/** @param allowedNames `--browser-hosts` */
export function restrictBrowserHosts(allowedNames: readonly string[] | null, serve: RequestListener): RequestListener {
  if (allowedNames === null || allowedNames.includes('*')) return serve;
  // Many systems resolve their own name to the loopback address, and a page cannot choose that name.
  const trustedNames = [...allowedNames, os.hostname().toLowerCase()];
  return (request, response) => {
    const name = findRebindableName(request.headers);
    if (name === null || trustedNames.includes(name)) return serve(request, response);
    const message = `browsers may not use the host name '${name}': use 127.0.0.1, or if you control that name, restart with --browser-hosts ${name}`;
    response.writeHead(403, { 'Content-Type': 'application/json', 'X-Content-Type-Options': 'nosniff' });
    response.end(JSON.stringify({ error: { code: 'permission_denied', message } }));
  };
}

function findRebindableName({ host = '', origin, 'user-agent': agent = '' }: IncomingHttpHeaders): string | null {
  if (origin === undefined && !BROWSER_AGENT.test(agent)) return null;
  const name = host.toLowerCase().replace(/\.?(?::\d*)?$/, '');
  const isLocal = !name.includes('.') || LOCAL_SUFFIXES.some((suffix) => name.endsWith(suffix));
  return isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0 || isLocal ? null : name;
}
