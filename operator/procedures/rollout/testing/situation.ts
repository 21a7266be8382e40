/** A cluster whose members are healthy with the proven template `old`, while its spec asks for `now`. */
import assert from 'node:assert/strict';
import type { ApiStatus } from '../../../../client/api/status.ts';
import type { Rollout } from '../../../api/status.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../../api/types.ts';
import { decide } from '../../../decide/decide.ts';
import { classifyUnschedulable } from '../../../observe/pods/pod-causes.ts';
import {
  configurationOf,
  instanceOf,
  memberOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  votersSet,
} from '../../../observe/testing/healthy.ts';
import { warnPending } from '../../../observe/testing/warnings.ts';
import type { Observed, ObservedInstance, PodView, SetView } from '../../../observe/types.ts';
import type { Decision } from '../../../plan/decision.ts';
import { statusOf } from '../../../status/status-of.ts';
import { type ClusterView, type ConfiguredView, isConfigured, isoTime, viewOf } from '../../../view/cluster-view.ts';
import { computeRevision } from '../../../view/rollout-state.ts';
import type { Outcome, Rule } from '../../rule.ts';

export type Situation = {
  readonly voters?: number;
  readonly instances?: Readonly<Record<number, Partial<ObservedInstance>>>;
  /** Adds the read replica db-read-0. */
  readonly reader?: Partial<ObservedInstance>;
  readonly rollout?: Omit<Rollout, 'revision'>;
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  readonly set?: Partial<SetView>;
  readonly observed?: Partial<Observed>;
};

/** The read replica takes its IDs from this ordinal, which no voter has. */
const READER = 9;

export const ago = (seconds: number): string => isoTime(startMs - seconds * 1000);

export function pod(ordinal: number, templateHash: string, ageSeconds: number, change: Partial<PodView> = {}): PodView {
  const createdMs = startMs - ageSeconds * 1000;
  return podOf(ordinal, { templateHash, createdMs, readyChangedMs: createdMs, ...change });
}

export function down(
  ordinal: number,
  templateHash: string,
  ageSeconds: number,
  change: Partial<PodView> = {},
): Partial<ObservedInstance> {
  return { pod: pod(ordinal, templateHash, ageSeconds, { isReady: false, ...change }), report: null };
}

export function reporting(ordinal: number, change: Partial<ApiStatus> = {}): Partial<ObservedInstance> {
  return { report: { kind: 'Responded', status: reportedStatusOf(ordinal, change) } };
}

/** A pod with the new template that waited a minute for its disk, and has failed to mount it for this long. */
export function failMount(ordinal: number, seconds: number): Partial<ObservedInstance> {
  const note = 'MountVolume.SetUp failed for volume "pvc-1" : applyFSGroup failed';
  return {
    ...down(ordinal, 'now', 60 + seconds, { phase: 'Pending' }),
    warning: warnPending('FailedMount', note, startMs - seconds * 1000),
  };
}

export function viewIn({
  voters = 3,
  instances = {},
  reader,
  rollout,
  spec,
  status,
  set,
  observed,
}: Situation): ClusterView {
  const ordinals = Array.from({ length: voters }, (_, ordinal) => ordinal);
  const readers = reader === undefined ? [] : [{ set: 'Readers' as const, ordinal: 0, name: 'db-read-0', ...reader }];
  const peers = [
    ...ordinals.filter((ordinal) => instances[ordinal]?.report !== null),
    ...readers.map(() => READER),
  ].map((ordinal) => peerOf(ordinal + 1));
  const members = ordinals.map((ordinal) => ({
    name: `db-${ordinal}`,
    role: 'Follower' as const,
    ready: false,
    lostSince: ago(9000),
  }));
  const replicas = spec?.replicas ?? voters;
  const readReplicas = readers.length;
  const live = { ...votersSet, replicas, templateHash: 'old', proven: { hash: 'old', format: 1 } };
  const Readers = reader === undefined ? null : { ...live, replicas: readReplicas };
  const configuration = configurationOf(voters);
  const learners = readers.map(({ name }) => memberOf(READER, { name, role: 'Learner' }));
  const serving = (ordinal: number, change: Partial<ObservedInstance> | undefined): ObservedInstance =>
    instanceOf(ordinal, { pod: pod(ordinal, 'old', 9000), ...reporting(ordinal, { peers, last_index: 9 }), ...change });
  const observe = (recorded: RaftClusterStatus, change: Partial<Observed>): ClusterView =>
    viewOf(
      settledOf(
        { replicas, readReplicas, ...spec },
        { target: { replicas, readReplicas, generation: 1 }, members, ...recorded },
        {
          instances: [
            ...Array.from({ length: Math.max(replicas, voters) }, (_, ordinal) => serving(ordinal, instances[ordinal])),
            ...readers.map((one) => serving(READER, one)),
          ],
          sets: { Voters: live, Readers },
          configuration: { ...configuration, members: [...configuration.members, ...learners] },
          ...(voters < 3 && { pdb: null }),
          ...change,
        },
      ),
    );
  const recorded = rollout && { rollout: { revision: computeRevision(observe({}, {})), ...rollout } };
  return observe({ ...status, ...recorded }, { sets: { Voters: { ...live, ...set }, Readers }, ...observed });
}

type Reconciled = Decision & {
  readonly step: string;
  /** The template that the voters' StatefulSet gets. */
  readonly held: string;
  readonly proven: string | undefined;
  readonly status: RaftClusterStatus;
};

export function reconcile(situation: Situation): Reconciled {
  const view = viewIn(situation);
  const decision = decide(view);
  const { action, plan, desired } = decision;
  const choice = desired.templates?.Voters;
  return {
    ...decision,
    step: `${action?.kind === 'Record' ? action.event.reason : plan.action} ${plan.subject}`.trim(),
    held: choice?.holdsProven ? choice.proven.hash : 'now',
    proven: choice?.proven.hash,
    status: statusOf(view, decision, { ...view.status, ...(action?.kind === 'Record' && action.status) }),
  };
}

/** Runs one rule alone, so that no other rule hides its outcome. Each case overrides fields of `base`. */
export function check(rule: Rule, base: Situation, cases: readonly (readonly [Situation, string | null])[]): void {
  assert.deepEqual(
    cases.map(([situation]) => describeOutcome(rule(viewIn({ ...base, ...situation })))),
    cases.map(([, expected]) => expected),
  );
}

export function withQuorum(rule: Rule<ConfiguredView>): Rule {
  return (view) => (isConfigured(view) ? rule(view) : assert.fail('the situation has no configuration'));
}

/** The next step with its reason, or the blockers; null if the rule does not apply. */
function describeOutcome(outcome: Outcome): string | null {
  switch (outcome.kind) {
    case 'Skip':
      return null;
    case 'Note':
      return outcome.blockers.join('; ');
    case 'Wait':
      return outcome.reason;
    case 'Action': {
      const { action, subject, reason, first } = outcome;
      if (first !== undefined) return describeOutcome(first);
      return `${action.kind === 'Record' ? action.event.reason : `${action.kind} ${subject}`}: ${reason}`;
    }
  }
}

export const trial = { member: 'db-2', since: ago(9000) };
export const holdingNew = { templateHash: 'now' };
export const withoutFallback = { set: { ...holdingNew, proven: { hash: 'now', format: 1 } } };
/** The user has just set `spec.replicas` to 0. */
export const hibernating: Situation = {
  spec: { replicas: 0 },
  set: { replicas: 3 },
  status: { target: { replicas: 3, readReplicas: 0, generation: 1 } },
};
export const crashing = { waitingReason: 'CrashLoopBackOff' };
export const lostNode: Partial<PodView> = { node: { ...podOf(0).node!, isReady: false } };
export const unschedulable: Partial<PodView> = {
  phase: 'Pending',
  node: null,
  unschedulable: classifyUnschedulable('Insufficient cpu'),
};
export const expired = {
  report: { kind: 'Unreachable', error: 'certificate has expired', tlsFailure: 'Certificate' },
} as const;
export const failedTemplate = { hash: 'now', reason: 'Unschedulable', message: 'Insufficient cpu' };
export const failed = (retryInSeconds: number): Situation => ({
  rollout: { failures: 1, retryAt: ago(-retryInSeconds) },
  status: { failedTemplate },
});
