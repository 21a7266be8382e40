/**
 * The replicated alarms, each a sorted list of member IDs. All members reject writes from the same entry on.
 * - `corrupt`: the members whose keys differ from a quorum's. ID 0 marks a mismatch that no quorum can attribute.
 * - `over-quota`: the members that reached their backend quota (etcd's NOSPACE).
 */
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import type { Membership } from '../types.ts';
import { metaKey } from './row-keys.ts';

type Alarm = 'corrupt' | 'over-quota';

const NOBODY: readonly number[] = [];

export async function readAlarms(reader: EngineReader): Promise<Record<'corrupt' | 'overQuota', readonly number[]>> {
  const [corrupt = null, overQuota = null] = await reader.getMany([metaKey('corrupt'), metaKey('over-quota')]);
  return { corrupt: membersIn(corrupt), overQuota: membersIn(overQuota) };
}

function membersIn(row: Buffer | null): readonly number[] {
  if (row === null) return NOBODY;
  const fields = new ByteReader(row);
  const count = fields.varint();
  const members: number[] = [];
  for (let n = 0; n < count; n += 1) members.push(fields.varint());
  fields.end();
  return members;
}

export function putAlarm(alarm: Alarm, members: readonly number[]): EngineOperation {
  const key = metaKey(alarm);
  if (members.length === 0) return { kind: 'Delete', key };
  const writer = new ByteWriter(32);
  writer.varint(members.length);
  for (const id of members) writer.varint(id);
  return { kind: 'Put', key, value: writer.finish() };
}

/** Returns the marks after a change and the members whose mark changed. Only current members can be marked. */
export function marked(
  present: readonly number[],
  members: readonly number[],
  isRaised: boolean,
  membership: Membership,
): { readonly marks: readonly number[]; readonly changed: readonly number[] } {
  const changed = sorted(amongMembers(members, membership).filter((id) => present.includes(id) !== isRaised));
  const marks = isRaised ? sorted([...present, ...changed]) : present.filter((id) => !changed.includes(id));
  return { marks, changed };
}

/** Drops the marks of removed members. Returns the same array if nothing changes. */
export function amongMembers(marks: readonly number[], { members }: Membership): readonly number[] {
  const left = marks.filter((id) => id === 0 || members.some((member) => member.id === id));
  return left.length === marks.length ? marks : left;
}

function sorted(ids: readonly number[]): readonly number[] {
  return [...new Set(ids)].sort((a, b) => a - b);
}
