/** Encodes a prefix quota for storage and for log entries. Limits are at least 1, so 0 means no limit. */
import type { PrefixQuota } from '../commands/types.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';

export function writeQuota(writer: ByteWriter, { prefix, keys, bytes, writesPerSecond }: PrefixQuota): void {
  writer.bytes(prefix);
  for (const limit of [keys, bytes, writesPerSecond]) writer.varint(limit ?? 0);
}

export function readQuota(reader: ByteReader): PrefixQuota {
  const prefix = reader.bytes();
  const readNumber = (): number | null => reader.varint() || null;
  return { prefix, keys: readNumber(), bytes: readNumber(), writesPerSecond: readNumber() };
}
