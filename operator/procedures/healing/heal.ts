/** Starts the replacement of one lost member. This rule only records it; `continueReplacement` performs it. */
import type { ApiMember } from '../../../client/api/membership.ts';
import { assess } from '../../gate/replacement.ts';
import { isReplacing } from '../../view/active-replacement.ts';
import { type ClusterView, type ConfiguredView, type Instance, isoTime } from '../../view/cluster-view.ts';
import { removeMember } from '../membership/remove-member.ts';
import { firstOf, note, type Outcome, type Rule, record, skip } from '../rule.ts';
import { admitReplacement } from './replacement-limit.ts';

export const heal: Rule<ConfiguredView> = (view) => {
  if (isReplacing(view)) return skip;
  return firstOf(
    view.instances.map((instance) => {
      const { member } = instance;
      if (member === null || !instance.isWanted || instance.isHealthy) return skip;
      return healOne(view, instance, member);
    }),
  );
};

function healOne(view: ConfiguredView, instance: Instance, member: ApiMember): Outcome {
  const verdict = assess(view, instance, member);
  if (verdict.kind === 'Await') return note(verdict.why);
  if (verdict.kind === 'Leave')
    return verdict.why === null ? skip : note(`${instance.name} is not replaced: ${verdict.why}`);
  if (view.spec.healing.mode === 'Disabled') {
    return note(`${instance.name} is not replaced: ${verdict.why}, and spec.healing.mode is Disabled`, null);
  }
  return removeMember(view, member, verdict.why, begin(view, instance, member, verdict.why));
}

function begin(view: ClusterView, instance: Instance, { id, name, incarnation }: ApiMember, why: string): Outcome {
  const admission = admitReplacement(view, instance);
  if (admission.kind === 'Limited') return note(`${name} is not replaced yet: ${admission.why}`);
  const message = `Replacing ${name}, member ${id}: ${why}`;
  const status = {
    replacing: { name, memberID: String(id), incarnation, since: isoTime(view.nowMs) },
    replacements: admission.replacements,
  };
  return record(status, 'Warning', 'ReplacingMember', message, name);
}
