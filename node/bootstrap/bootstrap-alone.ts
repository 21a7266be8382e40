/** Bootstraps a single-member cluster in process. Behind a published port, a member cannot reach its advertised URL. */
import { foundingRecord } from '../../client/cluster/bootstrap.ts';
import type { LocalMember } from '../server/member.ts';

/** @throws RequestError if the member has accepted another record in the meantime */
export async function bootstrapAlone(member: LocalMember): Promise<void> {
  const { name, peerAddress, incarnation } = await member.status();
  const self = { name, peerAddress, incarnation: incarnation! };
  // `formCluster` derives the same record, so a concurrent call of it causes no conflict.
  const record = await foundingRecord([{ ...self, peer_address: peerAddress }]);
  await member.bootstrap({ clusterId: record.cluster_id, founders: [{ id: 1, ...self }], snapshotPath: null });
}
