/**
 * Adds an empty member as a learner once its volume is marked (annotated) with its incarnation, the ID of its data
 * directory. Learners are added one at a time, or two at a time when scaling from one voter to three. If the Raft
 * configuration already has a member with the same name but a different incarnation, the old member must be replaced
 * first.
 */

import {
  type ClusterView,
  type ConfiguredView,
  type Instance,
  instancesOf,
  isEmpty,
  isMarkedEmpty,
  pendingVoters,
} from '../../view/cluster-view.ts';
import { lostDiskAdvice, whyUnresponsive } from '../../view/pod-diagnosis.ts';
import { action, firstOf, note, type Outcome, type Rule, SOON_MS, skip } from '../rule.ts';
import { isTooSmallToJoin, wantedSizeIn } from '../volumes/volume-size.ts';

export const addMembers: Rule<ConfiguredView> = (view) => firstOf([addVoter(view), addReader(view)]);

function addVoter(view: ConfiguredView): Outcome {
  const [pending, most] = [pendingVoters(view).length, mostPending(view)];
  if (pending >= most || (pending > 0 && view.voters.length !== 1)) return skip;
  return addFirst(view, instancesOf(view, 'Voters'));
}

/** Adds the next read replica. A replica that is still joining delays the next one, but a lost replica does not. */
function addReader(view: ConfiguredView): Outcome {
  const isJoining = ({ member, status, isMember }: Instance): boolean =>
    member !== null && isMember && status !== null && status.state !== 'Member';
  if (pendingVoters(view).length > 0 || instancesOf(view, 'Readers').some(isJoining)) return skip;
  return addFirst(view, instancesOf(view, 'Readers'));
}

function mostPending({ voters, target }: ClusterView): number {
  return voters.length === 1 && target.Voters >= 3 ? 2 : 1;
}

function addFirst(view: ConfiguredView, instances: readonly Instance[]): Outcome {
  const { configuration } = view;
  const newMembers = instances.filter(({ isWanted, member }) => isWanted && member === null);
  const next = newMembers.find((instance) => isMarkedEmpty(instance) && !isTooSmallToJoin(view, instance));
  if (next !== undefined && next.incarnation !== null) {
    const { name, peerAddress, incarnation } = next;
    return action(
      { kind: 'AddLearner', slot: name, peerAddress, incarnation, expectedConfigIndex: configuration.config_index },
      name,
      'the pod is empty and the spec requires another member',
    );
  }
  const late = newMembers.filter((instance) => !isEmpty(instance) || isTooSmallToJoin(view, instance));
  return firstOf(late.map((instance) => note(whyLate(view, instance), SOON_MS)));
}

function whyLate(view: ClusterView, instance: Instance): string {
  const { name, volume, status } = instance;
  if (volume?.isTerminating === true) return `${name} joins after volume ${volume.name} is deleted`;
  if (isEmpty(instance)) return `${name} joins after its volume has expanded to ${wantedSizeIn(view, instance)}`;
  if (status !== null)
    return `${name} cannot join: its state is ${status.state}${status.reason === undefined ? '' : ` (${status.reason})`}`;
  if (volume?.disk.kind === 'InNode' && volume.disk.isNodeGone)
    return `node ${volume.disk.node}, which has the disk of ${name}, is gone: ${lostDiskAdvice(instance)}`;
  return whyUnresponsive(instance);
}
