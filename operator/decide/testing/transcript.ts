/**
 * Records reconciliations as text: the observation, the decision, and the resulting status and child objects. Apart from
 * the decision, only the lines that differ from the previous reconciliation are written.
 */
import { inspect } from 'node:util';
import { doneEvent, taskOf } from '../../actions/action-events.ts';
import type { RaftCluster, RaftClusterStatus } from '../../api/types.ts';
import type { Observed, ObservedInstance } from '../../observe/types.ts';
import type { Decision, DesiredState } from '../../plan/decision.ts';
import { backupCheckJob } from '../../procedures/restore/objects/backup-check-job.ts';
import { templateTestJob } from '../../procedures/rollout/objects/template-test-job.ts';
import { sourceMarkerJob } from '../../procedures/standby/objects/source-marker-job.ts';
import { hashOf } from '../../resources/hash.ts';
import { templateHash } from '../../resources/pod-template.ts';
import { nothingLive } from '../../resources/testing/specs.ts';
import { statusOf } from '../../status/status-of.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { childObjects } from '../child-objects.ts';

/** Scenarios by title. */
export type Scenarios = Readonly<Record<string, (transcript: Transcript) => void>>;

type Lines = Readonly<Record<string, string>>;

/** Status fields that change often, and that no child object depends on. */
const REPORTED_ONLY = ['members', 'conditions', 'plan', 'leader', 'voters', 'readyReplicas', 'replicas', 'learners'];

export class Transcript {
  readonly #lines: string[] = [];
  readonly #sections = new Map<string, Lines>();
  #decision = '';
  #objectInputs = '';
  #isMuted = false;

  get text(): string {
    return this.#lines.join('\n');
  }

  /** Describes the next step of the scenario. */
  say(step: string): void {
    this.#write(['', `> ${step}`]);
  }

  /** Runs steps that only prepare the scenario. */
  mute<T>(prepare: () => T): T {
    const wasMuted = this.#isMuted;
    this.#isMuted = true;
    const result = prepare();
    this.#isMuted = wasMuted;
    return result;
  }

  /** @returns the status that the reconciliation writes */
  record(view: ClusterView, decision: Decision, previous: RaftClusterStatus): RaftClusterStatus {
    const { action, desired } = decision;
    const recorded = withoutUndefined({ ...previous, ...(action?.kind === 'Record' && action.status) });
    const status = statusOf(view, decision, recorded);
    const observed = this.#changes('observed', observationLines(view.observed));
    const decided = decisionLines(decision);
    const results = [
      ...this.#changes('desired', fieldLines(desired)),
      ...this.#changes('status', statusLines(status)),
      ...this.#objectChanges({ ...view.cluster, status }, desired),
    ];
    const isRepeated = observed.length + results.length === 0 && decided.join() === this.#decision;
    this.#decision = decided.join();
    if (!isRepeated) this.#write(['', ...observed, ...decided, ...results]);
    return status;
  }

  /** Building the objects is expensive, so it is skipped while their inputs stay the same. */
  #objectChanges(cluster: RaftCluster, desired: DesiredState): readonly string[] {
    const status = Object.fromEntries(
      Object.entries(cluster.status).filter(([field]) => !REPORTED_ONLY.includes(field)),
    );
    const inputs = JSON.stringify([cluster.spec, status, { ...desired, roleLabels: null, leaderPod: null }]);
    if (!desired.mayApply || inputs === this.#objectInputs) return [];
    this.#objectInputs = inputs;
    return this.#changes('object', objectLines(cluster, desired));
  }

  #changes(section: string, now: Lines): readonly string[] {
    const before = this.#sections.get(section) ?? {};
    this.#sections.set(section, now);
    return Object.keys({ ...before, ...now })
      .filter((name) => before[name] !== now[name])
      .map((name) => line(section, `${name}: ${now[name] ?? '(removed)'}`));
  }

  #write(lines: readonly string[]): void {
    if (!this.#isMuted) this.#lines.push(...lines);
  }
}

export function show(value: unknown): string {
  if (typeof value === 'string') return value;
  return inspect(value, { depth: null, breakLength: Infinity, compact: true, sorted: true });
}

function line(section: string, text: string): string {
  return `${section.padEnd(9)}${text}`;
}

function withoutUndefined<T>(value: T): T {
  return JSON.parse(JSON.stringify(value)) as T;
}

function fieldLines(fields: object): Lines {
  return Object.fromEntries(Object.entries(withoutUndefined(fields)).map(([name, value]) => [name, show(value)]));
}

function observationLines({ instances, sets, configuration }: Observed): Lines {
  const setLines = Object.entries(sets).flatMap(([name, set]) =>
    set === null ? [] : [[`StatefulSet ${name}`, `${set.replicas} pods from ordinal ${set.start}`]],
  );
  return {
    ...Object.fromEntries(setLines),
    ...Object.fromEntries(instances.map((instance) => [instance.name, summarize(instance)])),
    membership: configuration?.members.map(({ name, role }) => `${name} (${role})`).join(', ') ?? 'no quorum',
  };
}

function summarize({ pod, volume, report }: ObservedInstance): string {
  const words = (...all: readonly unknown[]): string => all.filter((word) => typeof word === 'string').join(' ');
  const status = report?.kind === 'Responded' ? report.status : null;
  return [
    pod === null
      ? 'no pod'
      : words(
          `pod ${pod.phase}`,
          pod.isReady && 'ready',
          pod.deletionDueMs !== null && 'terminating',
          pod.waitingReason,
          pod.node?.isReady === false && 'on an unready node',
          `[${pod.templateHash?.trim()}]`,
        ),
    volume === null ? 'no volume' : words('volume', volume.incarnation, volume.isTerminating && 'terminating'),
    status === null ? 'no response' : words(status.state, status.role, status.reason),
  ].join(', ');
}

function decisionLines({ action, plan, skipped, withoutDeadline, requeueAfterMs }: Decision): readonly string[] {
  const lines = [
    line('decision', `${`${plan.action} ${plan.subject}`.trim()}: ${plan.reason}`),
    ...plan.blockers.filter((blocker) => blocker !== plan.reason).map((blocker) => line('blocker', blocker)),
    ...skipped.map(({ action: { kind }, subject }) => line('skipped', `${kind} ${subject}`)),
    ...(withoutDeadline.length === 0 ? [] : [line('deadline', `exempt: ${new Set(withoutDeadline).size}`)]),
    ...(requeueAfterMs === null ? [] : [line('requeue', `${requeueAfterMs} ms`)]),
  ];
  if (action === null) return lines;
  const { type, reason, message } = doneEvent(action, plan);
  const event = line('event', `${type} ${reason}: ${message}`);
  // The fields of a `Record` appear in the status.
  if (action.kind === 'Record') return [...lines, event];
  const { kind: _, ...fields } = action;
  return [...lines, line('action', `${taskOf(action, plan)} ${show(fields)}`), event];
}

function statusLines({ conditions = [], members = [], plan: _, ...fields }: RaftClusterStatus): Lines {
  return {
    ...fieldLines(fields),
    ...Object.fromEntries(members.map(({ name, ...member }) => [name, show(member)])),
    ...Object.fromEntries(conditions.map((one) => [one.type, `${one.status} ${one.reason}: ${one.message}`])),
  };
}

/** The hashes of the pod templates and of the objects. Alerts and dashboards do not depend on the decision. */
function objectLines(cluster: RaftCluster, { templates: _, ...desired }: DesiredState): Lines {
  const context = { ...nothingLive, hasPrometheusRules: false, hasGrafanaDashboards: false };
  const objects = [
    ...childObjects(cluster, desired, context).map(({ object }) => object),
    desired.revisionToTest === undefined ? null : templateTestJob(cluster, desired, desired.revisionToTest),
    sourceMarkerJob(cluster, desired),
    backupCheckJob(cluster, desired),
  ].filter((object) => object !== null);
  return {
    'pod template of the voters': templateHash(cluster, desired, 'Voters'),
    'pod template of the read replicas': templateHash(cluster, desired, 'Readers'),
    ...Object.fromEntries(objects.map((object) => [`${object.kind} ${object.metadata?.name}`, hashOf(object)])),
  };
}
