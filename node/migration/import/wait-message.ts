/** Explains what an importing member waits for, and whether it can still return to etcd. */
import { compareData, sharesLog } from './comparison.ts';
import type { Step } from './election.ts';
import { type Importing, reaches } from './messages.ts';
import type { PeerReport } from './peer-poller.ts';

export const OTHER_LINEAGE = 'belongs to another etcd cluster, or was not restored from the same snapshot';

const DATA_DIFFERS =
  "its data differs from this member's, so the import needs a majority with equal data. If there is none, start the " +
  'member with the right data with --force-new-cluster, which removes the others and discards their data';

type Wait = Extract<Step, { kind: 'Wait' }>;

export function waitMessage(wait: Wait, self: Importing, reports: readonly PeerReport[]): string {
  const missing = reports.flatMap(({ address, status }) => {
    if (status.kind === 'Unavailable') return `${address} (${status.reason})`;
    if (!sharesLog(status, self)) return `${address} (it ${OTHER_LINEAGE})`;
    if (status.kind === 'Imported') return [];
    if (!reaches(status, self)) return `${address} (it has not reached this member at the peer URL that etcd lists)`;
    return compareData(status, self) === 'Different' ? `${address} (${DATA_DIFFERS})` : [];
  });
  return [
    `waiting for ${awaited(wait, self)}`,
    ...(missing.length > 0 ? [`Missing: ${missing.join(', ')}`] : []),
    self.isFenced ? 'etcd is fenced on this member' : "etcd's files are unchanged, so this member can still run etcd",
  ].join('. ');
}

function awaited(wait: Wait, { voterSets }: Importing): string {
  switch (wait.reason) {
    case 'Majority':
      if (voterSets.flat().length === 0)
        return 'the other members. etcd never sent their URLs: list them in --initial-cluster';
      return (
        `a majority of etcd's voters (${voterSets.map((ids) => ids.join(', ')).join(') and (')}) to start as ` +
        'Quorate. Change the other members too, without waiting for this one to become ready'
      );
    case 'Candidate':
      return `member ${wait.etcdId} to import its data`;
    case 'Votes':
      return 'a majority to fence etcd';
    case 'VotedCandidate':
      return 'the member that imported its data to start the cluster. If that member is down, start it again';
  }
}
