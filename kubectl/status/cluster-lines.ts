/**
 * Summarizes one RaftCluster: first the cause of any problem, then what the operator is doing about it, then any other
 * abnormal conditions that do not merely follow from the cause.
 */

import { reasonOf } from '../../operator/api/plan-text.ts';
import { isSingleSentence, wholeSentence } from '../../operator/api/sentence.ts';
import type { Condition, ConditionType, RaftCluster } from '../../operator/api/types.ts';
import { formatAge } from '../duration.ts';

/** The status of each condition in a healthy cluster. Ready is excluded because the first line shows it. */
const expected: Readonly<Record<Exclude<ConditionType, 'Ready'>, Condition['status']>> = {
  Available: 'True',
  Progressing: 'True',
  Degraded: 'False',
  MembersUpToDate: 'True',
  StorageReady: 'True',
  MemorySufficient: 'True',
  DrainBlocked: 'False',
  ClusterIDConsistent: 'True',
  DataConsistent: 'True',
  DisruptionBudget: 'True',
  SurvivesNodeLoss: 'True',
  SurvivesZoneLoss: 'True',
  EvenVoters: 'False',
  AccessRestricted: 'True',
  BackedUp: 'True',
  SoleOperator: 'True',
  Paused: 'False',
  Stalled: 'False',
};

export function clusterLines(cluster: RaftCluster, nowMs: number): string[] {
  const { status, metadata } = cluster;
  const printed = new Set<string>();
  const lineOnce = (label: string, text: string): string[] => {
    if (text === '' || printed.has(text)) return [];
    printed.add(text);
    return [`${label.padEnd(LABEL_WIDTH)}${text}`];
  };
  const ready = conditionOf(cluster, 'Ready');
  if (ready === null)
    return [
      `${metadata.name}: no operator has reconciled this cluster yet. Check that the operator is installed and running.`,
    ];
  const { plan } = status;
  // If the cluster is not ready and the operator is waiting, the reason for the wait is shown as the cause. An action
  // in progress is not a cause.
  const waitsFor = ready.status !== 'True' && plan?.action === 'Wait' ? plan : null;
  const causes = waitsFor === null ? [] : [waitsFor.reason, ...waitsFor.blockers];
  // Messages repeat the causes, which get lines of their own.
  const shortened = (text: string): string =>
    waitsFor === null
      ? text
      : causes.reduce(
          (rest, cause) => rest.replace(wholeSentence(cause), '').trim(),
          text.replace(`: ${reasonOf(waitsFor)}`, ''),
        );
  const message = shortened(ready.message);
  const state = `${ready.reason}. ${message}`;
  const lines = [
    `${metadata.name}: ${ready.status === 'True' ? `ready. ${message}` : `not ready, ${waitsFor?.reason ?? state}`}`,
  ];
  printed.add(waitsFor?.reason ?? message);
  if ((status.observedGeneration ?? 0) < metadata.generation) {
    lines.push(
      ...lineOnce('old', 'The operator has not observed the latest spec change yet. The following may be out of date.'),
    );
  }
  if (plan !== undefined && plan.action !== 'Steady') {
    const age = formatAge(nowMs - Date.parse(plan.since));
    if (waitsFor === null)
      lines.push(...lineOnce('plan', `${[plan.action, plan.subject].join(' ').trim()}, for ${age}: ${plan.reason}`));
    else lines.push(...lineOnce('state', `${state} (for ${age})`));
    for (const text of [plan.reason, message]) printed.add(text);
    for (const blocker of plan.blockers) lines.push(...lineOnce('blocked', blocker));
  }
  for (const [type, wanted] of Object.entries(expected)) {
    const condition = conditionOf(cluster, type as ConditionType);
    if (condition === null || condition.status === wanted || isConsequence(condition, cluster, causes)) continue;
    lines.push(
      ...lineOnce('also', shortened(condition.message)).map((line) => `${line} (${type}=${condition.status})`),
    );
  }
  return lines;
}

/** Reasons that say nothing new about a cluster that is forming, hibernating or down. */
const reasonsWhileUnavailable: readonly string[] = ['NotFormed', 'Hibernating', 'Missing', 'TooFewVoters'];

function isConsequence(
  { status, reason, message }: Condition,
  cluster: RaftCluster,
  causes: readonly string[],
): boolean {
  if (reason === 'VolumePending') return causes.some((cause) => message.endsWith(wholeSentence(cause)));
  // Any further sentence reports blocked work.
  if (reason === 'MembersBroken' && isSingleSentence(message)) {
    const named = new Set(causes.flatMap((cause) => cause.split(/[\s:,;]/)));
    return (cluster.status.members ?? []).every(({ name, ready }) => ready || named.has(name));
  }
  const isUnavailable = conditionOf(cluster, 'Available')?.status === 'False';
  return isUnavailable && (status === 'Unknown' || reasonsWhileUnavailable.includes(reason));
}

/**
 * The lines for a RaftCluster that no operator manages: its current state, then its last recorded status.
 * @param why the reason for concluding that no operator is running
 * @param states the states that the members currently report, or null if they cannot be queried
 */
export function linesWithoutOperator(
  cluster: RaftCluster,
  why: string,
  states: readonly string[] | null,
  nowMs: number,
): string[] {
  const present =
    states === null
      ? ''
      : `${states.filter((state) => state === 'ready').length} of ${states.length} members are ready, but `;
  const [headline = '', ...others] = clusterLines(cluster, nowMs);
  return [
    `${cluster.metadata.name}: ${present}no operator is running: ${why}`,
    `${'before'.padEnd(LABEL_WIDTH)}${headline.slice(cluster.metadata.name.length + 2)}`,
    ...others,
  ];
}

const LABEL_WIDTH = 9;

export function conditionOf({ status }: RaftCluster, type: ConditionType): Condition | null {
  return status.conditions?.find((condition) => condition.type === type) ?? null;
}
