/**
 * Takes out of free text whatever may be a secret: everything that is known to be one, and what looks like one. This is
 * the second line of defence: `allowed-fields.ts` leaves out the fields that may hold any. Pure.
 */

/** The text that stands where a secret was taken out. */
export const REMOVED = '(removed)';

/** Shorter texts are not taken out: they are no secrets, and would be found in the middle of words. */
const SHORTEST_SECRET = 6;

export type Scrub = (text: string) => string;

/** @param secrets values that must not appear, wherever they come from */
export function scrubber(secrets: Iterable<string>): Scrub {
  // Lines of one secret may stand apart, so each is looked for. The longest come first, as one may be a part of
  // another.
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
  // Only the server of a URL is kept: user, password, path and query may each let someone in.
  [/\b([a-z][a-z0-9+.-]*:\/\/)(?:[^\s/@"'<>]*@)?([^\s/?#"'<>]+)(?:[/?#][^\s"'<>]*)?/gi, '$1$2'],
  [/\b(Bearer|Basic)\s+[\w.~+/=-]{6,}/gi, `$1 ${REMOVED}`],
  // This matches a JSON Web Token.
  [/\beyJ[\w-]{8,}(?:\.[\w-]*){0,2}/g, REMOVED],
  [
    /((?:pass(?:word|wd|phrase)?|secret|token|credentials?|api[-_]?key|access[-_]?key|private[-_]?key|authorization|prestop[-_]key)["']?\s*[=:]\s*)("[^"]*"|'[^']*'|[^\s,;&]+)/gi,
    `$1${REMOVED}`,
  ],
];

/** The text without what stands in quotes: in the words of a member that may be a key. */
export function withoutQuotes(text: string): string {
  return text.replace(/"(?:[^"\\]|\\.)*"|'[^'\n]*'|`[^`]*`/g, "'…'");
}
