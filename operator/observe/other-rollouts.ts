/**
 * Finds another cluster that is taking a new image of the operator. After the operator's upgrade, clusters without an
 * image of their own take it in turn: an image that does not work must not reach a second cluster.
 */
import { isLeaving } from '../api/deletion.ts';
import type { Condition, ConditionType } from '../api/types.ts';
import type { ObjectName, Stored } from '../kube/types.ts';
import type { RaftClusterObject } from './cluster-kind.ts';

/**
 * The name of another cluster that is taking the operator's image now, or is not well after that; null when there is
 * none.
 */
export function rollingElsewhere(
  self: ObjectName,
  clusters: readonly Stored<RaftClusterObject>[],
  operatorImage: string,
): string | null {
  const rolling = clusters.find(
    (other) =>
      !(other.metadata.name === self.name && other.metadata.namespace === self.namespace) &&
      followsOperator(other) &&
      other.status?.image === operatorImage &&
      other.status.hasFormed === true &&
      (conditionOf(other, 'MembersUpToDate')?.status !== 'True' || conditionOf(other, 'Ready')?.status !== 'True'),
  );
  return rolling === undefined ? null : `${rolling.metadata.namespace}/${rolling.metadata.name}`;
}

type SpecPart = {
  readonly image?: string;
  readonly paused?: boolean;
  readonly replicas?: number;
  readonly deletionProtection?: boolean;
};

/**
 * Whether others wait for this cluster. One that its user has stopped, paused or deleted would hold them up, and so
 * would one that waits for its user, who must have another version than the operator's.
 */
function followsOperator(cluster: Stored<RaftClusterObject>): boolean {
  const { metadata } = cluster;
  const spec = (cluster.spec ?? {}) as SpecPart;
  const { image, paused, replicas } = spec;
  return (
    image === undefined &&
    paused !== true &&
    replicas !== 0 &&
    !isLeaving({ metadata, spec }) &&
    conditionOf(cluster, 'MembersUpToDate')?.reason !== 'OtherVersion'
  );
}

function conditionOf({ status }: Stored<RaftClusterObject>, type: ConditionType): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}
