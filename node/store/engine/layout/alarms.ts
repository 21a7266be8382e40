/**
 * The replicated alarms, each a sorted list of member IDs. Because alarms go through the log, all members start
 * rejecting writes at the same entry.
 * - `corrupt`: the members whose keys differ from a quorum's. ID 0 means that members differ and no quorum agrees.
 * - `over-quota`: the members that reached their backend quota (etcd's NOSPACE).
 */
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import type { Membership } from '../../commands/types.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { metaKey } from './row-keys.ts';

type Alarm = 'corrupt' | 'over-quota';

const NO_MEMBERS: readonly number[] = [];

export async function readAlarms(reader: EngineReader): Promise<Record<'corrupt' | 'overQuota', readonly number[]>> {
  const [corrupt = null, overQuota = null] = await reader.getMany([metaKey('corrupt'), metaKey('over-quota')]);
  return { corrupt: membersIn(corrupt), overQuota: membersIn(overQuota) };
}

function membersIn(row: Buffer | null): readonly number[] {
  if (row === null) return NO_MEMBERS;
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

/**
 * Raises or clears an alarm for `members`, ignoring nonzero IDs that are not in the cluster. Returns the members that
 * now have the alarm (`marks`), and those for which it changed.
 */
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

/** Drops removed members from an alarm's list. Returns the same array if nothing changes. */
export function amongMembers(marks: readonly number[], { members }: Membership): readonly number[] {
  const left = marks.filter((id) => id === 0 || members.some((member) => member.id === id));
  return left.length === marks.length ? marks : left;
}

function sorted(ids: readonly number[]): readonly number[] {
  return [...new Set(ids)].sort((a, b) => a - b);
}
