/** Selects and orders the members to replace. Pure. */

import { mayBeHealthy } from '../../operator/gate/manual-replacement.ts';
import { hasOtherClass } from '../../operator/procedures/volumes/storage-class.ts';
import { type ClusterView, type Instance, instancesOf, isEmpty } from '../../operator/view/cluster-view.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { differsFromNewClaims, findOtherClassTemplate } from './claim-templates.ts';
import type { Situation } from './situation.ts';

export type Selection = { readonly kind: 'Named'; readonly names: readonly string[] } | { readonly kind: 'OtherClass' };

/** Returns the selected members and the unfinished ones, in order. @throws UserError for an unknown name */
export function selectTargets(situation: Situation, selection: Selection): readonly Instance[] {
  const { instances, cluster } = situation.view;
  const wanted = instances.filter(({ isWanted }) => isWanted);
  const known = wanted.map(({ name }) => name);
  const unknown = selection.kind === 'Named' ? selection.names.find((name) => !known.includes(name)) : undefined;
  if (unknown !== undefined) {
    const members = known.length === 0 ? 'it runs no members' : `specify one of ${known.join(', ')}`;
    throw new UserError(`RaftCluster ${cluster.metadata.name} has no member ${unknown} in its spec; ${members}`);
  }
  const isSelected = (instance: Instance): boolean =>
    selection.kind === 'Named' ? selection.names.includes(instance.name) : needsOtherClass(situation.view, instance);
  return inOrder(
    situation,
    wanted.filter((instance) => isSelected(instance) || isUnfinished(situation, instance)),
  );
}

/**
 * Whether an earlier replacement has deleted the claim, or has ended at a class that the spec no longer selects. That
 * class may have prevented the new claim, its binding or its expansion.
 */
export function isUnfinished(situation: Situation, instance: Instance): boolean {
  const { volume, pod } = instance;
  const template = findOtherClassTemplate(situation, instance);
  if (volume === null) return pod === null && template !== undefined;
  if (volume.isTerminating) return true;
  if (volume.isBlank !== true && !isEmpty(instance)) return false;
  // If the default class is unknown, only the template shows that the claim has another.
  return situation.storage.name === null ? template !== undefined : differsFromNewClaims(situation, volume);
}

/** The first voter whose claim is missing or unbound. */
export function findVoterWithoutVolume(view: ClusterView): Instance | undefined {
  return instancesOf(view, 'Voters').find(
    ({ isWanted, volume }) => isWanted && (volume === null || volume.phase === 'Pending'),
  );
}

/**
 * Unfinished and unhealthy members come first, because the others need them. An unfinished member that still serves can
 * stop only after the unhealthy voters. Read replicas then try the new storage before any voter does. The leader comes
 * last, so that leadership moves only once.
 */
export function inOrder(situation: Situation, instances: readonly Instance[]): readonly Instance[] {
  const rank = (instance: Instance): number => {
    if (isUnfinished(situation, instance)) return mayBeHealthy(instance) ? 2 : 0;
    if (!mayBeHealthy(instance)) return instance.set === 'Voters' ? 1 : 3;
    if (instance.set === 'Readers') return 4;
    return instance === situation.view.leader ? 6 : 5;
  };
  return instances.toSorted((a, b) => rank(a) - rank(b));
}

/** A volume without a member, or with another cluster's data, may be the only copy. The user has to name it. */
function needsOtherClass(view: ClusterView, { volume, member, reported }: Instance): boolean {
  // Without a quorum, no member is known. The safety check then refuses, instead of reporting nothing to do.
  const isOurs = (member !== null || view.configuration === null) && reported?.reason !== 'ForeignCluster';
  return isOurs && volume !== null && hasOtherClass(view, volume);
}
