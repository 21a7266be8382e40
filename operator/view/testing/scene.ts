/** Describes a healthy, long-running cluster of three by its differences, most of which concern the follower db-2. */
import assert from 'node:assert/strict';
import type { ApiCluster } from '../../../client/api/membership.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import type { RaftClusterSpecInput } from '../../api/spec.ts';
import type { Rollout } from '../../api/status.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import {
  configurationOf,
  instanceOf,
  memberOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type {
  MemberReport,
  NodeView,
  Observed,
  ObservedInstance,
  PodView,
  PodWarning,
  SetView,
  VolumeView,
} from '../../observe/types.ts';
import { type ClusterView, type Instance, isoTime, viewOf } from '../cluster-view.ts';
import { computeRevision } from '../rollout-state.ts';

export type Scene = {
  /** The pod, volume, status response and instance of db-2. Null removes the object. */
  readonly pod?: Partial<PodView> | null;
  readonly volume?: Partial<VolumeView> | null;
  readonly report?: Partial<ApiStatus> | null;
  readonly instance?: Partial<ObservedInstance>;
  /** The status response of db-0, and its entry for db-2. */
  readonly leader?: Partial<ApiStatus> | null;
  readonly peer?: Partial<ReturnType<typeof peerOf>>;
  /** The pod, volume and status response of db-1. */
  readonly otherPod?: Partial<PodView> | null;
  readonly otherVolume?: Partial<VolumeView>;
  readonly otherReport?: Partial<ApiStatus> | null;
  readonly set?: Partial<SetView>;
  /** Starts a rollout to the template `now`. Pods have the proven template, `before`, by default. */
  readonly rollout?: Omit<Rollout, 'revision'>;
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  readonly observed?: Partial<Observed>;
};

export const lostNode: NodeView = { ...podOf(2).node!, isReady: false, unreadySinceMs: 0 };
export const noQuorum: Scene = { observed: { configuration: null } };
export const down: Scene = { pod: { isReady: false }, report: null };
export const podless: Scene = { pod: null, report: null };
export const crashing: Scene = combine(down, { pod: { waitingReason: 'CrashLoopBackOff' } });
export const unschedulable: Scene = combine(down, {
  pod: { phase: 'Pending', node: null, unschedulable: { causes: ['InsufficientResources'], message: 'no CPU' } },
});
export const expiredCertificate: Scene = {
  instance: { report: { kind: 'Unreachable', error: 'certificate has expired', tlsFailure: 'Certificate' } },
};

export function secondsAgo(seconds: number): number {
  return startMs - seconds * 1000;
}

export function timeAgo(seconds: number): string {
  return isoTime(secondsAgo(seconds));
}

export function withVoters(...ordinals: readonly number[]): Scene {
  const configuration: ApiCluster = { ...configurationOf(0), members: ordinals.map((ordinal) => memberOf(ordinal)) };
  return { observed: { configuration } };
}

export function withWarning(cause: PodWarning['cause'], sinceMs = 0): Scene {
  return { instance: { warning: { cause, message: `a ${cause} warning`, sinceMs, lastMs: startMs } } };
}

/** Merges the objects of the scenes. Later fields win. */
export function combine(...scenes: readonly Scene[]): Scene {
  const merged: Record<string, object | null> = {};
  for (const [key, value] of scenes.flatMap((scene) => Object.entries(scene) as [string, object | null][]))
    merged[key] = value === null ? null : { ...merged[key], ...value };
  return merged as Scene;
}

/** The view, and db-2 in it. */
export function viewScene(...scenes: readonly Scene[]): readonly [ClusterView, Instance] {
  const scene = combine(...scenes);
  const templateHash = scene.rollout === undefined ? 'now' : 'before';
  const createPod = (ordinal: number, change?: Partial<PodView> | null): PodView | null =>
    change === null ? null : podOf(ordinal, { createdMs: 0, readyChangedMs: 0, templateHash, ...change });
  const respond = (ordinal: number, change?: Partial<ApiStatus> | null): MemberReport | null =>
    change === null ? null : { kind: 'Responded', status: reportedStatusOf(ordinal, change) };
  const peers = [peerOf(2), { ...peerOf(3), ...scene.peer }];
  const instances = [
    instanceOf(0, {
      pod: createPod(0),
      report: respond(0, scene.leader === null ? null : { peers, last_index: 9, ...scene.leader }),
    }),
    instanceOf(1, {
      pod: createPod(1, scene.otherPod),
      volume: volumeOf(1, scene.otherVolume),
      report: respond(1, scene.otherReport),
    }),
    instanceOf(2, {
      pod: createPod(2, scene.pod),
      volume: scene.volume === null ? null : volumeOf(2, scene.volume),
      report: respond(2, scene.report),
      ...scene.instance,
    }),
  ];
  const saved: Partial<SetView> = scene.rollout === undefined ? {} : { proven: { hash: 'before', format: 1 } };
  const sets = { Voters: { ...votersSet, templateHash, ...saved, ...scene.set }, Readers: null };
  const observe = (status: RaftClusterStatus): ClusterView =>
    viewOf(settledOf(scene.spec ?? {}, { ...status, ...scene.status }, { instances, sets, ...scene.observed }));
  const view = observe(
    scene.rollout === undefined ? {} : { rollout: { ...scene.rollout, revision: computeRevision(observe({})) } },
  );
  return [view, view.instances[2]!];
}

/** Asserts each named case: its expected result, followed by its differences from `base`. */
export function assertCases<Result>(
  evaluate: (view: ClusterView, instance: Instance) => Result,
  base: Scene,
  cases: NoInfer<Readonly<Record<string, readonly [Result, ...Scene[]]>>>,
): void {
  const rows = Object.entries(cases);
  assert.deepEqual(
    Object.fromEntries(rows.map(([name, [, ...scenes]]) => [name, evaluate(...viewScene(base, ...scenes))])),
    Object.fromEntries(rows.map(([name, [expected]]) => [name, expected])),
  );
}
