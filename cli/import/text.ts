/** Decodes the input as editors and shells save it: UTF-8 or UTF-16, with any line endings. */
import { UserError } from '../../node/text/user-error.ts';

type InvalidUtf8 = 'Reject' | 'Replace';

const COMPRESSION_MAGIC = { gzip: '1f8b', zip: '504b0304', zstd: '28b52ffd', xz: 'fd377a58' };

/**
 * Yields text whose lines end with `\n`.
 * @param name the name of the input, for error messages
 * @param invalidUtf8 `Replace` yields U+FFFD for invalid bytes
 */
export async function* decodeText(
  chunks: AsyncIterable<Buffer>,
  name: string,
  invalidUtf8: InvalidUtf8 = 'Reject',
): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  let line = 1;
  let followsReturn = false;
  for await (const chunk of chunks) {
    decoder ??= chooseDecoder(chunk, name, invalidUtf8);
    let raw: string;
    try {
      raw = decoder.decode(chunk, { stream: true });
    } catch {
      // The chunk may begin within a character, so its first bytes do not count as the error.
      line += countNewlines(/^\ufffd*([^\ufffd]*)/.exec(new TextDecoder(decoder.encoding).decode(chunk))![1]!);
      throw new UserError(
        `${name}, line ${line}: the text is not valid ${decoder.encoding.toUpperCase()}: save it as UTF-8`,
      );
    }
    if (raw === '') continue;
    const text = (followsReturn ? raw.replace(/^\n/, '') : raw).replace(/\r\n?/g, '\n');
    followsReturn = raw.endsWith('\r');
    line += countNewlines(text);
    yield text;
  }
  try {
    const rest = decoder?.decode();
    if (rest) yield rest;
  } catch {
    throw new UserError(`${name}, line ${line}: the last character is incomplete; the file is truncated or not UTF-8`);
  }
}

export function countNewlines(text: string): number {
  return text.split('\n').length - 1;
}

function chooseDecoder(head: Buffer, name: string, invalidUtf8: InvalidUtf8): TextDecoder {
  const magic = head.toString('hex', 0, 4);
  const restoreAdvice = 'For a snapshot, use quorate snapshot restore';
  const [compression] = Object.entries(COMPRESSION_MAGIC).find(([, start]) => magic.startsWith(start)) ?? [];
  if (compression !== undefined)
    throw new UserError(`${name} is compressed with ${compression}: decompress it first. ${restoreAdvice}`);
  // The formats begin with an ASCII character, so UTF-16 is recognizable even without a byte order mark.
  const encoding = /^(?:ff|..00)/.test(magic) ? 'utf-16le' : /^(?:fe|00)/.test(magic) ? 'utf-16be' : 'utf-8';
  if (new TextDecoder(encoding).decode(head).includes('\0')) {
    throw new UserError(
      `${name} is not UTF-8 or UTF-16 text. ${restoreAdvice}. To store a file as one value, use quorate put KEY < FILE`,
    );
  }
  return new TextDecoder(encoding, { fatal: encoding !== 'utf-8' || invalidUtf8 === 'Reject' });
}
