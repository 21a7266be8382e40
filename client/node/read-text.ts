import { readFileSync } from 'node:fs';

const MARKED_ENCODINGS: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };

export class NotUtf8 extends Error {}

/**
 * Reads UTF-8, or UTF-16 with a byte order mark, as the `quorate` command does.
 * @param fatal false for PEM, whose comments can have any encoding
 * @throws NotUtf8 for invalid bytes, because replacing them would change a password or a path
 */
export function readText(file: string, fatal = true): string {
  const bytes = readFileSync(file);
  try {
    return new TextDecoder(MARKED_ENCODINGS[bytes.toString('hex', 0, 2)], { fatal }).decode(bytes);
  } catch (cause) {
    throw new NotUtf8(`${file} is not UTF-8: convert it to UTF-8`, { cause });
  }
}
