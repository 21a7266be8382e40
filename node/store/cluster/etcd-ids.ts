/**
 * The IDs that the etcd API shows. Raft, the peer handshake and backups use Quorate's own IDs: member IDs that count up
 * from 1, and a cluster ID that no other cluster has. etcd's IDs have neither property, so they are only aliases.
 */
import { hash } from 'node:crypto';
import type { EtcdId, MemberRecord, Membership } from '../commands/types.ts';

type Members = { readonly members: readonly Pick<MemberRecord, 'id' | 'etcdId'>[] };

export function hasEtcdIds({ members }: Members): boolean {
  return members.some(({ etcdId }) => etcdId !== undefined);
}

/** A member's alias, or else its own ID. */
export function etcdMemberId(membership: Members | null, id: number): bigint {
  const alias = membership?.members.find((member) => member.id === id)?.etcdId;
  return BigInt(alias === undefined ? id : `0x${alias}`);
}

/** The inverse of `etcdMemberId`. Null if no member can have this ID. */
export function ownMemberId(membership: Members | null, etcdId: bigint): number | null {
  if (etcdId === 0n || membership === null || !hasEtcdIds(membership)) {
    return etcdId > Number.MAX_SAFE_INTEGER ? null : Number(etcdId);
  }
  return membership.members.find(({ id }) => etcdMemberId(membership, id) === etcdId)?.id ?? null;
}

/** The cluster's alias, or else its own ID. A standby reads its source through the etcd API, and knows it by this ID. */
export function etcdClusterId(cluster: { readonly clusterId: string; readonly membership: Membership | null }): string {
  return cluster.membership?.etcdCluster?.id.padStart(16, '0') ?? cluster.clusterId;
}

export function etcdTerm(membership: Membership | null, term: number): number {
  return term + (membership?.etcdCluster?.termOffset ?? 0);
}

/** The ID that etcd and `etcdutl snapshot restore` give an initial member. */
export function initialEtcdId(peerUrls: readonly string[], clusterToken: string): EtcdId {
  return hash('sha1', peerUrls.toSorted().join('') + clusterToken).slice(0, 16);
}

/** The alias of the member that entry `index` adds. It has no leading zero, which etcdctl would print as a space. */
export function addedEtcdId(membership: Membership, index: number): Pick<MemberRecord, 'etcdId'> {
  if (!hasEtcdIds(membership)) return {};
  const seed = [index, ...membership.members.map(({ incarnation }) => incarnation)].join();
  return { etcdId: hash('sha256', seed).replace(/^0+/, '').slice(0, 16) };
}
