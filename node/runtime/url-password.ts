/**
 * Whether an unencoded delimiter may have split a URL's password. `https://user:123#x@host` is a valid URL with the
 * origin `https://user:123`, so no part of it is safe to show.
 */
export function mayHaveSplitPassword(url: string): boolean {
  return /^https?:\/\/[^:/\\?#]*:[^/\\?#]*[/\\?#].*@/is.test(url);
}
