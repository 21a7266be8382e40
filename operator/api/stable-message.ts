/**
 * Formats errors for the status without parts that vary between attempts. Otherwise each failure would change the
 * status, and each status change would trigger another failing reconciliation. See api-conventions in
 * https://github.com/kubernetes/community. Pure.
 */

/** An HTTP status, or a URL with a host name, up to its query string. Their numbers identify the failure. */
const QUOTED_VERBATIM = /(\bHTTP \d{3}\b|\bhttps?:\/\/[a-z][^\s?]*)/;
const OPENSSL_THREAD_ID = /\b[0-9A-F]{8,}:(?=error:)/g;
/** Node.js appends the port without putting the address in brackets. */
const IPV6_WITH_PORT = /(?<![\w:])\[?(?:[0-9a-f]{0,4}:){2,7}[0-9a-f]{0,4}\]?:\d+(?!:?\w)/g;

/** The message for the status. The reconciliation logs the full message. */
export function stableMessage(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return message
    .replace(/\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/g, 'UID')
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z?/g, 'TIME')
    .replace(OPENSSL_THREAD_ID, '')
    .split(QUOTED_VERBATIM)
    .map((part, index) => (index % 2 === 0 ? maskNumbers(part) : part))
    .join('')
    .slice(0, 500);
}

function maskNumbers(text: string): string {
  return text
    .replace(/\b\d{1,3}(\.\d{1,3}){3}(:\d+)?\b/g, 'ADDRESS')
    .replace(IPV6_WITH_PORT, 'ADDRESS')
    .replace(/\bwithin \d+(\.\d+)? ?(ms|s)\b/g, 'before the timeout')
    .replace(/\b\d+(\.\d+)? ?(ms|s)\b/g, 'DURATION')
    .replace(/\b\d{3,}\b/g, 'N');
}
