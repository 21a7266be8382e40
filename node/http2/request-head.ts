/** A request's method, target and headers, parsed from its header block (RFC 9113, section 8.3.1). */
import type { HeaderField } from './hpack/header-field.ts';

export type RequestHead = {
  readonly method: string;
  /** The request's path; empty for CONNECT. */
  readonly path: string;
  /** The `:authority` pseudo-header; null if absent, even when there is a `host` header. */
  readonly authority: string | null;
  /** The regular headers. Repeated headers are joined with commas. */
  readonly headers: Readonly<Record<string, string>>;
  /** Null if the request has no content-length. */
  readonly contentLength: number | null;
};

const DIGITS = /^\d{1,15}$/;

/** Returns null if the request is malformed (section 8.1.1). */
export function requestHeadOf(fields: readonly HeaderField[]): RequestHead | null {
  const pseudo: { method?: string; scheme?: string; path?: string; authority?: string } = {};
  // No prototype, because the names come from the peer and must not match inherited properties.
  const headers: Record<string, string> = Object.create(null) as Record<string, string>;
  let isPastPseudo = false;
  for (const { name, value, isPseudo, isValid } of fields) {
    if (!isValid) return null;
    if (!isPseudo) {
      isPastPseudo = true;
      const before = headers[name];
      headers[name] = before === undefined ? value : `${before}, ${value}`;
      continue;
    }
    const key = pseudoKeys.get(name);
    if (isPastPseudo || key === undefined || pseudo[key] !== undefined) return null;
    pseudo[key] = value;
  }
  const { method, scheme, path, authority } = pseudo;
  const isConnect = method === 'CONNECT';
  const isWhole = isConnect
    ? scheme === undefined && path === undefined && authority !== undefined
    : method !== undefined && scheme !== undefined && path !== undefined && path !== '';
  if (!isWhole) return null;
  const length = headers['content-length'];
  if (length !== undefined && !DIGITS.test(length)) return null;
  const contentLength = length === undefined ? null : Number(length);
  return { method: method!, path: path ?? '', authority: authority ?? null, headers, contentLength };
}

/** Trailers may contain any valid field except pseudo-headers (section 8.1). */
export function areValidTrailers(fields: readonly HeaderField[]): boolean {
  return fields.every(({ isValid, isPseudo }) => isValid && !isPseudo);
}

const pseudoKeys: ReadonlyMap<string, 'method' | 'scheme' | 'path' | 'authority'> = new Map([
  [':method', 'method'],
  [':scheme', 'scheme'],
  [':path', 'path'],
  [':authority', 'authority'],
]);
