/** The members of an etcd cluster, from its database and from the membership changes in its WAL. */
import { MalformedMessage } from '../proto/reader.ts';
import { ImportRefused, LET_ETCD_REPLAY } from './import-refused.ts';
import { ProtoFields } from './proto-fields.ts';
import { EntryType, type WalEntry } from './wal.ts';

export type EtcdMember = { readonly id: string; readonly name: string; readonly peerUrls: readonly string[] };

export type EtcdMembership = { readonly members: readonly EtcdMember[]; readonly removedIds: readonly string[] };

const ChangeType = { Add: 0, Remove: 1, Update: 2, AddLearner: 3 } as const;

/** @throws MalformedMessage */
export function decodeMember(id: string, json: Buffer): EtcdMember {
  try {
    const { name, peerURLs } = JSON.parse(json.toString()) as { name?: string; peerURLs?: string[] | null };
    return { id, name: name ?? '', peerUrls: peerURLs ?? [] };
  } catch {
    throw new MalformedMessage(`the record of member ${id} is not a JSON object`);
  }
}

/** Applies a membership change. An invalid change has no effect, as in etcd. Learners count as members. */
export function applyConfChange(membership: EtcdMembership, { index, type, data }: WalEntry): EtcdMembership {
  if (type !== EntryType.ConfChange) {
    throw new ImportRefused(`entry ${index} of the write-ahead log has the unknown type ${type}. ${LET_ETCD_REPLAY}`);
  }
  const change = new ProtoFields(data);
  const id = change.id(3);
  const { members, removedIds } = membership;
  const present = members.find((member) => member.id === id);
  const others = members.filter((member) => member !== present);
  if (change.number(2) === ChangeType.Remove) {
    return present === undefined ? membership : { members: others, removedIds: [...removedIds, id] };
  }
  const member = decodeMember(id, change.bytes(4));
  // etcd encodes the promotion of a learner as an addition without URLs, so a promotion has no effect here.
  const hasFreeUrls =
    member.peerUrls.length > 0 && !others.some(({ peerUrls }) => peerUrls.some((url) => member.peerUrls.includes(url)));
  const isUpdate = change.number(2) === ChangeType.Update;
  if (!hasFreeUrls || removedIds.includes(id) || isUpdate !== (present !== undefined)) return membership;
  return { members: [...others, { ...member, name: present?.name ?? member.name }], removedIds };
}
