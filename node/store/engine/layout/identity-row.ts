/**
 * Stores the membership fields of `IDENTITY_FORMAT`. They have their own row, so that an earlier release can still
 * decode the cluster's row. It then reports a newer format, instead of damage that would get the member replaced.
 */
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import type { MemberRecord, Membership } from '../../commands/types.ts';
import type { EngineOperation } from '../engine.ts';
import { metaKey } from './row-keys.ts';

export const IDENTITY_ROW: Buffer = metaKey('identity');

export function hasIdentity({ etcdCluster, members }: Membership): boolean {
  return etcdCluster !== undefined || members.some((member) => 'etcdId' in member || 'clientUrls' in member);
}

export function putIdentity(membership: Membership): EngineOperation {
  if (!hasIdentity(membership)) return { kind: 'Delete', key: IDENTITY_ROW };
  const writer = new ByteWriter(256);
  writer.text(membership.etcdCluster?.id ?? '');
  writer.varint(membership.etcdCluster?.termOffset ?? 0);
  for (const { etcdId = '', clientUrls } of membership.members) {
    writer.text(etcdId);
    // 0 means absent, which differs from an empty list.
    writer.varint(clientUrls === undefined ? 0 : clientUrls.length + 1);
    for (const url of clientUrls ?? []) writer.text(url);
  }
  return { kind: 'Put', key: IDENTITY_ROW, value: writer.finish() };
}

export function withIdentity(membership: Membership, row: Buffer | null): Membership {
  if (row === null) return membership;
  const reader = new ByteReader(row);
  const etcdCluster = { id: reader.text(), termOffset: reader.varint() };
  const members = membership.members.map((member) => ({ ...member, ...readMember(reader) }));
  reader.end();
  return { ...membership, members, ...(etcdCluster.id === '' ? {} : { etcdCluster }) };
}

function readMember(reader: ByteReader): Pick<MemberRecord, 'etcdId' | 'clientUrls'> {
  const etcdId = reader.text();
  const urlCount = reader.varint() - 1;
  const clientUrls: string[] = [];
  while (clientUrls.length < urlCount) clientUrls.push(reader.text());
  return { ...(etcdId === '' ? {} : { etcdId }), ...(urlCount < 0 ? {} : { clientUrls }) };
}
