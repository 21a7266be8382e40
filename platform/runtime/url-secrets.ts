/**
 * Decides which parts of a snapshot's URL are safe to show. Credentials are not, nor is the query string, which holds the
 * secret of a presigned URL: access to a status or a log must not give access to the backups. A source
 * that could not be read is not shown at all: see `source-failure.ts`.
 */

const HIDDEN = '***';

/** Any other source is a path. */
export function isUrl(source: string): boolean {
  return /^\s*https?:\/\//i.test(source);
}

export function parseHttpUrl(source: string): URL | null {
  const url = URL.parse(source);
  return url !== null && /^https?:$/.test(url.protocol) ? url : null;
}

/** Strips the credentials and the query string from a URL that has been read. Returns a path unchanged. */
export function withoutSecrets(source: string): string {
  if (!isUrl(source)) return source;
  const url = parseHttpUrl(source);
  return url === null ? 'an invalid URL' : url.origin + url.pathname;
}

/**
 * Removes the secrets of all URLs from the log of an older image, which quotes its source.
 *
 * @param source the snapshot's location, which no pattern could delimit if it contains spaces
 */
export function redactUrls(message: string, source: string): string {
  const fragments = findPasswordFragments(source);
  const redact = (text: string): string => {
    const url = URL.parse(text);
    // A slash in a password moves the rest of it into the path.
    const isUnsafe = url === null || fragments.includes(url.origin) || url.pathname.includes('@');
    return isUnsafe ? 'the URL' : url.origin + url.pathname;
  };
  // A `file:` source has no secret, and the reader needs its path.
  const withoutSource = /^https?:/i.test(source) ? message.replaceAll(source, redact) : message;
  return fragments.reduce(hideFragment, withoutSource.replace(/\bhttps?:\/\/\S*[^\s:,]/gi, redact));
}

/** Hides the user and password of every URL in a message, also if the password has a delimiter such as a slash. */
export function hideCredentials(message: string): string {
  return message.replace(/:\/\/(?:[^\s/:]*:\S*|[^\s/]*)@/g, `://${HIDDEN}@`);
}

/** Returns the parts of a URL's address that may belong to its password. Connection errors quote them. */
export function findPasswordFragments(source: string): string[] {
  const url = mayHaveSplitPassword(source) ? URL.parse(source) : null;
  if (url === null) return [];
  // The text before the first colon is either the host or the user's name.
  const isHostBeforePassword = url.username === '' && url.password === '' && url.port !== '';
  return [source, url.origin, isHostBeforePassword ? '' : url.hostname, url.port].filter((part) => part !== '');
}

/** Skips matches inside a word: a message with all its `e`s hidden would reveal the fragment. */
function hideFragment(message: string, fragment: string): string {
  return message.replace(new RegExp(`(?<!\\w)${RegExp.escape(fragment)}(?!\\w)`, 'g'), HIDDEN);
}

/**
 * An unencoded delimiter splits a password: `https://user:123#x@host` is valid, with the origin `https://user:123`. A `#`
 * also splits a token that is given as the user.
 */
function mayHaveSplitPassword(source: string): boolean {
  return /^\s*https?:[/\\]*[^:/\\?#]*(?::[^/\\?#]*[/\\?#]|#).*@/is.test(source);
}
