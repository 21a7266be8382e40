/** Encodes keys and values, which are bytes but usually text, for paths, queries and JSON. */
import { checkArgument, textOrBytes } from './arguments.ts';
import { QuorateError } from './errors.ts';

/** A key or value. A string stands for its UTF-8 bytes. */
export type Bytes = string | Uint8Array;

const encoder = new TextEncoder();
// The decoder keeps a byte order mark, because it is part of the value.
const lossy = new TextDecoder('utf-8', { ignoreBOM: true });
const strict = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

/** Decodes bytes as UTF-8, replacing invalid sequences with U+FFFD. */
export function toText(bytes: Bytes): string {
  return typeof bytes === 'string' ? bytes : lossy.decode(bytes);
}

export function toBytes(bytes: Bytes): Uint8Array<ArrayBuffer> {
  return typeof bytes === 'string' ? encoder.encode(bytes) : new Uint8Array(bytes);
}

/** Encodes bytes as a JSON field: `{name: text}`, or `{name_base64: …}` if they are not UTF-8. */
export function jsonField<Name extends string>(
  name: Name,
  bytes: Bytes,
): { [Field in Name]?: string } & { [Field in `${Name}_base64`]?: string } {
  const text = exactText(name, bytes);
  const field = text === null ? { [`${name}_base64`]: toBytes(bytes).toBase64() } : { [name]: text };
  return field as { [Field in Name]?: string } & { [Field in `${Name}_base64`]?: string };
}

/** The inverse of `jsonField`. */
export function fromJsonField(text: string | undefined, base64: string | undefined): Bytes {
  return base64 === undefined ? (text ?? '') : Uint8Array.fromBase64(base64);
}

export function setParameter(query: URLSearchParams, name: string, bytes: Bytes): void {
  const text = exactText(name, bytes);
  if (text === null) query.set(`${name}_base64`, toBytes(bytes).toBase64());
  else query.set(name, text);
}

/**
 * Matches keys that pass through any proxy unchanged in a path. URL parsers collapse `.` and `..`. Proxies merge and
 * trim slashes, decode percent-encoding once or twice, and treat `;` as the start of parameters.
 */
const UNTOUCHED = /^(?!.*(?:^|\/)\.{0,2}(?:\/|$))[^%\\;?#\p{Cc}]+$/u;

/**
 * Returns the path and query for a key. The key is in the path if no proxy can alter it, and in the query otherwise.
 */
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

/** Returns the bytes as text, or null if they are not UTF-8. @param name the argument's name, for errors */
function exactText(name: string, bytes: Bytes): string | null {
  checkArgument(name, bytes, textOrBytes);
  if (typeof bytes === 'string') {
    // An unpaired surrogate has no UTF-8 encoding. The encoder would replace it and address a different key.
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
