/** Encodes a prefix quota for storage and for log entries. Limits are at least 1, so 0 means no limit. */
import type { PrefixLimit } from '../types.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';

export function writeLimit(writer: ByteWriter, { prefix, keys, bytes, writesPerSecond }: PrefixLimit): void {
  writer.bytes(prefix);
  for (const limit of [keys, bytes, writesPerSecond]) writer.varint(limit ?? 0);
}

export function readLimit(reader: ByteReader): PrefixLimit {
  const prefix = reader.bytes();
  const readNumber = (): number | null => reader.varint() || null;
  return { prefix, keys: readNumber(), bytes: readNumber(), writesPerSecond: readNumber() };
}
