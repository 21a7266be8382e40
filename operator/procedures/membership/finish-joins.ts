/**
 * Completes joins in progress: tells an added member to join, and promotes a learner that has caught up. When scaling
 * from one voter to three, both learners are promoted in one joint change. This avoids a step with two voters, which
 * would lose quorum if either failed.
 */
import type { ApiJoin } from '../../../client/api/membership.ts';
import {
  type ConfiguredView,
  hasQuorumAfterPromotion,
  healthyVotersExcept,
  type Instance,
  isEmpty,
  isInSync,
  pendingVoters,
} from '../../view/cluster-view.ts';
import { votersBlocker } from '../../view/refused-writes.ts';
import { action, firstOf, note, type Outcome, type Rule, SOON_MS, skip } from '../rule.ts';

export const finishJoins: Rule<ConfiguredView> = (view) =>
  firstOf([...view.instances.map((instance) => requestJoin(view, instance)), promote(view)]);

function requestJoin(view: ConfiguredView, instance: Instance): Outcome {
  const { configuration } = view;
  const { member, isMember, isWanted, volume } = instance;
  if (member === null || !isMember || !isWanted || !isEmpty(instance)) return skip;
  if (member.role !== 'Learner') return skip;
  if (volume?.memberId !== member.id) return note(`the volume of ${instance.name} is not marked yet`, SOON_MS);
  const record: ApiJoin = {
    cluster_id: configuration.cluster_id,
    member_id: member.id,
    incarnation: member.incarnation,
    peers: configuration.members
      .filter(({ id }) => id !== member.id)
      .map(({ id, peer_address, incarnation }) => ({ id, peer_address, incarnation })),
  };
  return action({ kind: 'Join', slot: instance.name, record }, instance.name, `it was added as member ${member.id}`);
}

function promote(view: ConfiguredView): Outcome {
  const { configuration, voters, target } = view;
  const learners = pendingVoters(view).filter(({ isWanted, differs }) => isWanted && !differs);
  if (learners.length === 0) return skip;
  const expectedConfigIndex = configuration.config_index;
  const isPair = voters.length === 1 && target.Voters >= 3;
  const blocker = votersBlocker(view, voters.length + (isPair ? 2 : 1));
  if (blocker !== null)
    return note(`${learners.map(({ name }) => name).join(', ')} cannot be promoted yet: ${blocker}`);
  const behind = learners.filter((instance) => !isInSync(view, instance));
  if (isPair) {
    // Wait until the `addMembers` rule adds the second learner.
    if (learners.length < 2) return skip;
    if (behind.length > 0) return catchingUp(behind);
    const pair = learners.slice(0, 2);
    if (healthyVotersExcept(view, null) < 1) return note('the only voter is not healthy', SOON_MS);
    return action(
      {
        kind: 'SetVoters',
        voters: [...voters, ...pair.map(({ member }) => member!)].map(({ id }) => id),
        expectedConfigIndex,
      },
      pair.map(({ name }) => name).join(', '),
      'both learners have caught up and are promoted in one joint change',
    );
  }
  const ready = learners.find((instance) => !behind.includes(instance));
  if (ready === undefined) return catchingUp(behind);
  if (!hasQuorumAfterPromotion(view)) {
    const healthy = healthyVotersExcept(view, null) + 1;
    return note(`${ready.name} is not promoted yet: only ${healthy} of ${voters.length + 1} voters would be healthy`);
  }
  const { id, name } = ready.member!;
  return action({ kind: 'Promote', memberId: id, name, expectedConfigIndex }, name, 'the learner has caught up');
}

function catchingUp(instances: readonly Instance[]): Outcome {
  return note(`${instances.map(({ name }) => name).join(', ')} must catch up before promotion`, SOON_MS);
}
