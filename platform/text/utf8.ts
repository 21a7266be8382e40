/**
 * Strict decoding of user-supplied text. Invalid UTF-8 is rejected, never repaired: substituting U+FFFD would make two
 * different passwords equal, or change a key or a directory name.
 */
import { isUtf8 } from 'node:buffer';

export class NotUtf8 extends Error {
  /** @param what the source of the bytes, used as the message's subject: "the body", or a file name */
  constructor(what: string) {
    super(`${what} is not UTF-8: convert it to UTF-8`);
    this.name = 'NotUtf8';
  }
}

/** @throws NotUtf8 */
export function decodeUtf8(bytes: Buffer, what: string): string {
  if (!isUtf8(bytes)) throw new NotUtf8(what);
  return bytes.toString('utf8');
}

const MARKED_ENCODINGS: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };

export type DocumentOptions = {
  /** Yields U+FFFD for invalid bytes. For formats whose comments can have any encoding. */
  readonly isLossy?: boolean;
};

/** Decodes the next bytes of a document. @throws NotUtf8 */
export type DocumentDecoder = (bytes: Uint8Array, isLast: boolean) => string;

/** The encoding that a document's byte order mark names, or UTF-8. Windows PowerShell writes UTF-16 with a mark. */
export function encodingOf(head: Buffer): string {
  return MARKED_ENCODINGS[head.toString('hex', 0, 2)] ?? 'utf-8';
}

/** The only way in which a document becomes text. Keys, values and query parameters are not documents. */
export function documentDecoder(
  head: Buffer,
  what: string,
  { isLossy = false }: DocumentOptions = {},
): DocumentDecoder {
  const decoder = new TextDecoder(encodingOf(head), { fatal: !isLossy });
  return (bytes, isLast) => {
    try {
      const text = decoder.decode(bytes, { stream: !isLast });
      // Binary files and unmarked UTF-16 can be valid UTF-8, but text has no NUL.
      if (!text.includes('\0')) return text;
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
    }
    throw new NotUtf8(what);
  };
}

/** Keeps the line endings. Replacing millions of them would fill the heap. @throws NotUtf8 */
export function decodeDocument(bytes: Buffer, what: string, options?: DocumentOptions): string {
  return documentDecoder(bytes, what, options)(bytes, true);
}

/** Like `decodeDocument`, but lines end with `\n`. @throws NotUtf8 */
export function documentText(bytes: Buffer, what: string): string {
  return decodeDocument(bytes, what).replace(/\r\n?/g, '\n');
}
