/** A pause also stops the operator from undoing a trial or a repair. */
import { setName } from '../../api/names.ts';
import { type ClusterView, setNames } from '../../view/cluster-view.ts';
import { findProvenTemplate, isServing, runsNewTemplate } from '../../view/proven-template.ts';

const ADVICE = 'to stop the rollout safely, revert the edit and set spec.paused to false';

/** The risk of pausing now, with advice; null if there is none. */
export function findPauseWarning(view: ClusterView): string | null {
  if (view.spec.updateStrategy.type === 'Manual') return null;
  // The rollout's state does not show this: the user may have reverted the spec during the pause.
  const exposed = setNames.find((set) => {
    const proven = findProvenTemplate(view, set);
    const held = view.sets[set];
    return proven !== null && held?.templateHash !== proven.hash && held?.templateHash !== held?.proven?.hash;
  });
  if (exposed !== undefined) {
    const name = setName(view.cluster.metadata.name, exposed);
    return `StatefulSet ${name} holds an unproven pod template, so a member that loses its pod may not return: ${ADVICE}`;
  }
  const down = view.instances.find((instance) => runsNewTemplate(view, instance) && !isServing(instance));
  return down === undefined
    ? null
    : `member ${down.name} is down with an unproven pod template, and cannot return to the proven one: ${ADVICE}`;
}
