/**
 * The members that are marked corrupt because their keys differ from a quorum's. The marks are replicated, so that all
 * members reject writes from the same entry on. ID 0 marks a mismatch that no quorum can attribute to a member.
 */
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import type { MarkCorrupt, Membership } from '../types.ts';
import { metaKey } from './row-keys.ts';

const ROW = metaKey('corrupt');
const NOBODY: readonly number[] = [];

export async function readCorrupt(reader: EngineReader): Promise<readonly number[]> {
  const row = await reader.get(ROW);
  if (row === null) return NOBODY;
  const fields = new ByteReader(row);
  const count = fields.varint();
  const members: number[] = [];
  for (let n = 0; n < count; n += 1) members.push(fields.varint());
  fields.end();
  return members;
}

export function putCorrupt(members: readonly number[]): EngineOperation {
  if (members.length === 0) return { kind: 'Delete', key: ROW };
  const writer = new ByteWriter(32);
  writer.varint(members.length);
  for (const id of members) writer.varint(id);
  return { kind: 'Put', key: ROW, value: writer.finish() };
}

/** Returns the marks after the command and the members whose mark changed. Only current members can be marked. */
export function marked(
  present: readonly number[],
  { members, isCorrupt }: MarkCorrupt,
  membership: Membership,
): { readonly corrupt: readonly number[]; readonly changed: readonly number[] } {
  const changed = sorted(amongMembers(members, membership).filter((id) => present.includes(id) !== isCorrupt));
  const corrupt = isCorrupt ? sorted([...present, ...changed]) : present.filter((id) => !changed.includes(id));
  return { corrupt, changed };
}

/** Drops the marks of removed members. Returns the same array if nothing changes. */
export function amongMembers(marks: readonly number[], { members }: Membership): readonly number[] {
  const left = marks.filter((id) => id === 0 || members.some((member) => member.id === id));
  return left.length === marks.length ? marks : left;
}

function sorted(ids: readonly number[]): readonly number[] {
  return [...new Set(ids)].sort((a, b) => a - b);
}
