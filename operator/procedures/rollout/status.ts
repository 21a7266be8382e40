/** The MembersUpToDate condition, and how a rollout affects Ready. */

import { capitalized, listed, verb } from '../../api/sentence.ts';
import { failedTemplateAdvice } from '../../view/failed-template.ts';
import { isAttempting } from '../../view/rollout-state.ts';
import { isOperatorTooOld, otherVersion, refusedVersion, wantedImage } from '../../view/upgrade-path.ts';
import type { Facts } from '../facts.ts';
import { causeOf, type Finder, type Finding, no, unknown, yes } from '../finding.ts';
import { closedWindow } from './begin-upgrade.ts';
import { describeOldMembers } from './old-members.ts';

/** The reasons that block the rollout until the user changes `spec.version` or `spec.image`. */
export const versionReasons: readonly string[] = ['UnsupportedVersion', 'VersionRefused', 'OtherVersion'];

/** Whether all pods match the spec and run the current image. */
export const membersUpToDate: Finder = (facts) => {
  const { view, observed, cluster, outdated, wantedInstances, previous, rollout, failedTemplate: failed } = facts;
  const { spec } = cluster;
  const unsupported = describeOldMembers(view);
  if (unsupported !== null) return no('UnsupportedVersion', `${unsupported}.`);
  const refusal = refusedVersion(view);
  if (refusal !== null) {
    return no('VersionRefused', `${capitalized(refusal)}. The members keep running ${previous.image}.`);
  }
  const mismatch = view.instances.map((instance) => otherVersion(view, instance)).find((found) => found !== null);
  // Skip the check if this reconciliation has just recorded a new image, because no member runs that image yet.
  if (mismatch !== undefined && previous.image === view.status.image) {
    return no('OtherVersion', `${capitalized(mismatch)}: set spec.image to an image of that version.`);
  }
  const isWanted = failed?.hash === observed.templateHashes.Voters && previous.image === view.status.image;
  // While a pod still has the template, it may yet become ready.
  const isGivenUp =
    rollout.kind === 'Invalid' ||
    rollout.history.backoff !== null ||
    wantedInstances.every(({ name }) => outdated.includes(name));
  if (isWanted && wantedInstances.length > 0 && isGivenUp)
    return no('TemplateFailed', `${capitalized(failedTemplateAdvice({ ...view, status: previous }, failed))}.`);
  if (outdated.length > 0) {
    const what = `${listed(outdated)} still ${verb(outdated, 'runs', 'run')} an outdated pod template`;
    const advice = 'update one pod at a time as status.plan describes, and wait until each new pod is Ready';
    return spec.updateStrategy.type === 'Manual'
      ? no('RestartPending', `${what}; spec.updateStrategy.type is Manual, so ${advice}.`)
      : no('Outdated', `${what}.`);
  }
  if (isAttempting(rollout)) return no('Outdated', 'The new pod template is not proven yet.');
  if (spec.image === undefined && previous.image !== undefined && previous.image !== wantedImage(view)) {
    const closed = closedWindow(view);
    if (closed !== null) return no(closed.reason, `The members run ${previous.image}: ${closed.why}.`);
    return no(
      'WaitsForTurn',
      observed.rollingElsewhere === null
        ? `The members run ${previous.image}; the operator's image is ${observed.operatorImage}.`
        : `The members run ${previous.image} until ${observed.rollingElsewhere} is healthy with the operator's ` +
            `image ${observed.operatorImage}.`,
    );
  }
  if (observed.instances.every(({ pod }) => pod === null)) return unknown('NoPods', 'There are no pods.');
  if (spec.image === undefined && isOperatorTooOld(view)) {
    return yes(
      'OperatorTooOld',
      `The members keep running ${previous.image}: the operator's image ${observed.operatorImage} does not support their data format.`,
    );
  }
  return yes('UpToDate', 'All pods match the spec.');
};

export function unsupported(facts: Facts): Finding | null {
  const finding = membersUpToDate(facts);
  return finding.reason === 'UnsupportedVersion' ? finding : null;
}

export function outdated(facts: Facts): Finding | null {
  const { reason, message } = membersUpToDate(facts);
  if (facts.outdated.length === 0 && !isAttempting(facts.rollout) && !versionReasons.includes(reason)) return null;
  return reason === 'Outdated' ? no('RollingOut', `${causeOf(facts)}${message}`) : no(reason, message);
}
