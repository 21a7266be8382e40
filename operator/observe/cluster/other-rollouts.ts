/**
 * Finds the cluster that others wait for before they upgrade. After an operator upgrade, clusters without `spec.image`
 * roll out the new image one at a time, so that a broken image reaches only one of them. A cluster keeps the others
 * waiting only while its rollout advances, or while it has failures that the new image may have caused.
 */
import { isLeaving } from '../../api/deletion.ts';
import { isImagePullFailure } from '../../api/image-pull.ts';
import type { Condition, ConditionType, RaftClusterStatus } from '../../api/types.ts';
import type { ObjectName, Stored } from '../../kube/types.ts';
import type { RaftClusterObject } from '../cluster-kind.ts';

type Cluster = Stored<RaftClusterObject>;

/** A rollout is stuck if its plan has not changed for this long plus `minReadySeconds`. */
const STUCK_AFTER_MS = 300_000;

/**
 * The reasons for an unready member that a broken image can cause. Other reasons indicate a problem with the node, the
 * namespace or the spec.
 */
const startupFailures: ReadonlySet<string> = new Set([
  'CrashLoopBackOff',
  'CreateContainerError',
  'RunContainerError',
  'Unreachable',
  'NotReady',
  'NewerFormat',
  'Damaged',
  'DataDiffers',
]);

/** Returns NAMESPACE/NAME of a cluster that `self` must wait for; null if there is none. */
export function rollingElsewhere(
  self: ObjectName,
  clusters: readonly Cluster[],
  operatorImage: string,
  nowMs: number,
): string | null {
  const upgraded = clusters.filter(({ status }) => status?.image === operatorImage && status.hasFormed === true);
  const isPullable = upgraded.some(({ status }) => status?.lastGoodImage === operatorImage);
  const rolling = upgraded.find(
    (other) =>
      !(other.metadata.name === self.name && other.metadata.namespace === self.namespace) &&
      followsOperator(other) &&
      holdsOthers(other, isPullable, nowMs),
  );
  return rolling === undefined ? null : `${rolling.metadata.namespace}/${rolling.metadata.name}`;
}

/**
 * Whether other clusters must wait for this cluster.
 * @param isPullable whether any cluster has run the image. If so, a failed pull points to the namespace or the node,
 * not to the image.
 */
function holdsOthers(cluster: Cluster, isPullable: boolean, nowMs: number): boolean {
  const { image, lastGoodImage, members = [], failedTemplate, rollout, plan }: RaftClusterStatus = cluster.status ?? {};
  const isUpToDate = conditionOf(cluster, 'MembersUpToDate')?.status === 'True';
  if (isUpToDate && conditionOf(cluster, 'Ready')?.status === 'True') return false;
  const reasons = [...members, failedTemplate].flatMap((one) => one?.reason ?? []);
  if (lastGoodImage === image) {
    // All members have already been ready with this image. Blame the image only for a crash loop that is explained
    // neither by a later spec change nor by the memory limit.
    return isUpToDate && reasons.includes('CrashLoopBackOff') && conditionOf(cluster, 'MemorySufficient') === undefined;
  }
  if (reasons.some((reason) => startupFailures.has(reason) || (!isPullable && isImagePullFailure(reason)))) return true;
  // Retries change the plan, but do not advance the rollout.
  if (rollout?.retryAt !== undefined) return false;
  const { minReadySeconds = 0 } = specOf(cluster).updateStrategy ?? {};
  return plan === undefined || nowMs - Date.parse(plan.since) < STUCK_AFTER_MS + minReadySeconds * 1000;
}

type SpecPart = {
  readonly image?: string;
  readonly paused?: boolean;
  readonly replicas?: number;
  readonly deletionProtection?: boolean;
  readonly updateStrategy?: { readonly type?: string; readonly minReadySeconds?: number };
};

/**
 * Whether the operator rolls out its own image to this cluster automatically. Other clusters wait only for such a
 * cluster, because one that needs user action could block them indefinitely.
 */
function followsOperator(cluster: Cluster): boolean {
  const spec = specOf(cluster);
  return (
    spec.image === undefined &&
    spec.paused !== true &&
    spec.replicas !== 0 &&
    spec.updateStrategy?.type !== 'Manual' &&
    !isLeaving({ metadata: cluster.metadata, spec }) &&
    conditionOf(cluster, 'MembersUpToDate')?.reason !== 'OtherVersion'
  );
}

function specOf({ spec }: Cluster): SpecPart {
  return spec ?? {};
}

function conditionOf({ status }: Cluster, type: ConditionType): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}
