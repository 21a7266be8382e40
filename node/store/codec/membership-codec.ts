/** Encodes the membership for the store's metadata and for stored idempotent results. */

import { hasDetails } from '../cluster/membership.ts';
import type { MemberDetails, MemberRecord, Membership } from '../commands/types.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';

const IS_JOINT = 1;
const HAS_DETAILS = 2;

export function writeMembership(writer: ByteWriter, membership: Membership): void {
  writer.varint(membership.configIndex);
  writer.varint(membership.lastMemberId);
  writer.varint(membership.members.length);
  for (const member of membership.members) {
    writer.varint(member.id);
    writer.text(member.name);
    writer.text(member.peerAddress);
    writer.text(member.incarnation);
  }
  writeIds(writer, membership.voters);
  const withDetails = membership.members.some(hasDetails);
  writer.u8((membership.leaving === null ? 0 : IS_JOINT) | (withDetails ? HAS_DETAILS : 0));
  if (membership.leaving !== null) writeIds(writer, membership.leaving);
  if (withDetails) for (const member of membership.members) writeDetails(writer, member);
}

export function readMembership(reader: ByteReader): Membership {
  const configIndex = reader.varint();
  const lastMemberId = reader.varint();
  const members: MemberRecord[] = [];
  for (let left = reader.varint(); left > 0; left -= 1) {
    members.push({
      id: reader.varint(),
      name: reader.text(),
      peerAddress: reader.text(),
      incarnation: reader.text(),
    });
  }
  const voters = readIds(reader);
  const flags = reader.u8();
  const leaving = flags & IS_JOINT ? readIds(reader) : null;
  const detailed = flags & HAS_DETAILS ? members.map((member) => ({ ...member, ...readDetails(reader) })) : members;
  return { configIndex, lastMemberId, members: detailed, voters, leaving };
}

export function writeDetails(writer: ByteWriter, { peerUrls = [], addedAsVoter }: MemberDetails): void {
  writer.varint(peerUrls.length);
  for (const url of peerUrls) writer.text(url);
  writer.u8(addedAsVoter ? 1 : 0);
}

export function readDetails(reader: ByteReader): MemberDetails {
  const peerUrls: string[] = [];
  for (let left = reader.varint(); left > 0; left -= 1) peerUrls.push(reader.text());
  return { ...(peerUrls.length === 0 ? {} : { peerUrls }), ...(reader.u8() === 0 ? {} : { addedAsVoter: true }) };
}

function writeIds(writer: ByteWriter, ids: readonly number[]): void {
  writer.varint(ids.length);
  for (const id of ids) writer.varint(id);
}

function readIds(reader: ByteReader): number[] {
  const ids: number[] = [];
  for (let left = reader.varint(); left > 0; left -= 1) ids.push(reader.varint());
  return ids;
}
