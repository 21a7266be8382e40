/**
 * While a member is too old for this operator, no later rule runs, so the members, their pods and their image stay as
 * they are. Child objects, backups and RaftUsers do not depend on those rules.
 */

import { hasMembers } from '../../view/cluster-view.ts';
import { hibernate } from '../hibernation/hibernate.ts';
import { firstOf, type Rule, skip, wait } from '../rule.ts';
import { beginUpgrade } from './begin-upgrade.ts';
import { describeOldMembers } from './old-members.ts';
import { replaceBrokenPods } from './replace-broken-pods.ts';

export const refuseOldMembers: Rule = (view) => {
  const refusal = describeOldMembers(view);
  if (refusal === null) return skip;
  // A hibernation stops all members together. Before the bootstrap, the pods have nothing to lose.
  const exits = hasMembers(view) ? [hibernate] : [beginUpgrade, replaceBrokenPods];
  return firstOf([...exits.map((rule) => rule(view)), wait(refusal, [], { mayTakeAnyTime: true })]);
};
