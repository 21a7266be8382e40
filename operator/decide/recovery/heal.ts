/** Starts the replacement of one lost member. This rule only records it; `continueReplacement` performs it. */
import type { ApiMember } from '../../../client/api/membership.ts';
import { assess } from '../gate/replacement.ts';
import { removeMember } from '../membership/remove-member.ts';
import { firstOf, note, type Outcome, type Rule, record, skip } from '../rule.ts';
import { isReplacing } from '../view/active-replacement.ts';
import { type ClusterView, type ConfiguredView, type Instance, isoTime } from '../view/cluster-view.ts';

const HOUR_MS = 3_600_000;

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
  return removeMember(view, member, verdict.why, begin(view, member, verdict.why));
}

function begin(view: ClusterView, { id, name, incarnation }: ApiMember, why: string): Outcome {
  const recent = (view.status.replacements ?? []).filter(({ at }) => Date.parse(at) > view.nowMs - HOUR_MS);
  const allowed = view.spec.healing.maxReplacementsPerHour;
  if (recent.length >= allowed) {
    return note(
      `${name} is not replaced yet: ${recent.length} replacements in the last hour, and ` +
        `spec.healing.maxReplacementsPerHour is ${allowed}`,
    );
  }
  const at = isoTime(view.nowMs);
  const message = `Replacing ${name}, member ${id}: ${why}`;
  const status = {
    replacing: { name, memberID: String(id), incarnation, since: at },
    replacements: [...recent, { name, at }],
  };
  return record(status, 'Warning', 'ReplacingMember', message, name);
}
