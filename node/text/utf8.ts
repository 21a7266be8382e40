/**
 * Strict decoding of user-supplied text. Invalid UTF-8 is rejected, never repaired: substituting U+FFFD would make two
 * different passwords equal, or change a key or a directory name.
 */
import { isUtf8 } from 'node:buffer';

export class NotUtf8 extends Error {
  /** @param what the source of the bytes, used as the message's subject: "the body", or a file name */
  constructor(what: string) {
    super(`${what} is not UTF-8`);
    this.name = 'NotUtf8';
  }
}

/** @throws NotUtf8 */
export function decodeUtf8(bytes: Buffer, what: string): string {
  if (!isUtf8(bytes)) throw new NotUtf8(what);
  return bytes.toString('utf8');
}

const LITTLE_ENDIAN_MARK = Buffer.from([0xff, 0xfe]);
const BIG_ENDIAN_MARK = Buffer.from([0xfe, 0xff]);

/**
 * Decodes a document as editors and shells save it. Strips a byte order mark, honors a UTF-16 one (which PowerShell
 * writes), and normalizes line endings to `\n`.
 *
 * @throws NotUtf8
 */
export function documentText(bytes: Buffer, what: string): string {
  return decodeDocument(bytes, what).replace(/\r\n?/g, '\n');
}

/**
 * Like `documentText`, but keeps the line endings. Replacing millions of them would fill the heap.
 *
 * @throws NotUtf8
 */
export function decodeDocument(bytes: Buffer, what: string): string {
  return decoded(bytes, what).replace(/^\ufeff/, '');
}

function decoded(bytes: Buffer, what: string): string {
  const mark = bytes.subarray(0, 2);
  const isBigEndian = mark.equals(BIG_ENDIAN_MARK);
  if (isBigEndian || mark.equals(LITTLE_ENDIAN_MARK)) {
    const whole = bytes.length % 2 === 0;
    const text = whole ? (isBigEndian ? Buffer.from(bytes).swap16() : bytes).toString('utf16le') : '';
    if (!whole || !text.isWellFormed()) throw new NotUtf8(what);
    return text;
  }
  // A text document has no zero bytes, so this is UTF-16 without a byte order mark.
  if (bytes.includes(0)) throw new NotUtf8(what);
  return decodeUtf8(bytes, what);
}
