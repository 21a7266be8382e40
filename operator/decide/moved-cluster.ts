/**
 * Recognises members that lived under another name or in another namespace. They know each other by the addresses that they had
 * there, so they would never elect a leader; only a quorum could tell them new ones.
 */
import type { ClusterView } from './cluster-view.ts';
import { type Rule, skip, wait } from './rule.ts';

/** Stops volumes of somewhere else before pods start on them. */
export const moved: Rule = (view) => {
  const home = view.status.clusterID === undefined ? originalLocation(view) : null;
  return home === null ? skip : wait(movedClusterReason, [movedClusterAdvice(home)], { mayApply: false });
};

export const movedClusterReason = 'the members cannot reach each other under this name and namespace';

export function movedClusterAdvice(home: string): string {
  return (
    `they belong to RaftCluster ${home} and use its peer addresses: bind their volumes to claims with the same ` +
    'names in that namespace and apply the RaftCluster there, or restore a backup into a new RaftCluster'
  );
}

/** NAMESPACE/NAME of the RaftCluster from which the members come; null when they are at home, or one is alone and needs no other. */
export function originalLocation({ cluster, instances, status, configuration }: ClusterView): string | null {
  const own = homeOf(cluster);
  const homes = instances.flatMap(({ volume, answer, peerAddress }) => {
    if (status.clusterID === undefined) {
      return volume === null || volume.clusterId === null || volume.isReleased ? [] : [volume.home ?? own];
    }
    // Volumes that an earlier release has marked do not say it, but members do as soon as they run.
    const listed = answer?.members?.find(({ id }) => id === answer.member_id)?.peer_address;
    return listed === undefined || listed === peerAddress ? [] : [homeIn(listed) ?? own];
  });
  const others = homes.filter((home) => home !== own);
  return configuration === null && others.length > 1 ? others[0]! : null;
}

export function homeOf({ metadata: { namespace, name } }: ClusterView['cluster']): string {
  return `${namespace}/${name}`;
}

/** Reads an address as `podHost` makes it. */
function homeIn(address: string): string | null {
  const [, name, namespace] = /^[^.]+\.(.+)-peers\.([^.]+)\.svc(?:[.:]|$)/.exec(address) ?? [];
  return name === undefined ? null : `${namespace}/${name}`;
}
