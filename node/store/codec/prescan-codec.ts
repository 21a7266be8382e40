import { UnknownEntry } from '../commands/errors.ts';
import type { Prescan } from '../commands/types.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';

const RESULTS: readonly Prescan['result'][] = ['Unmeasured', 'Fits', 'TooLarge'];
/** No key is empty. */
const NO_KEY = Buffer.alloc(0);

export function writePrescan(writer: ByteWriter, { revision, result, firstFailures }: Prescan): void {
  writer.varint(revision);
  writer.u8(RESULTS.indexOf(result));
  writer.varint(firstFailures.size);
  for (const [position, key] of firstFailures) {
    writer.varint(position);
    writer.bytes(key ?? NO_KEY);
  }
}

export function readPrescan(reader: ByteReader): Prescan {
  const revision = reader.varint();
  const number = reader.u8();
  const result = RESULTS[number];
  if (result === undefined) throw new UnknownEntry('prescan result', number);
  const firstFailures = new Map<number, Buffer | null>();
  for (let left = reader.varint(); left > 0; left -= 1) {
    const position = reader.varint();
    const key = reader.bytes();
    firstFailures.set(position, key.length === 0 ? null : key);
  }
  return { revision, result, firstFailures };
}
