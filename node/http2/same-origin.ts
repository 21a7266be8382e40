/**
 * Protects against cross-site request forgery, because the client port is often unauthenticated and reachable from a
 * browser. Pages cannot forge these headers.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { isFromBrowser } from './browser-request.ts';

export function isCrossOrigin(headers: IncomingHttpHeaders): boolean {
  const { origin, 'sec-fetch-site': site } = headers;
  if (origin === undefined || !isFromBrowser(headers)) return false;
  // Prefer `Sec-Fetch-Site`, which stays correct behind a proxy that rewrites Host.
  return site === undefined ? !isHostOf(origin, headers.host) : site !== 'same-origin' && site !== 'none';
}

export function assertSameOrigin(headers: IncomingHttpHeaders): void {
  if (!isCrossOrigin(headers)) return;
  const { origin, 'sec-fetch-site': site } = headers;
  // Browsers send `Sec-Fetch-Site` only over HTTPS and to loopback addresses.
  const remedy =
    site === undefined
      ? `: the request's Host is ${headers.host}. If a proxy has changed that header, make it forward the browser's, with the port (nginx: proxy_set_header Host $http_host)`
      : '';
  throw new RequestError('permission_denied', `cross-origin writes from ${origin} are not allowed${remedy}`);
}

/** An origin omits its default port, which a proxy may add to Host. */
function isHostOf(origin: string, host: string | undefined): boolean {
  const url = URL.parse(origin);
  return url !== null && host !== undefined && URL.parse(`${url.protocol}//${host}`)?.host === url.host;
}
