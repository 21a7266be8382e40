/** Validates image changes against the required version (`spec.version`). */
import { isReleaseTooOld, OLDEST_PEER_RELEASE } from '../../node/formats/peer-releases.ts';
import type { ClusterView, Instance } from './cluster-view.ts';

/**
 * The image that the members should eventually run. The operator's image is not used if the cluster requires another
 * version: the rollout would stop halfway and block all other clusters. Nor is it used if it cannot read the data.
 */
export function wantedImage(view: ClusterView): string {
  const { spec, status, observed } = view;
  if (spec.image !== undefined) return spec.image;
  const isOperatorsRight = spec.version === undefined || spec.version === observed.operatorVersion;
  return isOperatorsRight && !isOperatorTooOld(view)
    ? observed.operatorImage
    : (status.image ?? observed.operatorImage);
}

/** Whether the operator's image lacks the cluster's data format, as after a rollback of the operator. */
export function isOperatorTooOld(view: ClusterView): boolean {
  return (dataFormatOf(view) ?? 0) > view.observed.operatorFormat;
}

/** The cluster's data format according to its members, or the last known one if none reports it. */
export function dataFormatOf({ instances, status }: ClusterView): number | undefined {
  const reported = instances.flatMap(({ reported: response }) => response?.cluster_format ?? []);
  return reported.length === 0 ? status.dataFormat : Math.max(...reported);
}

/** Whether the members last ran a release that is too old for a rolling upgrade, so they must wake with the new image. */
export function hibernatesWithOldRelease({ status }: ClusterView): boolean {
  return status.hibernation !== undefined && isReleaseTooOld(status.currentVersion ?? '');
}

/** Why `spec.version` blocks the desired image; null if it does not or the image is already selected. */
export function refusedVersion(view: ClusterView): string | null {
  const { spec, status, instances } = view;
  if (spec.version === undefined || status.image === wantedImage(view) || hibernatesWithOldRelease(view)) return null;
  const running = instances.flatMap(({ reported: response }) => (response === null ? [] : [response.version]));
  for (const version of new Set([
    ...running,
    ...(status.currentVersion === undefined ? [] : [status.currentVersion]),
  ])) {
    const blocker = upgradeBlocker(version, spec.version);
    if (blocker !== null) return `spec.version is rejected: ${blocker}`;
  }
  return null;
}

/** Describes the mismatch if this member runs the desired image, but a version that is not allowed; otherwise null. */
export function otherVersion(view: ClusterView, { name, reported: response, isOutdated }: Instance): string | null {
  const { spec, status } = view;
  if (response === null || isOutdated) return null;
  if (isReleaseTooOld(response.version))
    return `the image of ${name} is version ${response.version}, but this operator requires ${OLDEST_PEER_RELEASE} or later`;
  if (spec.version === undefined || status.image !== wantedImage(view) || response.version === spec.version)
    return null;
  return `the image of ${name} is version ${response.version}, but spec.version is ${spec.version}`;
}

/**
 * Why members cannot move between these versions; null if they can. Unparsable versions are allowed, because users of
 * custom images are responsible for them.
 */
export function upgradeBlocker(from: string, to: string): string | null {
  const [a, b] = [parse(from), parse(to)];
  if (a === null || b === null) return null;
  if (a.major !== b.major) {
    if (b.major < a.major)
      return `a downgrade from ${from} to ${to} crosses a major version: restore a snapshot instead`;
    if (b.major === a.major + 1 && b.minor === 0) return null;
    return `an upgrade from ${from} to ${to} skips versions: upgrade to ${a.major + 1}.0 first`;
  }
  if (b.minor > a.minor + 1)
    return `an upgrade from ${from} to ${to} skips a minor version: upgrade to ${a.major}.${a.minor + 1} first`;
  if (b.minor < a.minor - 1) return `a downgrade from ${from} to ${to} spans more than one minor version`;
  return null;
}

function parse(version: string): { readonly major: number; readonly minor: number } | null {
  const match = /^(\d+)\.(\d+)\.\d+/.exec(version);
  return match === null ? null : { major: Number(match[1]), minor: Number(match[2]) };
}
