/** Decodes the input as a stream, and names the line of an encoding error. */
import { UserError } from '../../platform/text/user-error.ts';
import {
  type DocumentDecoder,
  type DocumentOptions,
  documentDecoder,
  encodingOf,
  NotUtf8,
} from '../../platform/text/utf8.ts';

/**
 * Yields text whose lines end with `\n`.
 * @param name the name of the input, for error messages
 */
export async function* decodeText(
  chunks: AsyncIterable<Buffer>,
  name: string,
  options?: DocumentOptions,
): AsyncGenerator<string> {
  let document: { readonly encoding: string; readonly decode: DocumentDecoder } | undefined;
  let line = 1;
  let followsReturn = false;
  const next = (chunk: Buffer, isLast: boolean): string => {
    document ??= { encoding: encodingOf(chunk), decode: documentDecoder(chunk, name, options) };
    let raw: string;
    try {
      raw = document.decode(chunk, isLast);
    } catch (error) {
      if (!(error instanceof NotUtf8)) throw error;
      if (isLast)
        throw new UserError(
          `${name}, line ${line}: the last character is incomplete; the file is truncated or not UTF-8`,
        );
      // The chunk may begin within a character, so its first bytes do not count as the error.
      const [valid] = new TextDecoder(document.encoding)
        .decode(chunk)
        .replace(/^\ufffd+/, '')
        .split(/[\0\ufffd]/, 1);
      throw encodingError(name, `line ${line + countNewlines(valid!)}`);
    }
    const text = (followsReturn ? raw.replace(/^\n/, '') : raw).replace(/\r\n?/g, '\n');
    if (raw !== '') followsReturn = raw.endsWith('\r');
    line += countNewlines(text);
    return text;
  };
  for await (const chunk of chunks) yield next(chunk, false);
  yield next(Buffer.alloc(0), true);
}

export function encodingError(name: string, position: string): UserError {
  return new UserError(
    `${name}, ${position}: the input is not UTF-8: convert it to UTF-8, or decompress it. ` +
      'For a snapshot, use quorate snapshot restore. To store a file as one value, use quorate put KEY < FILE',
  );
}

export function countNewlines(text: string): number {
  return text.split('\n').length - 1;
}
