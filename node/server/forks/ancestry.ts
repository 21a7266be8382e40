/** Records which clusters a quorum recovery replaces, so that the survivor recognizes their members later. */
import type { Ancestry, Identity } from '../../data-directory/types.ts';
import type { Membership } from '../../store/types.ts';

/** Keeps the handshake small. */
const MAX_ANCESTORS = 16;

/**
 * @param membership the survivor's last membership before the recovery
 * @param peerAddress the address that the survivor advertises
 */
export function ancestryOf(
  { grant, incarnation }: Identity,
  { members }: Membership,
  peerAddress: string,
  wallMs: number,
): Ancestry {
  const earlier = recordedAncestry(grant);
  const self = members.find((member) => member.incarnation === incarnation);
  return {
    clusterIds:
      grant.kind === 'None' ? [] : [grant.record.clusterId, ...(earlier?.clusterIds ?? [])].slice(0, MAX_ANCESTORS),
    formerPeers: members
      .filter((member) => member !== self)
      .map((member) => ({ id: member.id, peerAddress: member.peerAddress, incarnation: member.incarnation })),
    ...(earlier?.etcdId !== undefined && { etcdId: earlier.etcdId }),
    isInPlace: self?.peerAddress === peerAddress,
    rank: recoveryRank(wallMs, incarnation),
  };
}

export function recoveryRank(wallMs: number, incarnation: string): string {
  return `${wallMs.toFixed().padStart(16, '0')} ${incarnation}`;
}

export function recordedAncestry(grant: Identity['grant']): Ancestry | undefined {
  return grant.kind === 'Survivor' || grant.kind === 'Founder' ? grant.record.ancestry : undefined;
}
