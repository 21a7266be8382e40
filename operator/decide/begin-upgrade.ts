/**
 * Decides which image the members shall run. An image that the user names counts at once. Without one, the operator's
 * own is taken in a maintenance window, when no other cluster is busy with that, and only by a cluster whose members are
 * well: a bad image must not reach a second one. A rollout that is taken back waits for none of that.
 *
 * A window that closes stops no rollout: all other clusters wait for its end, and two versions would run side by side.
 */
import type { ClusterView, Instance } from './cluster-view.ts';
import { maintenanceWindow } from './maintenance-window.ts';
import { consequence, externalBlocker, type Outcome, type Rule, record, skip } from './rule.ts';
import { refusedVersion, wantedImage } from './upgrade-path.ts';

export const beginUpgrade: Rule = (view) => {
  const { status, observed } = view;
  const wanted = wantedImage(view);
  if (status.image === wanted) return skip;
  const objection = refusedVersion(view);
  if (objection !== null) return externalBlocker(objection);
  const reason = whyAtOnce(view);
  if (reason !== null) return choose(view, wanted, reason);
  const closed = closedWindow(view);
  // No time to look again: the window may open in days, and members are looked at meanwhile.
  if (closed !== null) return externalBlocker(closed.why);
  if (observed.rollingElsewhere !== null) {
    const advice = adviceMeanwhile(view);
    return externalBlocker(
      `waiting for ${observed.rollingElsewhere} to be healthy with the operator's image${advice}`,
      30_000,
    );
  }
  const unwell = firstToWaitFor(view);
  if (unwell !== undefined)
    return consequence(`the upgrade to the operator's image starts when ${unwell.name} is healthy`);
  return choose(view, wanted, "it is the operator's image, and no other cluster is upgrading");
};

export type ClosedWindow = { readonly reason: 'WaitsForWindow' | 'NoWindowOpens'; readonly why: string };

/** The maintenance window for which the operator's image waits; null when it waits for none. */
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
 * Why the wanted image needs no window and no turn; null when it does. To wait would keep members down, or let the rollout
 * of an image that was withdrawn go on, for as long as any other cluster is not well.
 */
function whyAtOnce(view: ClusterView): string | null {
  const { spec, status } = view;
  if (spec.image !== undefined) return 'spec.image has changed';
  if (status.hasFormed !== true && needsAnotherImage(view))
    return "it is the operator's image, and the previous image does not start";
  return status.lastGoodImage === wantedImage(view) ? 'it is the last image with which all members were healthy' : null;
}

/** What a user can do for members that are down while the cluster waits for its turn; empty when there is nothing. */
function adviceMeanwhile(view: ClusterView): string {
  const { image, lastGoodImage } = view.status;
  if (lastGoodImage === undefined || lastGoodImage === image || !needsAnotherImage(view)) return '';
  return `; to roll back now, set spec.image to ${lastGoodImage}, the last image with which all members were healthy`;
}

/**
 * Whether members are down for the latched image: then a new one heals, and waits for no window. Where all run the same
 * image and some are well with it, the trouble of the others is another one.
 */
function needsAnotherImage(view: ClusterView): boolean {
  const wanted = view.instances.filter(({ isWanted }) => isWanted);
  const isProven = wanted.some(isReadyAndHealthy) && !wanted.some((instance) => runsOtherImage(view, instance));
  return !isProven && wanted.some((instance) => !isReadyAndHealthy(instance) && isBrokenByCurrentImage(view, instance));
}

/**
 * The first member that is not well, if the cluster has to wait for it. Before it has formed, and while it sleeps,
 * nobody can be well.
 */
function firstToWaitFor(view: ClusterView): Instance | undefined {
  const { spec, status, instances } = view;
  const isAsleep = spec.replicas === 0 && status.hibernation !== undefined;
  if (status.hasFormed !== true || isAsleep) return undefined;
  // Without a quorum no member is healthy. If the current image has cost the quorum, only another one restores it.
  if (view.configuration === null && needsAnotherImage(view)) return undefined;
  return instances.find(
    (instance) => instance.isWanted && !isReadyAndHealthy(instance) && !isBrokenByCurrentImage(view, instance),
  );
}

function isReadyAndHealthy({ isHealthy, pod }: Instance): boolean {
  return isHealthy && pod?.isReady === true;
}

/**
 * Whether a pod with the latched image does not start, or takes no part while others still run another image. The
 * latched image may then be what is broken, and the operator's the way out of it.
 */
function isBrokenByCurrentImage(view: ClusterView, instance: Instance): boolean {
  const { pod } = instance;
  if (pod === null || runsOtherImage(view, instance)) return false;
  return pod.waitingReason !== null || view.instances.some((other) => runsOtherImage(view, other));
}

/**
 * Whether the pod was created with another image than `status.image`. Pods of earlier operator versions do not record the
 * requested image, and a webhook may have rewritten theirs. Their template hash still identifies it.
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
