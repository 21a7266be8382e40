/** Finds changes that the spec requires but that are blocked, each with the reason from Kubernetes or the members. */
import { refusalWithAdvice } from '../../api/refused-write.ts';
import { sentence, wholeSentence } from '../../api/sentence.ts';
import type { BlockedAction } from '../../observe/types.ts';
import type { Facts } from '../../procedures/facts.ts';
import { type Finding, yes } from '../../procedures/finding.ts';
import { findInvalidSettings, findSuspectSettings, invalidSettingsAdvice } from '../../view/invalid-settings.ts';
import { blockerText } from '../../view/refused-writes.ts';

/**
 * The number of failed attempts after which an error counts as persistent. One or two failures are common, for example
 * during a leader election.
 */
const PERSISTENT_ATTEMPTS = 3;

const REFUSED_POD_ADVICE = 'Change the quota, LimitRange or admission policy that refuses it, or adapt the spec.';

/** Returns the reasons for the Degraded condition, the most important one first. */
export function blockedWork(facts: Facts): readonly Finding[] {
  const { refused, blocked } = facts.observed;
  const refusedActions = blocked.filter(({ cause }) => cause === 'Refused' || cause === 'Ineffective');
  const failing = blocked.filter(({ cause, attempts }) => cause === 'Failed' && attempts >= PERSISTENT_ATTEMPTS);
  return [
    ...refused.map((write) => yes('WriteRefused', refusalWithAdvice(write))),
    ...refusedActions.map((action) => yes('WriteRefused', withAdvice(action))),
    ...refusedPods(facts),
    ...refusedTemplate(facts),
    ...failing.map((action) => yes('ActionFailed', withAdvice(action))),
    ...invalidSettings(facts),
  ];
}

function withAdvice(action: BlockedAction): string {
  return `${wholeSentence(blockerText(action))} ${action.advice ?? 'The operator keeps retrying.'}`;
}

function refusedPods({ view }: Facts): readonly Finding[] {
  return view.instances.flatMap(({ name, pod, warning }) => {
    if (pod !== null || warning === null) return [];
    const claimAdvice =
      warning.cause === 'ClaimRefused'
        ? ' If claims need a label, set spec.storage.claimLabels, and delete the StatefulSet with --cascade=orphan.'
        : '';
    const advice = `${REFUSED_POD_ADVICE}${claimAdvice}`;
    return [yes('PodRefused', `${sentence(`Kubernetes cannot create pod ${name}: ${warning.message}`)} ${advice}`)];
  });
}

/** Rejections that no missing member pod shows: that of the test Job's pod, and those that ended a trial or a repair. */
function refusedTemplate({ view, rollout, failedTemplate }: Facts): readonly Finding[] {
  if (rollout.kind === 'Idle') return [];
  const refusals = [failedTemplate, rollout.history.failedRepair].flatMap((failure) =>
    failure?.reason === 'PodRefused' ? [failure.message] : [],
  );
  const isShown = (refusal: string): boolean =>
    view.instances.some(({ pod, warning }) => pod === null && warning !== null && refusal.includes(warning.message));
  return refusals
    .filter((refusal) => !isShown(refusal))
    .map((refusal) =>
      yes('PodRefused', `The last attempt with the new pod template failed (${refusal}). ${REFUSED_POD_ADVICE}`),
    );
}

function invalidSettings({ view, observed }: Facts): readonly Finding[] {
  const error = findSuspectSettings(view);
  if (error === null) return [];
  const warning = `version ${observed.operatorVersion} would reject a setting (${error}); the rollout continues, because the members' image may be another version`;
  return [
    yes('InvalidSettings', wholeSentence(findInvalidSettings(view) === null ? warning : invalidSettingsAdvice(error))),
  ];
}
