/** Whether a fault has changed the leader. A change can explain most of the difference between two runs. */
import type { Status } from './hosts.ts';

export type FinalLeader = 'same' | 'new' | 'no';

/**
 * @param firstLeaderId the leader before the fault
 * @param statuses those of the healthy members, with null for a member that did not respond
 */
export function compareLeader(firstLeaderId: string, statuses: readonly (Status | null)[]): FinalLeader {
  // A member that is cut off can know no leader, or that of an earlier term.
  const [newest] = statuses
    .filter((status) => status !== null)
    .filter(({ leader = '0' }) => leader !== '0')
    .sort((a, b) => Number(b.raftTerm) - Number(a.raftTerm));
  if (newest === undefined) return 'no';
  return newest.leader === firstLeaderId ? 'same' : 'new';
}
