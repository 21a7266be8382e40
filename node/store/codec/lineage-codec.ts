/** Encodes a lineage as text, for the store, HTTP headers and backup records. */
import type { Lineage, Mark } from '../cluster/lineage.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';

export function encodeLineage({ index, completeAfter, marks }: Lineage): string {
  const writer = new ByteWriter(24 + 14 * marks.length);
  writer.varint(index);
  writer.varint(completeAfter);
  writer.varint(marks.length);
  for (const mark of marks) {
    writer.varint(mark.index);
    writer.u48(mark.writer);
  }
  return writer.finish().toString('base64url');
}

/** @throws DamagedRecord */
export function decodeLineage(text: string): Lineage {
  const reader = new ByteReader(Buffer.from(text, 'base64url'));
  const index = reader.varint();
  const completeAfter = reader.varint();
  const marks: Mark[] = [];
  for (let left = reader.varint(); left > 0; left--) marks.push({ index: reader.varint(), writer: reader.u48() });
  reader.end();
  return { index, completeAfter, marks };
}
