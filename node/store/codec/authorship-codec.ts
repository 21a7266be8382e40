/** Encodes the author and time of a change. */
import type { Authorship } from '../commands/types.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';

export function writeAuthorship(writer: ByteWriter, { user, wallMs }: Authorship): void {
  // User names are never empty, so the empty string can stand for no user.
  writer.text(user ?? '');
  writer.varint(wallMs ?? 0);
}

export function readAuthorship(reader: ByteReader): Authorship {
  return { user: reader.text() || null, wallMs: reader.varint() || null };
}
