/** The members of an etcd cluster, from its database and from the membership changes in its WAL. */
import { MalformedMessage } from '../../etcd/proto/reader.ts';
import { ImportRefused, LET_ETCD_REPLAY } from './import-refused.ts';
import { ProtoFields } from './proto-fields.ts';
import { EntryType, type Wal, type WalEntry } from './wal.ts';

export type EtcdMember = {
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
};

export type EtcdMembership = { readonly members: readonly EtcdMember[]; readonly removedIds: readonly string[] };

type MemberJson = { name?: string; peerURLs?: string[] | null; clientURLs?: string[] | null; isLearner?: boolean };

const ChangeType = { Add: 0, Remove: 1, Update: 2, AddLearner: 3 } as const;

/** @throws MalformedMessage */
export function decodeMember(id: string, json: Buffer): EtcdMember {
  try {
    const { name = '', peerURLs, clientURLs, isLearner = false } = JSON.parse(json.toString()) as MemberJson;
    return { id, name, peerUrls: peerURLs ?? [], clientUrls: clientURLs ?? [], isLearner };
  } catch {
    throw new MalformedMessage(`the record of member ${id} is not a JSON object`);
  }
}

/**
 * The membership at the database's consistent index, according to Raft. The database of etcd 3.5 can list removed
 * members and outdated learner flags (etcd#13196, etcd#19557), so it supplies only names and URLs. Its `confState` is
 * no substitute, because a restored database can have that of the original cluster.
 */
export function appliedMembership(
  stored: EtcdMembership,
  consistentIndex: number,
  { snapshot, confChanges }: Pick<Wal, 'snapshot' | 'confChanges'>,
): EtcdMembership {
  if (snapshot === null || (snapshot.index > 0 && snapshot.voters.length === 0)) return stored;
  const storedMember = (id: string): EtcdMember | undefined => stored.members.find((member) => member.id === id);
  const described = (id: string, isLearner: boolean): EtcdMember => ({
    ...(storedMember(id) ?? { id, name: '', peerUrls: [], clientUrls: [] }),
    isLearner,
  });
  const { voters, learners } = snapshot;
  let membership: EtcdMembership = {
    ...stored,
    members: [...voters, ...learners].map((id) => described(id, learners.includes(id))),
  };
  for (const entry of appliedChanges(stored, consistentIndex, { snapshot, confChanges })) {
    const change = new ProtoFields(entry.data);
    const [type, id] = [change.number(2), change.id(3)];
    const isNew = !membership.members.some((member) => member.id === id) && !membership.removedIds.includes(id);
    const isStored = storedMember(id) !== undefined;
    // The database shows that etcd accepted the addition. Validating it against later URLs could reject it.
    if (isStored && isNew && (type === ChangeType.Add || type === ChangeType.AddLearner)) {
      membership = { ...membership, members: [...membership.members, described(id, type === ChangeType.AddLearner)] };
    } else if (!isStored || type !== ChangeType.Update) membership = applyConfChange(membership, entry);
  }
  return membership;
}

/**
 * The changes from the snapshot to the consistent index. etcd enforces `--max-learners` only when it applies an entry,
 * so the WAL also has rejected learners. This omits them: the database does not know them, and they were never promoted.
 */
export function appliedChanges(
  stored: EtcdMembership,
  consistentIndex: number,
  { snapshot, confChanges }: Pick<Wal, 'snapshot' | 'confChanges'>,
): WalEntry[] {
  const changes = confChanges.map((entry) => {
    const change = new ProtoFields(entry.data);
    return { entry, type: change.number(2), id: change.id(3) };
  });
  const voters = changes.filter(({ type }) => type === ChangeType.Add);
  const knownIds = new Set([...stored.members, ...voters].map(({ id }) => id).concat(stored.removedIds));
  return changes
    .filter(({ type, id }) => type !== ChangeType.AddLearner || knownIds.has(id))
    .map(({ entry }) => entry)
    .filter(({ index }) => index > (snapshot?.index ?? 0) && index <= consistentIndex);
}

/** The name in the entry that added a member. Only a bootstrap and a restore write one. */
export function initialNameOf(id: string, confChanges: readonly WalEntry[]): string {
  const addition = confChanges
    .filter(({ type }) => type === EntryType.ConfChange)
    .map(({ data }) => new ProtoFields(data))
    .find((change) => change.number(2) === ChangeType.Add && change.id(3) === id);
  return addition === undefined ? '' : decodeMember(id, addition.bytes(4)).name;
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
  // etcd encodes the promotion of a learner as an addition without URLs.
  if (present !== undefined && change.number(2) === ChangeType.Add && member.peerUrls.length === 0) {
    return { members: [...others, { ...present, isLearner: false }], removedIds };
  }
  const hasFreeUrls =
    member.peerUrls.length > 0 && !others.some(({ peerUrls }) => peerUrls.some((url) => member.peerUrls.includes(url)));
  const isUpdate = change.number(2) === ChangeType.Update;
  if (!hasFreeUrls || removedIds.includes(id) || isUpdate !== (present !== undefined)) return membership;
  const added = { ...member, isLearner: change.number(2) === ChangeType.AddLearner };
  return {
    members: [...others, present === undefined ? added : { ...present, peerUrls: member.peerUrls }],
    removedIds,
  };
}
