/**
 * Interprets the bootstrap status of a peer that takes no part in the import. Release 0.2.0 had no import election: it
 * bootstrapped the directories of `etcdutl snapshot restore` like a new cluster, and let absent members join later.
 */

import type { Reply } from '../../bootstrap/peer-messages.ts';
import { clusterIdOf } from '../../bootstrap/peer-steps.ts';
import { DEFAULT_CLUSTER_TOKEN, type PeerBootstrap } from '../../config/membership.ts';
import { hasEtcdIds } from '../../store/etcd-ids.ts';
import type { ImportPlan } from '../etcd-directory/plan.ts';
import { registeredAddressesOf } from './initial-members.ts';
import type { Importing, ImportStatus } from './messages.ts';

/**
 * Presents a cluster that 0.2.0 restored as a finished import, if it has kept a place for this member.
 *
 * The snapshots cannot be compared, because 0.2.0 identified one by the hash of its own conversion. Joining is still
 * safe: a restored directory has no writes of its own, and the member receives all its data from the leader.
 *
 * @returns null if the reply has no bearing on the import
 */
export function earlierReleaseStatus(
  reply: Reply,
  self: Pick<Importing, 'lineage' | 'etcdId' | 'incarnation' | 'vote'>,
  plan: Pick<ImportPlan, 'isRestored' | 'members' | 'position'>,
  settings: PeerBootstrap | null,
): ImportStatus | null {
  if (reply.kind === 'Empty' && reply.format === undefined) {
    return { kind: 'Unavailable', reason: 'it runs a release before 0.3.0: upgrade it' };
  }
  if (reply.kind !== 'InCluster' || !plan.isRestored || self.vote !== null || settings === null) return null;
  const { clusterId, founders } = reply;
  if (founders === null || hasEtcdIds({ members: founders })) return null;
  const members = founders.flatMap((listed) =>
    plan.members
      .filter((member) => member.name === listed.name && registeredAddressesOf(member)[0] === listed.peerAddress)
      .map(({ id }) => ({ ...listed, etcdId: id })),
  );
  const hasSameMembers = members.length === founders.length && members.length === plan.members.length;
  const hasPlace = members.some(
    ({ etcdId, incarnation }) => etcdId === self.etcdId && ['', self.incarnation].includes(incarnation),
  );
  // etcd ignores the --initial-cluster* flags of a restored member, so they are often left out.
  const likelySettings = [
    settings,
    ...[settings.token, DEFAULT_CLUSTER_TOKEN].map((token) => ({ ...settings, members: plan.members, token })),
  ];
  const hasStartedEmpty =
    reply.tokenHash !== undefined || likelySettings.some((one) => clusterId === clusterIdOf(one, founders));
  if (!hasSameMembers || !hasPlace || hasStartedEmpty) {
    return { kind: 'Unavailable', reason: 'it runs a Quorate cluster that was not restored together with this member' };
  }
  return { kind: 'Imported', lineage: self.lineage, lastIndex: plan.position.index, clusterId, members };
}
