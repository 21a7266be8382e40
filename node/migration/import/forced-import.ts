/**
 * `--force-new-cluster` during an import is a quorum recovery of etcd's cluster. Where the two sides meet before the
 * fence, one refuses. Where they meet later, the ancestry lets the fork guard (server/forks/) stop one.
 */
import type { Ancestry } from '../../data-directory/types.ts';
import { recoveryRank } from '../../server/forks/ancestry.ts';
import { ImportRefused } from '../etcd-directory/import-refused.ts';
import { comparePositions } from '../etcd-directory/position.ts';
import { isRelated } from './comparison.ts';
import { isAtRegisteredAddress, registeredAddressesOf } from './initial-members.ts';
import type { EtcdData } from './inspect.ts';
import type { Importing } from './messages.ts';
import type { ImportOptions } from './options.ts';
import type { PeerReport } from './peer-poller.ts';

/** @throws ImportRefused if this member's import would create a second cluster */
export function assertNoSplit(self: Importing, reports: readonly PeerReport[], doesMajorityRunEtcd: boolean): void {
  const wouldSplit = (why: string): ImportRefused =>
    new ImportRefused(
      `--force-new-cluster would split the cluster, because ${why}. Remove that setting. To keep only this member's ` +
        'data and discard all other writes, stop the other members first',
    );
  if (self.isForced && doesMajorityRunEtcd) throw wouldSplit('a majority of its members still runs etcd');
  for (const { address, status } of reports) {
    if (status.kind === 'Unavailable' || !isRelated(status, self)) continue;
    if (status.kind === 'Imported') {
      if (self.isForced) throw wouldSplit(`the member at ${address} has already imported it`);
    } else if (status.isForced && status.etcdId !== self.etcdId && (!self.isForced || precedes(status, self))) {
      throw new ImportRefused(
        `the member at ${address} was started with --force-new-cluster, which removes this member from the cluster. ` +
          'Move the data directory and WAL of this member elsewhere, and add it again with "etcdctl member add"',
      );
    }
  }
}

function precedes(a: Importing, b: Importing): boolean {
  return (comparePositions(a.position, b.position) || (a.etcdId < b.etcdId ? 1 : -1)) > 0;
}

export function etcdAncestry({ wal, plan }: EtcdData, incarnation: string, options: ImportOptions): Ancestry {
  return {
    clusterIds: [wal.clusterId.padStart(16, '0')],
    etcdId: wal.memberId,
    // Another survivor is the first member of its own cluster.
    formerPeers: plan.peers
      .flatMap(registeredAddressesOf)
      .map((peerAddress) => ({ id: 1, peerAddress, incarnation: '' })),
    isInPlace: isAtRegisteredAddress(plan, options),
    rank: recoveryRank(options.network.clock.wallMs(), incarnation),
  };
}
