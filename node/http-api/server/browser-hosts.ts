/**
 * Protects against DNS rebinding: a public page points its own host name at this member, and the browser then treats
 * the member as that page's origin. Only the Host header reveals this.
 */
import type { IncomingHttpHeaders, RequestListener } from 'node:http';
import { isIP } from 'node:net';

/** Names that nobody can register in the public DNS: single labels and reserved domains. */
const LOCAL_NAME = /^[^.]*$|\.(?:localhost|localdomain|local|internal|test|home\.arpa)$/;
/** Every browser claims to be Gecko or like it. Programs such as PowerShell claim only to be Mozilla. */
const BROWSER_AGENT = /^Mozilla\/.*\bGecko\b/;

/** @param allowedNames `--browser-hosts` */
export function restrictBrowserHosts(allowedNames: readonly string[] | null, serve: RequestListener): RequestListener {
  if (allowedNames === null || allowedNames.includes('*')) return serve;
  return (request, response) => {
    const name = findRebindableName(request.headers);
    if (name === null || allowedNames.includes(name)) return serve(request, response);
    const message = `browsers may not use the host name '${name}': use 127.0.0.1, or if you control that name, restart with --browser-hosts ${name}`;
    response.writeHead(403, { 'Content-Type': 'application/json', 'X-Content-Type-Options': 'nosniff' });
    response.end(JSON.stringify({ error: { code: 'permission_denied', message } }));
  };
}

function findRebindableName({ host = '', origin, 'user-agent': agent = '' }: IncomingHttpHeaders): string | null {
  if (origin === undefined && !BROWSER_AGENT.test(agent)) return null;
  const name = host.toLowerCase().replace(/\.?(?::\d*)?$/, '');
  return isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0 || LOCAL_NAME.test(name) ? null : name;
}
