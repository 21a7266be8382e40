/**
 * A stateless HPACK encoder that never uses the dynamic table (RFC 7541, section 6.2.2). The same fields always encode
 * to the same bytes, so blocks can be precomputed.
 */
import { staticTable } from './static-table.ts';

/** A dynamic table size update to 0, required after the peer lowers SETTINGS_HEADER_TABLE_SIZE (section 4.2). */
export const TABLE_SIZE_ZERO: Buffer = Buffer.from([0x20]);

const indexByField = new Map(staticTable.map(({ name, value }, at) => [`${name}\n${value}`, at + 1]));
const indexByName = new Map(staticTable.map(({ name }, at) => [name, at + 1] as const).toReversed());

/** Encodes fields. Names must be lowercase, and each character of a value is one byte. */
export function encodeHeaders(fields: readonly (readonly [name: string, value: string])[]): Buffer {
  const parts: Buffer[] = [];
  for (const [name, value] of fields) {
    const index = indexByField.get(`${name}\n${value}`);
    if (index !== undefined) {
      parts.push(integer(index, 0x80, 0x7f));
      continue;
    }
    const nameIndex = indexByName.get(name) ?? 0;
    parts.push(integer(nameIndex, 0, 0x0f));
    if (nameIndex === 0) parts.push(...string(name));
    parts.push(...string(value));
  }
  return Buffer.concat(parts);
}

function string(text: string): [Buffer, Buffer] {
  return [integer(text.length, 0, 0x7f), Buffer.from(text, 'latin1')];
}

/** Encodes an integer (section 5.1). */
function integer(value: number, flags: number, mask: number): Buffer {
  if (value < mask) return Buffer.from([flags | value]);
  const bytes = [flags | mask];
  let rest = value - mask;
  for (; rest >= 0x80; rest >>>= 7) bytes.push(0x80 | (rest & 0x7f));
  bytes.push(rest);
  return Buffer.from(bytes);
}
