/**
 * Detects members that previously ran under another name or namespace. They still use their old peer addresses, so they
 * would never elect a leader, and changing the addresses requires a quorum.
 */
import { homeOf } from '../../api/names.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { type Rule, skip, wait } from '../rule.ts';

/** Keeps pods from starting on volumes that were moved from another RaftCluster. */
export const moved: Rule = (view) => {
  const home = view.status.clusterID === undefined ? originalLocation(view) : null;
  return home === null ? skip : wait(movedClusterReason, [movedClusterAdvice(home)], { mayApply: false });
};

export const movedClusterReason = 'the members cannot reach each other under this name and namespace';

export function movedClusterAdvice(home: string): string {
  const [namespace, name, service] = home.split('/');
  const setting = service === undefined ? '' : ` with spec.services.peerServiceName ${service}`;
  return (
    `they belong to RaftCluster ${namespace}/${name}${setting} and use its peer addresses: bind their volumes to claims with the same ` +
    'names in that namespace and apply the RaftCluster there, or restore a backup into a new RaftCluster'
  );
}

/**
 * NAMESPACE/NAME of the members' original RaftCluster. Null if the members have not moved. Also null if only one member
 * has moved, because a single member needs no peers.
 */
export function originalLocation({ cluster, instances, status, configuration }: ClusterView): string | null {
  const own = homeOf(cluster);
  const homes = instances.flatMap(({ volume, reported, peerAddress }) => {
    if (status.clusterID === undefined) {
      return volume === null || volume.clusterId === null || volume.isReleased ? [] : [volume.home ?? own];
    }
    // Earlier releases did not annotate volumes with their RaftCluster, so use the peer address that the member
    // reports.
    const listed = reported?.members?.find(({ id }) => id === reported.member_id)?.peer_address;
    return listed === undefined || listed === peerAddress ? [] : [homeIn(listed) ?? own];
  });
  const others = homes.filter((home) => home !== own);
  return configuration === null && others.length > 1 ? others[0]! : null;
}

/** Parses an address in the format of `podHost`. */
function homeIn(address: string): string | null {
  const [, name, namespace] = /^[^.]+\.(.+)-peers\.([^.]+)\.svc(?:[.:]|$)/.exec(address) ?? [];
  return name === undefined ? null : `${namespace}/${name}`;
}
