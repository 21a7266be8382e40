/** Table-driven tests of one rule or finding. Each case describes how its cluster differs from a healthy one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiMember } from '../../../client/api/membership.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import { parsePodName, podHost, ports, volumeName } from '../../api/names.ts';
import type { RaftClusterSpecInput } from '../../api/spec.ts';
import type { RaftCluster, RaftClusterStatus } from '../../api/types.ts';
import {
  configurationOf,
  decisionOf,
  emptyInstanceOf,
  instanceOf,
  memberOf,
  peerOf,
  settledOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { Observed, ObservedInstance, PodView, PodWarning, SetView, VolumeView } from '../../observe/types.ts';
import { type ClusterView, viewOf } from '../../view/cluster-view.ts';
import { type Facts, factsOf } from '../facts.ts';
import type { Finding } from '../finding.ts';
import type { Outcome, Rule } from '../rule.ts';

export type PodChange = Partial<PodView>;
export type VolumeChange = Partial<VolumeView>;

/** Null removes the part. */
export type InstanceChange = {
  readonly isEmpty?: boolean;
  readonly pod?: PodChange | null;
  readonly volume?: VolumeChange | null;
  readonly reports?: Partial<ApiStatus> | null;
  readonly warning?: PodWarning;
};

/** By name. A name that is not a member's adds an instance. */
export type Changes = Readonly<Record<string, InstanceChange>>;

export type Scene = {
  /** `status.target` has the same size, unless `status` sets it. */
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  readonly metadata?: Partial<RaftCluster['metadata']>;
  /** The number of voters in the Raft configuration. db-0 is the leader. */
  readonly voters?: number;
  readonly learners?: readonly string[];
  /** The voters' StatefulSet. */
  readonly set?: Partial<SetView> | null;
  readonly changes?: Changes;
  readonly observed?: Partial<Observed>;
};

/** By test name. A regular expression must match the result, and any other value must equal it. */
type Cases = Readonly<Record<string, readonly [Scene, unknown]>>;

export function testViews<View extends ClusterView>(run: (view: View) => unknown, cases: Cases): void {
  for (const [name, [scene, expected]] of Object.entries(cases)) {
    test(name, () => {
      const actual = run(viewOfScene(scene) as View);
      if (expected instanceof RegExp) assert.match(String(actual), expected);
      else assert.deepEqual(actual, expected);
    });
  }
}

/** The result is null for a skip, "KIND SUBJECT: REASON" for an action, and else the reason and the blockers. */
export function testRule<View extends ClusterView>(rule: Rule<View>, cases: Cases): void {
  testViews((view: View) => summarize(rule(view)), cases);
}

/** The result is "STATUS REASON: MESSAGE", or null. */
export function testFinder(find: (facts: Facts) => Finding | null, cases: Cases): void {
  testViews((view) => {
    const finding = find(factsOf(view, decisionOf(), view.status, view.status.members ?? []));
    return finding && `${finding.status} ${finding.reason}: ${finding.message}`;
  }, cases);
}

export function assertActs(outcome: Outcome): Extract<Outcome, { kind: 'Action' }> {
  assert(outcome.kind === 'Action', JSON.stringify(outcome));
  return outcome;
}

function summarize(outcome: Outcome): string | null {
  switch (outcome.kind) {
    case 'Skip':
      return null;
    case 'Note':
      return outcome.blockers.join(' | ');
    case 'Wait':
      return [`Wait: ${outcome.reason}`, ...outcome.blockers].join(' | ');
    case 'Action':
      return `${outcome.action.kind} ${outcome.subject}: ${outcome.reason}`;
  }
}

function viewOfScene(scene: Scene): ClusterView {
  const { spec = {}, voters = 3, learners = [], changes = {}, set } = scene;
  const configuration = configurationOf(voters);
  const members = [...configuration.members, ...learners.map(learnerOf)];
  const leads: Partial<ApiStatus> = { peers: members.slice(1).map(({ id }) => peerOf(id)), last_index: 9 };
  const names = new Set([...members.map(({ name }) => name), ...Object.keys(changes)]);
  const target = { replicas: spec.replicas ?? 3, readReplicas: spec.readReplicas ?? 0, generation: 1 };
  const observed = settledOf(
    spec,
    { target, ...scene.status },
    {
      configuration: { ...configuration, members },
      instances: [...names].sort().map((name) => instanceFor(name, changes[name] ?? {}, name === 'db-0' ? leads : {})),
      sets: { Voters: set === null ? null : { ...votersSet, ...set }, Readers: null },
      ...scene.observed,
    },
  );
  const { cluster } = observed;
  return viewOf({ ...observed, cluster: { ...cluster, metadata: { ...cluster.metadata, ...scene.metadata } } });
}

/** Read replicas are numbered from 10, so that their IDs and incarnations differ from the voters'. */
function numberOf(name: string): number {
  const { set, ordinal } = parsePodName('db', name)!;
  return set === 'Voters' ? ordinal : 10 + ordinal;
}

function learnerOf(name: string): ApiMember {
  const peer_address = `${podHost('db-peers', 'apps', name)}:${ports.peer}`;
  return memberOf(numberOf(name), { name, peer_address, role: 'Learner' });
}

function instanceFor(name: string, change: InstanceChange, leads: Partial<ApiStatus>): ObservedInstance {
  const { isEmpty = false, pod, volume, reports, warning } = change;
  const base = isEmpty ? emptyInstanceOf(numberOf(name)) : instanceOf(numberOf(name));
  const { report } = base;
  assert(report?.kind === 'Responded');
  const status = { ...report.status, ...(isEmpty ? {} : leads), name, ...reports };
  return {
    ...parsePodName('db', name)!,
    name,
    peerAddress: learnerOf(name).peer_address,
    pod: pod === null ? null : { ...base.pod!, name, ...pod },
    volume: volume === null ? null : { ...base.volume!, name: volumeName(name), ...volume },
    report: pod === null || reports === null ? null : { kind: 'Responded', status },
    ...(warning === undefined ? {} : { warning }),
  };
}
