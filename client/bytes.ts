/** Keys and values are bytes, and most are text. Here is how each travels in a path, a query and JSON. */
import { checkArgument, textOrBytes } from './arguments.ts';
import { QuorateError } from './errors.ts';

/** Bytes of a key or a value; a string stands for its UTF-8 bytes. */
export type Bytes = string | Uint8Array;

const encoder = new TextEncoder();
// The decoder keeps a byte order mark, because it is part of the value.
const lossy = new TextDecoder('utf-8', { ignoreBOM: true });
const strict = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

/** The bytes as text; U+FFFD stands for what is not UTF-8. */
export function toText(bytes: Bytes): string {
  return typeof bytes === 'string' ? bytes : lossy.decode(bytes);
}

export function toBytes(bytes: Bytes): Uint8Array<ArrayBuffer> {
  return typeof bytes === 'string' ? encoder.encode(bytes) : new Uint8Array(bytes);
}

/** The bytes as a field of JSON: `{name: text}`, or `{name_base64: …}` for those that are not UTF-8. */
export function jsonField<Name extends string>(
  name: Name,
  bytes: Bytes,
): { [Field in Name]?: string } & { [Field in `${Name}_base64`]?: string } {
  const text = exactText(name, bytes);
  const field = text === null ? { [`${name}_base64`]: toBase64(toBytes(bytes)) } : { [name]: text };
  return field as { [Field in Name]?: string } & { [Field in `${Name}_base64`]?: string };
}

/** The inverse of `jsonField`: text as text, base64 as bytes. */
export function fromJsonField(text: string | undefined, base64: string | undefined): Bytes {
  return base64 === undefined ? (text ?? '') : fromBase64(base64);
}

export function setParameter(query: URLSearchParams, name: string, bytes: Bytes): void {
  const text = exactText(name, bytes);
  if (text === null) query.set(`${name}_base64`, toBase64(toBytes(bytes)));
  else query.set(name, text);
}

/**
 * Matches keys that stay the same in a path, whoever passes it on. URLs fold `.` and `..` away; proxies merge slashes,
 * drop those at the ends, decode what is encoded, once or twice, and take a `;` for the begin of parameters.
 */
const UNTOUCHED = /^(?!.*(?:^|\/)\.{0,2}(?:\/|$))[^%\\;?#\p{Cc}]+$/u;

/** The path and query of one key: the path holds it if it can carry it through any proxy. */
export function keyPath(key: Bytes): { path: string; query: URLSearchParams } {
  const text = exactText('key', key);
  if (text === '') throw new QuorateError('invalid_request', 'a key must not be empty');
  const query = new URLSearchParams();
  if (text === null || !UNTOUCHED.test(text)) {
    setParameter(query, 'key', key);
    return { path: '/v1/kv', query };
  }
  return { path: `/v1/kv/${text.split('/').map(encodeURIComponent).join('/')}`, query };
}

/** The text that these bytes are; null for others. @param name whose bytes they are, for errors */
function exactText(name: string, bytes: Bytes): string | null {
  checkArgument(name, bytes, textOrBytes);
  if (typeof bytes === 'string') {
    // Half a surrogate pair has no UTF-8; an encoder would replace it and address another key.
    if (!/\p{Surrogate}/u.test(bytes)) return bytes;
    throw new QuorateError(
      'invalid_request',
      'the string contains an unpaired surrogate; pass binary data as a Uint8Array',
    );
  }
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

function toBase64(bytes: Uint8Array): string {
  let binary = '';
  for (let at = 0; at < bytes.length; at += 8192) binary += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return btoa(binary);
}

function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}
