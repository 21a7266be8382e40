/** The standard proxy variables, and how error messages show them. */

export const PROXY_URL_ADVICE = 'start it with http://, and percent-encode special characters in a password';

export function hasProxyVariable(): boolean {
  return Object.keys(process.env).some((name) => /^https?_proxy$/i.test(name));
}

/** The first of these variables that is not empty. */
export function readFirstVariable(...names: readonly string[]): string | null {
  return names.map((name) => process.env[name]).find(Boolean) ?? null;
}

/** Advice if the proxy's URL is malformed. The SDKs report only "Invalid URL" or "URI malformed". */
export function findProxyProblem(proxy: string | null): string | null {
  if (proxy === null) return null;
  try {
    const { username, password } = new URL(proxy);
    decodeURIComponent(`${username}:${password}`);
    return null;
  } catch {
    return `the proxy URL is malformed: ${PROXY_URL_ADVICE}`;
  }
}

/** Adds a failed request's HTTP status and proxy to its error message, if it had them. */
export function describeFailedRequest(message: string, proxy: string | null, status?: number): string {
  const response = status === undefined ? '' : `: HTTP ${status}`;
  if (proxy === null) return `${message}${response}`;
  // Not `new URL`, which takes a part of the password for the host if the password has an unencoded `/` or `#`.
  const host = proxy.replace(/^.*@|^\s*\w+:\/\//s, '').replace(/\/.*/s, '');
  // A library's message may quote the proxy's URL with its credentials.
  return `${message.replaceAll(proxy, host)}${response}, through the proxy ${host}`;
}
