/**
 * Protects against DNS rebinding: a public page points its own host name at this member, and the browser then treats
 * the member as that page's origin. Only the Host header reveals this.
 */
import type { IncomingHttpHeaders, IncomingMessage, RequestListener } from 'node:http';
import { isIP } from 'node:net';
import os from 'node:os';
import { isFromBrowser, isWebSocket } from '../../http2/browser-request.ts';

/** Nobody can register a name in these domains in the public DNS. */
const RESERVED_DOMAINS = ['localhost', 'local', 'internal', 'test', 'example', 'invalid', 'home.arpa'];
/** These are not reserved, but undelegated and common in private networks. Remove one if it is ever delegated. */
const PRIVATE_DOMAINS = ['localdomain', 'lan', 'home', 'corp', 'intranet', 'private', 'svc'];
const LOCAL_SUFFIXES = [...RESERVED_DOMAINS, ...PRIVATE_DOMAINS].map((domain) => `.${domain}`);
/** Uptime monitors pose as browsers, and these paths return no data of the store. */
const PROBE_URL = /^\/(?:health|(?:livez|readyz)(?:\/\w+)?)(?:\?|$)/;

export type BrowserAccess = {
  /** The names that the user has allowed, or `*` for all. */
  readonly allowedNames: readonly string[];
  /** The advice for adding a name to `allowedNames`. */
  readonly howToAllow: (name: string) => string;
  readonly advertisedUrls: readonly string[];
  /** Whether the names are restricted for this request. */
  readonly appliesTo: (request: IncomingMessage) => boolean;
};

export function restrictBrowserHosts(
  { allowedNames, howToAllow, advertisedUrls, appliesTo }: BrowserAccess,
  serve: RequestListener,
): RequestListener {
  if (allowedNames.includes('*')) return serve;
  // Many systems resolve their own name to the loopback address, and a page cannot choose that name.
  const ownNames = [os.hostname(), ...advertisedUrls.map((url) => URL.parse(url)?.host ?? '')];
  const trustedNames = [...allowedNames, ...ownNames].map(nameOf);
  return (request, response) => {
    const name = findRebindableName(request.headers);
    if (name === null || trustedNames.includes(name) || PROBE_URL.test(request.url!) || !appliesTo(request))
      return serve(request, response);
    const message = `browsers may not use the host name '${name}': use an IP address, or if you control that name, ${howToAllow(name)}`;
    response.writeHead(403, { 'Content-Type': 'application/json', 'X-Content-Type-Options': 'nosniff' });
    response.end(JSON.stringify({ error: { code: 'permission_denied', message } }));
  };
}

function findRebindableName(headers: IncomingHttpHeaders): string | null {
  if (!isFromBrowser(headers) || isSecureRequest(headers)) return null;
  const name = nameOf(headers.host ?? '');
  const isLocal = !name.includes('.') || LOCAL_SUFFIXES.some((suffix) => name.endsWith(suffix));
  return isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0 || isLocal ? null : name;
}

/** Whether the browser has called a loopback name, or used TLS, where the certificate vouches for the name. */
function isSecureRequest(headers: IncomingHttpHeaders): boolean {
  // A handshake may lack `Sec-Fetch-Site`, but an HTTPS page can open a WebSocket to a public name only over TLS.
  if (isWebSocket(headers) && headers.origin?.startsWith('https://')) return true;
  return headers['sec-fetch-site'] !== undefined;
}

function nameOf(host: string): string {
  return host.toLowerCase().replace(/\.?(?::\d*)?$/, '');
}
