/** Decides why a member should move its clients to other members. */
import type { MoveCause } from '../http2/move-policies.ts';
import type { MemberId } from '../raft/types.ts';
import type { Member } from '../server/types.ts';

export function findMoveCause(
  drain: { readonly isOn: boolean },
  mode: { readonly etcdFlags: object | null },
  member: Pick<Member, 'outage' | 'corruptMembers'> & { readonly replica: { readonly id: MemberId } | null },
): MoveCause | null {
  if (drain.isOn) return 'Draining';
  // etcd keeps the clients of a member that is cut off or corrupt.
  if (mode.etcdFlags !== null) return null;
  const isCorrupt = member.replica !== null && member.corruptMembers().includes(member.replica.id);
  // The outage comes first, because there may be no quorum to move to.
  return member.outage() ?? (isCorrupt ? 'Corrupt' : null);
}
