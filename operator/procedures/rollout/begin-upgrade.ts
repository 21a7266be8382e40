/**
 * Selects the members' image. An image in the spec applies immediately. Otherwise a cluster adopts the operator's image
 * when all of these conditions hold:
 * - A maintenance window is open.
 * - The members are healthy.
 * - No other cluster is upgrading, so that a bad image never reaches a second cluster.
 *
 * A rollback skips these checks. A rollout continues after the window closes, because a stopped rollout would block all
 * other clusters and leave mixed versions running.
 */

import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { isServing } from '../../view/proven-template.ts';
import { hibernatesWithOldRelease, refusedVersion, wantedImage } from '../../view/upgrade-path.ts';
import { consequence, externalBlocker, type Outcome, type Rule, record, skip } from '../rule.ts';
import { maintenanceWindow } from './maintenance-window.ts';

export const beginUpgrade: Rule = (view) => {
  const { status, observed } = view;
  const wanted = wantedImage(view);
  if (status.image === wanted) return skip;
  const blocker = refusedVersion(view);
  if (blocker !== null) return externalBlocker(blocker);
  const reason = whyAtOnce(view);
  if (reason !== null) return choose(view, wanted, reason);
  const closed = closedWindow(view);
  // No requeue delay is needed: the window may be days away, and the cluster is polled in the meantime.
  if (closed !== null) return externalBlocker(closed.why);
  if (observed.rollingElsewhere !== null) {
    const advice = interimAdvice(view);
    return externalBlocker(
      `waiting for ${observed.rollingElsewhere} to be healthy with the operator's image${advice}`,
      30_000,
    );
  }
  const unhealthy = firstToWaitFor(view);
  if (unhealthy !== undefined)
    return consequence(`the upgrade to the operator's image starts when ${unhealthy.name} is healthy`);
  return choose(view, wanted, "it is the operator's image, and no other cluster is upgrading");
};

type ClosedWindow = { readonly reason: 'WaitsForWindow' | 'NoWindowOpens'; readonly why: string };

/** The closed maintenance window that delays the upgrade to the operator's image; null if there is none. */
export function closedWindow(view: ClusterView): ClosedWindow | null {
  const { spec, status, observed } = view;
  const isUpgrade = status.hasFormed === true && status.image !== wantedImage(view);
  if (!isUpgrade || whyAtOnce(view) !== null || needsAnotherImage(view)) return null;
  const window = maintenanceWindow(spec, observed.nowMs);
  const subject = `the upgrade to the operator's image ${observed.operatorImage} is waiting for a maintenance window`;
  switch (window.kind) {
    case 'Open':
      return null;
    case 'OpensLater':
      return { reason: 'WaitsForWindow', why: `${subject}, which opens at ${new Date(window.atMs).toISOString()}` };
    case 'NeverOpens':
      return { reason: 'NoWindowOpens', why: `${subject}, but no window ever opens: ${window.problem}` };
  }
}

/**
 * The reason to apply the desired image without waiting for a window or for other clusters; null if there is none. In
 * these cases, waiting for another, unhealthy cluster could keep this cluster's members down or delay a rollback.
 */
function whyAtOnce(view: ClusterView): string | null {
  const { spec, status } = view;
  if (spec.image !== undefined) return 'spec.image has changed';
  if (hibernatesWithOldRelease(view))
    return "it is the operator's image, and the operator does not support the previous one";
  if (status.hasFormed !== true && needsAnotherImage(view))
    return "it is the operator's image, and the previous image does not start";
  if (view.instances.some((instance) => instance.reported?.reason === 'NewerFormat' && !runsOtherImage(view, instance)))
    return "it is the operator's image, and the previous image is too old for the data";
  return status.lastGoodImage === wantedImage(view) ? 'it is the last image with which all members were healthy' : null;
}

/** Advice for the user if members are down while the upgrade waits for another cluster; empty if there is none. */
function interimAdvice(view: ClusterView): string {
  const { image, lastGoodImage } = view.status;
  if (lastGoodImage === undefined || lastGoodImage === image || !needsAnotherImage(view)) return '';
  return `; to roll back now, set spec.image to ${lastGoodImage}, the last image with which all members were healthy`;
}

/**
 * Whether members are down because of `status.image`. If so, a new image is a repair and does not wait for a window. If
 * all members run the same image and at least one is healthy, the image works and is not the cause.
 */
function needsAnotherImage(view: ClusterView): boolean {
  const wanted = view.instances.filter(({ isWanted }) => isWanted);
  const isVerified = wanted.some(isServing) && !wanted.some((instance) => runsOtherImage(view, instance));
  return !isVerified && wanted.some((instance) => !isServing(instance) && isBrokenByCurrentImage(view, instance));
}

/**
 * The first unhealthy member that the upgrade must wait for. The upgrade does not wait before bootstrap or during
 * hibernation, when no member can be healthy.
 */
function firstToWaitFor(view: ClusterView): Instance | undefined {
  const { spec, status, instances } = view;
  const isHibernated = spec.replicas === 0 && status.hibernation !== undefined;
  if (status.hasFormed !== true || isHibernated) return undefined;
  // Without a quorum no member is healthy. If the current image broke the quorum, only another image restores it.
  if (view.configuration === null && needsAnotherImage(view)) return undefined;
  return instances.find(
    (instance) => instance.isWanted && !isServing(instance) && !isBrokenByCurrentImage(view, instance),
  );
}

/**
 * Whether `status.image` may be the reason why this member is down. That is the case if the member's pod has that image
 * and one of these conditions holds:
 * - The pod fails to start.
 * - Other pods still run another image.
 */
function isBrokenByCurrentImage(view: ClusterView, instance: Instance): boolean {
  const { pod } = instance;
  if (pod === null || runsOtherImage(view, instance)) return false;
  return pod.waitingReason !== null || view.instances.some((other) => runsOtherImage(view, other));
}

/**
 * Whether the pod was created with an image other than `status.image`. Pods of earlier operator versions do not record
 * the requested image, and a webhook may have rewritten the container's image. A different image therefore counts only
 * if the template hash differs too.
 */
function runsOtherImage({ status, observed }: ClusterView, { pod, set }: Instance): boolean {
  if (pod === null || pod.image === null || pod.image === status.image) return false;
  return pod.templateHash !== observed.templateHashes[set];
}

function choose({ cluster }: ClusterView, image: string, reason: string): Outcome {
  return record(
    { image },
    'Normal',
    'ImageChosen',
    `Selected image ${image} for the members: ${reason}`,
    cluster.metadata.name,
  );
}
