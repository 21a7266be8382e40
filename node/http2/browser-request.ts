/** Recognizes the requests of web pages, by headers that a page cannot remove. */
import type { IncomingHttpHeaders } from 'node:http';

/** Every browser claims to be Gecko or like it. Programs such as PowerShell claim only to be Mozilla. */
const BROWSER_AGENT = /^Mozilla\/.*\bGecko\b/;

export function isFromBrowser(headers: IncomingHttpHeaders): boolean {
  const { origin, 'user-agent': agent = '', 'accept-language': languages = '*' } = headers;
  if (BROWSER_AGENT.test(agent)) return true;
  // Many WebSocket libraries send an origin too. A page cannot change a handshake's headers, so even a browser with
  // an unusual user agent names its languages.
  return origin !== undefined && (!isWebSocket(headers) || languages !== '*');
}

export function isWebSocket({ upgrade }: IncomingHttpHeaders): boolean {
  return upgrade?.toLowerCase() === 'websocket';
}
