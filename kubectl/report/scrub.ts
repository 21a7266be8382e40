/**
 * Redacts known secrets, and anything that looks like a secret, from free text. This is the second line of defense:
 * `allowed-fields.ts` omits the fields that may contain secrets. Pure.
 */

/** The placeholder for a redacted secret. */
export const REMOVED = '(removed)';

/** Shorter strings are not redacted: they are not secrets, and would match inside ordinary words. */
const SHORTEST_SECRET = 6;

export type Scrub = (text: string) => string;

/** @param secrets values that must not appear anywhere in the output */
export function scrubber(secrets: Iterable<string>): Scrub {
  // The lines of a multiline secret may appear separately, so match each line. Match the longest first, because one
  // secret may contain another.
  const parts = [...secrets].flatMap((secret) => [secret, ...secret.split(/\r?\n/)]).map((part) => part.trim());
  const known = [...new Set(parts)]
    .filter((part) => part.length >= SHORTEST_SECRET)
    .sort((a, b) => b.length - a.length);
  return (text) => {
    let clean = text;
    for (const secret of known) clean = clean.replaceAll(secret, REMOVED);
    for (const [pattern, replacement] of patterns) clean = clean.replace(pattern, replacement);
    return clean;
  };
}

const patterns: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [^-]+-----[\s\S]*?(?:-----END [^-]+-----|$)/g, REMOVED],
  // Keep only the scheme and host of a URL: the user, password, path and query may each contain credentials.
  [/\b([a-z][a-z0-9+.-]*:\/\/)(?:[^\s/@"'<>]*@)?([^\s/?#"'<>]+)(?:[/?#][^\s"'<>]*)?/gi, '$1$2'],
  [/\b(Bearer|Basic)\s+[\w.~+/=-]{6,}/gi, `$1 ${REMOVED}`],
  // A JSON Web Token.
  [/\beyJ[\w-]{8,}(?:\.[\w-]*){0,2}/g, REMOVED],
  [
    /((?:pass(?:word|wd|phrase)?|secret|token|credentials?|api[-_]?key|access[-_]?key|private[-_]?key|authorization|prestop[-_]key)["']?\s*[=:]\s*)("[^"]*"|'[^']*'|[^\s,;&]+)/gi,
    `$1${REMOVED}`,
  ],
];

/** Removes quoted text, which in a member's message may be a key. */
export function withoutQuotes(text: string): string {
  return text.replace(/"(?:[^"\\]|\\.)*"|'[^'\n]*'|`[^`]*`/g, "'…'");
}
