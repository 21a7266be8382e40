import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { classifyUnschedulable } from '../../observe/pods/pod-causes.ts';
import {
  ledInstances,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { ObservedInstance, PodView, SetView } from '../../observe/types.ts';
import { isoTime, viewOf } from '../../view/cluster-view.ts';
import { computeRevision } from '../../view/rollout-state.ts';
import { skip } from '../rule.ts';
import { type InstanceChange, type PodChange, type Scene, testRule } from '../testing/rule-cases.ts';
import { stuckPods } from './stuck-pods.ts';

const unscheduled: Partial<PodView> = {
  isReady: false,
  phase: 'Pending',
  node: null,
  unschedulable: classifyUnschedulable('persistentvolumeclaim "data-db-2" not found'),
};
const actionFor = (pod: Partial<PodView>, volume = null as ReturnType<typeof volumeOf> | null) =>
  decide(
    viewOf(
      settledOf(
        {},
        {},
        { instances: ledInstances([2, { pod: podOf(2, { ...unscheduled, ...pod }), volume, report: null }]) },
      ),
    ),
  ).action;

test('an unscheduled pod that lost its claim is recreated with a new claim', () => {
  const action = actionFor({ createdMs: startMs - 10_000 });
  assert.ok(action?.kind === 'DeletePod' && action.pod.name === 'db-2');
});

test('a pod that is new, has its claim or is running is left alone', () => {
  assert.equal(actionFor({ createdMs: startMs - 1000 }), null);
  assert.equal(actionFor({ createdMs: startMs - 10_000 }, volumeOf(2)), null);
  const { node } = podOf(2);
  assert.equal(actionFor({ createdMs: startMs - 10_000, node }), null);
});

test('the initial spread keeps no pod off the node of its disk', () => {
  const unschedulable = classifyUnschedulable("1 node(s) didn't match pod topology spread constraints");
  const decideWith = (nodes: readonly (string | null)[], spec: RaftClusterSpecInput = {}, ageMs = 60_000) => {
    const instances = ledInstances().map((instance, ordinal): ObservedInstance => {
      const node = nodes[ordinal]!;
      const disk =
        node === null ? ({ kind: 'NotKnown' } as const) : ({ kind: 'InNode', node, isNodeGone: false } as const);
      const pod = podOf(ordinal, ordinal === 2 ? { ...unscheduled, unschedulable, createdMs: startMs - ageMs } : {});
      return { ...instance, pod, report: null, volume: volumeOf(ordinal, { clusterId: null, memberId: null, disk }) };
    });
    const sets = { Voters: votersSet, Readers: null };
    const view = viewOf(
      settledOf(spec, { hasFormed: false, clusterID: undefined }, { instances, sets, configuration: null }),
    );
    const { action, desired } = decide(view);
    return [desired.placesInitialVoters, action?.kind === 'DeletePod' && action.pod.name];
  };
  assert.deepEqual(decideWith(['a', 'b', 'a']), [false, 'db-2']);
  assert.deepEqual(decideWith(['a', 'b', 'a'], {}, 1000), [false, false]);
  assert.deepEqual(decideWith(['a', 'b', null]), [true, false], 'the pod waits for a node of its own');
  const ownSpread = { scheduling: { topologySpreadConstraints: [{ whenUnsatisfiable: 'DoNotSchedule' }] } };
  assert.deepEqual(decideWith(['a', 'b', 'a'], ownSpread), [false, false]);
});

type Situation = {
  readonly pod?: Partial<PodView>;
  readonly instance?: Partial<ObservedInstance>;
  readonly set?: Partial<SetView>;
  readonly spec?: RaftClusterSpecInput;
  /** The hash of the spec's template, if it is not the proven one. */
  readonly newHash?: string;
  readonly trial?: { readonly member: string } | { readonly repairing: string[] };
};

const exitsAtStart: Partial<PodView> = {
  isReady: false,
  createdMs: startMs - 300_000,
  waitingReason: 'CrashLoopBackOff',
  runtimeFailedMs: startMs - 1000,
  exitMessage: 'a preloaded module fails',
};

/** Node.js cannot start in the pod of db-2, which is as old as the healing timer. */
function viewWithBrokenAgent({ pod, instance, set, spec = {}, newHash = 'now', trial }: Situation) {
  const observed = {
    instances: ledInstances([2, { pod: podOf(2, { ...exitsAtStart, ...pod }), report: null, ...instance }]),
    sets: { Voters: { ...votersSet, proven: { hash: 'now', format: 1000 }, ...set }, Readers: null },
    templateHashes: { Voters: newHash, Readers: newHash },
  };
  const view = viewOf(settledOf(spec, {}, observed));
  if (trial === undefined) return view;
  const rollout = { revision: computeRevision(view), trial: { ...trial, since: isoTime(startMs) } };
  return viewOf(settledOf(spec, { rollout }, observed));
}

test('a pod in which Node.js cannot start is recreated after the healing timer', () => {
  for (const situation of [{}, { newHash: 'next' }]) {
    const { action } = decide(viewWithBrokenAgent(situation));
    assert.ok(action?.kind === 'DeletePod' && action.pod.name === 'db-2');
  }
});

const { exitMessage: _, ...startedAgain } = podOf(2, exitsAtStart);
const { runtimeFailedMs: __, ...otherExit } = podOf(2, exitsAtStart);
const kept: Readonly<Record<string, Situation>> = {
  'it is younger than the timer': { pod: { createdMs: startMs - 299_000 } },
  'its container runs again': { instance: { pod: startedAgain } },
  'its member responds': { instance: { report: { kind: 'Responded', status: reportedStatusOf(2) } } },
  'its member is opening its data': { instance: { report: { kind: 'Unreachable', error: '', isOpening: true } } },
  'it exits for another reason': { instance: { pod: otherExit } },
  'it is terminating': { pod: { deletionDueMs: startMs + 1000 } },
  'its node is not ready': { pod: { node: { ...podOf(2).node!, isReady: false } } },
  'its claim would go with it': { instance: { volume: volumeOf(2, { isTerminating: true }) } },
  'healing is disabled': { spec: { healing: { mode: 'Disabled' } } },
  'it has another template': { pod: { templateHash: 'old' } },
  'its StatefulSet has another template': { newHash: 'next', set: { templateHash: 'next' } },
  'its StatefulSet is about to get another template': { newHash: 'next', spec: { updateStrategy: { type: 'Manual' } } },
  'it shares an unproven template with its StatefulSet': {
    newHash: 'next',
    pod: { templateHash: 'next' },
    set: { templateHash: 'next' },
    spec: { updateStrategy: { type: 'Manual' } },
  },
  'a trial is running': { newHash: 'next', trial: { member: 'db-read-0' } },
  'a repair is running': { newHash: 'next', trial: { repairing: ['db-1'] } },
  'its files may be being restored': {
    pod: { foreignInitContainer: 'restore-wait' },
    instance: { volume: volumeOf(2, { ownerUid: 'former' }) },
  },
};

for (const [name, situation] of Object.entries(kept))
  test(`a pod with a startup error of Node.js stays if ${name}`, () => {
    assert.deepEqual(stuckPods(viewWithBrokenAgent(situation)), skip);
  });

const third = (pod: PodChange, more: InstanceChange = {}): Scene => ({
  changes: { 'db-2': { reports: null, pod: { isReady: false, createdMs: 0, ...pod }, ...more } },
});
const unreadyNode = { ...podOf(2).node!, isReady: false };
const fetching: PodChange = { phase: 'Pending', snapshot: 'url', fetchError: 'not found' };
const restoring = { foreignInitContainer: 'restore-wait' };
const formerVolume = { volume: { ownerUid: 'former' } };
const spread: PodChange = { ...unscheduled, unschedulable: { causes: ['TopologySpread'], message: 'spread' } };
const adopting = { status: { hasFormed: false } };

testRule(stuckPods, {
  'a terminating pod without a claim is not deleted again': [
    third({ ...unscheduled, deletionDueMs: startMs }, { volume: null }),
    null,
  ],
  'a pod on an unready node is not reported within its grace period': [
    third({ node: unreadyNode, deletionDueMs: startMs + 1 }),
    null,
  ],
  'a pod on an unready node is reported after its grace period': [
    third({ node: unreadyNode, deletionDueMs: startMs }),
    /^cannot confirm that pod db-2 has stopped: bring node node-2 back/,
  ],
  'a pod that fetches an obsolete snapshot is deleted': [
    third(fetching),
    'DeletePod db-2: it cannot fetch a snapshot that it no longer needs',
  ],
  'a terminating pod that fetches a snapshot is not deleted again': [
    third({ ...fetching, deletionDueMs: startMs }),
    null,
  ],
  'a pod with a past fetch error stays if its member responds': [third(fetching, { reports: {} }), null],
  'a pod that fetches a snapshot stays before the bootstrap': [{ ...third(fetching), ...adopting }, null],
  'a pod that fetches a snapshot stays while a new pod would fetch it too': [
    { ...third(fetching), set: { snapshot: 'url' } },
    null,
  ],
  'a pod that fetches a snapshot stays until the new template is observed': [
    { ...third(fetching), set: { isObserved: false } },
    null,
  ],
  'a pod that fetches a snapshot stays without a StatefulSet': [{ ...third(fetching), set: null }, null],
  'a pod that fetches a snapshot stays while its files may be being restored': [
    third({ ...fetching, ...restoring }, formerVolume),
    null,
  ],
  'a pod that the initial spread keeps from an existing volume is deleted': [
    { ...third(spread, formerVolume), ...adopting },
    'DeletePod db-2: the initial spread keeps it away from its volume',
  ],
  'a pod that the initial spread holds stays if it restores files': [
    { ...third({ ...spread, ...restoring }, formerVolume), ...adopting },
    null,
  ],
});
