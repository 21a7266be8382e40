/** Tests the order and pacing of pod restarts. decide.test.ts checks that they never break quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  configurationOf,
  emptyInstanceOf,
  instanceOf,
  ledInstances,
  memberOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import { warnRefused } from '../../observe/testing/warnings.ts';
import type { Observed, ObservedInstance, PodView } from '../../observe/types.ts';
import type { Decision } from '../../plan/decision.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { rollingUpdate } from './rolling-update.ts';
import {
  ago,
  check,
  crashing,
  down,
  failed,
  pod,
  reporting,
  type Situation,
  trial,
  unschedulable,
  withoutFallback,
  withQuorum,
} from './testing/situation.ts';

const before: Partial<PodView> = { templateHash: 'before', readyChangedMs: 0 };
const done: Partial<PodView> = { readyChangedMs: 0 };

function rolling(pods: readonly Partial<PodView>[], spec: RaftClusterSpecInput = {}, change: Partial<Observed> = {}) {
  const instances = ledInstances(...pods.map((pod, n): [number, { pod: PodView }] => [n, { pod: podOf(n, pod) }]));
  return decide(viewOf(settledOf(spec, {}, { instances, ...change })));
}

test('followers are evicted from the highest ordinal down, and the leader last after a transfer', () => {
  const first = rolling([before, before, before]).action;
  assert.ok(first?.kind === 'EvictPod' && first.pod.name === 'db-2');
  const second = rolling([before, before, done]).action;
  assert.ok(second?.kind === 'EvictPod' && second.pod.name === 'db-1');
  const third = rolling([before, done, done]).action;
  assert.ok(third?.kind === 'TransferLeader' && third.toName !== 'db-0');
});

test('a rollout keeps the leadership in its region', () => {
  for (const nearId of [2, 3]) {
    const peers = [2, 3].map((id) => ({ ...peerOf(id), round_trip_ms: id === nearId ? 2 : 80 }));
    const report = { kind: 'Responded', status: reportedStatusOf(0, { peers, last_index: 9 }) } as const;
    const instances = ledInstances(
      [0, { pod: podOf(0, before), report }],
      [1, { pod: podOf(1, done) }],
      [2, { pod: podOf(2, done) }],
    );
    const { action } = rolling([], {}, { instances });
    assert.equal(action?.kind === 'TransferLeader' && action.to, nearId);
  }
});

test('the next restart waits until the previous pod has been ready long enough', () => {
  const young: Partial<PodView> = { readyChangedMs: startMs - 2000 };
  const { action, plan, requeueAfterMs } = rolling([before, before, young]);
  assert.equal(action, null);
  assert.deepEqual(plan.blockers, ['the rollout is waiting until db-2 has been ready for 5 s']);
  assert.equal(requeueAfterMs, 3000);
  assert.equal(rolling([before, before, young], { updateStrategy: { minReadySeconds: 1 } }).action?.kind, 'EvictPod');
});

const spentBudget = { pdb: { minAvailable: 2, disruptionsAllowed: 0 } };

function stepOf({ action }: Decision): string {
  return action !== null && 'pod' in action ? `${action.kind} ${action.pod.name}` : (action?.kind ?? 'none');
}

test('a corrected spec restarts the pods whose sidecars crash, although they never become ready', () => {
  const unready = {
    ...before,
    isReady: false,
    containerProblem: { cause: 'Failing', message: 'container proxy fails' } as const,
  };
  const step = (...pods: Partial<PodView>[]) => stepOf(rolling(pods, {}, spentBudget));
  assert.equal(step(done, unready, done), 'DeletePod db-1');
  assert.equal(step(unready, unready, unready), 'DeletePod db-2');
  assert.equal(step(unready, unready, { ...unready, deletionDueMs: startMs }), 'none');
  assert.equal(step(unready, unready, { readyChangedMs: startMs }), 'none');
  assert.equal(step(unready, unready, done), 'DeletePod db-1');
  assert.equal(step(unready, before, before), 'TransferLeader');
});

test('a revert restarts a member that runs but cannot reach the others, also during a scale-down', () => {
  const step = (unreadyMs: number, replicas: number) => {
    const pod = podOf(1, { ...before, isReady: false, readyChangedMs: startMs - unreadyMs });
    const leader = reportedStatusOf(0, { peers: [{ ...peerOf(2), last_contact_ms: 600_000 }, peerOf(3)] });
    const instances = ledInstances(
      [0, { pod: podOf(0, done), report: { kind: 'Responded', status: leader } }],
      [1, { pod, report: { kind: 'Responded', status: reportedStatusOf(1, { leader: 0 }) } }],
      [2, { pod: podOf(2, done) }],
    );
    const target = { replicas, readReplicas: 0, generation: 1 };
    const observed = { instances, configuration: configurationOf(3), ...spentBudget };
    return stepOf(decide(viewOf(settledOf({ replicas }, { target }, observed))));
  };
  assert.equal(step(59_000, 3), 'none', 'the member may still catch up');
  assert.equal(step(60_000, 3), 'DeletePod db-1');
  assert.equal(step(60_000, 2), 'DeletePod db-1');
});

test('a revert restarts the second of two voters, whose new pod has cost the quorum by not reaching the first', () => {
  const step = (unreadyMs: number, outdatedOrdinal: number) => {
    const instances = [0, 1].map((ordinal) => {
      const pod = podOf(ordinal, {
        ...(ordinal === outdatedOrdinal ? before : done),
        createdMs: ordinal,
        isReady: false,
        readyChangedMs: startMs - unreadyMs,
      });
      return instanceOf(ordinal, {
        pod,
        report: { kind: 'Responded', status: reportedStatusOf(ordinal, { leader: 0 }) },
      });
    });
    const target = { replicas: 2, readReplicas: 0, generation: 1 };
    const observed = { instances, configuration: null, sets: { Voters: { ...votersSet, replicas: 2 }, Readers: null } };
    return stepOf(decide(viewOf(settledOf({ replicas: 2 }, { target }, observed))));
  };
  assert.equal(step(60_000, 1), 'DeletePod db-1');
  assert.doesNotMatch(step(59_000, 1), /Pod/, 'the members may still elect a leader');
  assert.equal(step(60_000, 0), 'DeletePod db-0', 'a corrected spec reaches the older pod too');
});

test('the disruption budget can block a restart, and the Manual strategy leaves it to the user', () => {
  const spent = rolling([before, before, before], {}, spentBudget);
  assert.equal(spent.action, null);
  assert.deepEqual(spent.plan.blockers, ['the PodDisruptionBudget does not currently allow evicting db-2']);
  const missing = rolling([before, before, before], {}, { pdb: null });
  assert.equal(missing.action, null);
  assert.deepEqual(missing.plan.blockers, ['db-2 is not restarted yet: the PodDisruptionBudget does not exist yet']);
  const unwanted = rolling([before, before, before], { disruption: { mode: 'Disabled' } }, { pdb: null });
  assert.equal(unwanted.action?.kind, 'DeletePod');
  const manual = rolling([before, done, done], { updateStrategy: { type: 'Manual' } });
  assert.equal(manual.action, null);
  assert.match(
    manual.plan.blockers.join(),
    /^spec\.updateStrategy\.type is Manual, so update db-0 yourself, one pod at a time: .*delete pod db-0, and wait/,
  );
});

function manualAdvice(...changes: readonly [number, Partial<ObservedInstance>][]): string {
  const { plan } = rolling([], { updateStrategy: { type: 'Manual' } }, { instances: ledInstances(...changes) });
  return plan.blockers.find((blocker) => blocker.includes('is Manual')) ?? assert.fail(JSON.stringify(plan));
}

test('with Manual, an unhealthy member may still vote, so its deletion needs a quorum of the others', () => {
  const restarting = { pod: podOf(1, { isReady: false }), report: null };
  const withoutDirectory = reportedStatusOf(2, { data_directory_deleted: true });
  for (const report of [null, { kind: 'Responded', status: withoutDirectory }] as const) {
    const advice = manualAdvice([1, restarting], [2, { pod: podOf(2, before), report }]);
    assert.match(advice, /once the other voters are a healthy quorum, delete pod db-2,/);
  }
});

test('with Manual, a pod that is down comes first, because all other steps wait until it is healthy', () => {
  const deleted = { volume: volumeOf(1, { isTerminating: true }) };
  const unready = (n: number) => ({ pod: podOf(n, { ...before, isReady: false }), report: null });
  const serving = { pod: podOf(2, before) };
  assert.match(manualAdvice([1, deleted], [2, serving]), /but first, .*delete pod db-1 /);
  assert.match(manualAdvice([1, deleted], [2, unready(2)]), /delete pod db-2,/);
  assert.match(manualAdvice([1, unready(1)], [2, serving]), /delete pod db-1,/);
});

test('kubectl rollout restart of the StatefulSet restarts its pods in order, each once', () => {
  const restartedAt = '2026-01-02T03:00:00Z';
  const sets = { Voters: { ...votersSet, restartedAt }, Readers: null };
  const restarted = { ...done, restartedAt };
  const { action } = rolling([done, done, restarted], {}, { sets });
  assert.ok(action?.kind === 'EvictPod' && action.pod.name === 'db-1');
  assert.equal(rolling([restarted, restarted, restarted], {}, { sets }).plan.action, 'Steady');
  assert.equal(
    rolling([restarted, restarted, restarted]).plan.action,
    'Steady',
    'a StatefulSet made anew has not heard of it',
  );
});

test('a rollout does not wait for the pods of new members that follow a rejected claim', () => {
  const stepWith = (first: Partial<ObservedInstance>) => {
    const missing = { pod: null, volume: null, report: null };
    const members = ledInstances(
      ...[0, 1, 2].map((n): [number, Partial<ObservedInstance>] => [n, { pod: podOf(n, before) }]),
    );
    const instances = [...members, instanceOf(3, { ...missing, ...first }), instanceOf(4, missing)];
    const sets = { Voters: { ...votersSet, replicas: 5 }, Readers: null };
    const target = { replicas: 5, readReplicas: 0, generation: 1 };
    return stepOf(
      decide(viewOf(settledOf({ replicas: 5 }, { target }, { instances, sets, configuration: configurationOf(3) }))),
    );
  };
  assert.equal(stepWith({}), 'none');
  const warning = warnRefused('persistentvolumeclaims "data-db-3" is forbidden: exceeded quota: storage');
  assert.equal(stepWith({ warning }), 'EvictPod db-2');
});

const rule = withQuorum(rollingUpdate);
const trying = (name: string) => `TrialStarted: Trying the new pod template on ${name}`;
const sidecarFails = {
  isReady: false,
  containerProblem: { cause: 'Failing', message: 'container proxy fails' },
} as const;
const refusedPod = { pod: null, report: null, warning: warnRefused('pods is forbidden: denied') };
const blank = { volume: volumeOf(3, { clusterId: null, memberId: null, incarnation: null }) };

test('the next restart waits for every member, and the plan says why', () => {
  const waiting = (what: string) => `the rollout is waiting ${what}`;
  const parked = { ...down(1, 'now', 1), ...reporting(1, { state: 'Parked', reason: 'Damaged' }) };
  check(rule, {}, [
    [{}, trying('db-2')],
    [{ instances: { 1: { pod: null, report: null } } }, waiting('for pod db-1')],
    [{ instances: { 1: { pod: pod(1, 'old', 60, { deletionDueMs: startMs }) } } }, waiting('for pod db-1')],
    [
      { instances: { 1: { ...refusedPod, volume: null } } },
      `pod db-1 does not exist yet: ${refusedPod.warning.message}`,
    ],
    [{ instances: { 1: down(1, 'now', 1, crashing) } }, 'pod db-1 cannot start: CrashLoopBackOff'],
    [{ instances: { 1: parked } }, waiting('until db-1 is healthy and has caught up')],
    [{ instances: { 1: { pod: pod(1, 'now', 60, { isReady: false }) } } }, waiting('until pod db-1 is ready')],
    [
      { observed: { comparison: { kind: 'Differs', members: ['db-1'], isDecided: true } } },
      waiting("until the data of db-1 matches the majority's"),
    ],
    [
      {
        instances: { 1: { pod: pod(1, 'now', 60) } },
        spec: { version: '1.1.0' },
        observed: { operatorVersion: '1.1.0' },
      },
      'the rollout is stopped: the image of db-1 is version 1.0.0, but spec.version is 1.1.0',
    ],
  ]);
});

test('with no pod to restart, a rollout reports what keeps it from finishing', () => {
  const updated = (seconds: number) => [0, 1, 2].map((ordinal) => ({ pod: pod(ordinal, 'now', seconds) }));
  check(rule, {}, [
    [{ rollout: { trial } }, 'the rollout is waiting for the update of the StatefulSet'],
    [{ instances: updated(4) }, 'the rollout is waiting until all members are healthy with the new pod template'],
    [{ instances: updated(5) }, null],
  ]);
});

test('a future member holds up the trials only if the new template may be why it does not start', () => {
  const unplaced = 'pod db-3 cannot be scheduled (check spec.resources): Insufficient cpu';
  const adding = (instance: Partial<ObservedInstance>) => ({ instances: { 3: { ...blank, ...instance } } });
  const foreign = { ...blank.volume, otherApplication: 'postgres' };
  check(rule, { spec: { replicas: 4 } }, [
    [adding(down(3, 'now', 30, crashing)), 'pod db-3 cannot start: CrashLoopBackOff'],
    [adding(down(3, 'old', 30, crashing)), trying('db-2')],
    [adding(down(3, 'now', 29, unschedulable)), unplaced],
    [adding(down(3, 'now', 30, unschedulable)), trying('db-2')],
    [adding(refusedPod), trying('db-2')],
    [adding({ pod: null, report: null, volume: foreign }), trying('db-2')],
    [adding({ ...emptyInstanceOf(3), pod: pod(3, 'now', 1, { isReady: false }) }), trying('db-2')],
    [
      adding({ ...down(3, 'now', 1), ...reporting(3, { state: 'Joining' }) }),
      'the rollout is waiting until db-3 is healthy and has caught up',
    ],
  ]);
});

test('without a fallback, a future member that does not start holds up the rollout', () => {
  check(rule, { ...withoutFallback, spec: { replicas: 4 } }, [
    [
      { instances: { 3: { ...blank, ...down(3, 'now', 30, unschedulable) } } },
      'pod db-3 cannot be scheduled (check spec.resources): Insufficient cpu',
    ],
    [{ instances: { 3: { ...blank, ...refusedPod } } }, `pod db-3 does not exist yet: ${refusedPod.warning.message}`],
  ]);
});

test("a read replica's rejected claim does not explain a missing voter", () => {
  const reader = { ...refusedPod, volume: null };
  const instances = { 3: { pod: null, volume: null, report: null } };
  check(rule, { spec: { replicas: 4 }, reader, observed: { configuration: configurationOf(3) } }, [
    [{ instances }, 'the rollout is waiting for pod db-3'],
  ]);
});

test('trials do not wait for a learner that cannot reach the leader, but they wait for such a voter', () => {
  const isolated = (role: 'Learner' | 'Voter', seconds: number): Situation => ({
    instances: { 3: { ...down(3, 'now', seconds), ...reporting(3, { leader: 0 }) } },
    observed: {
      configuration: { ...configurationOf(3), members: [...configurationOf(3).members, memberOf(3, { role })] },
    },
  });
  const waiting = 'the rollout is waiting until db-3 is healthy and has caught up';
  check(rule, { spec: { replicas: 4 } }, [
    [isolated('Learner', 60), trying('db-2')],
    [isolated('Learner', 59), waiting],
    [isolated('Voter', 60), waiting],
    [{ ...isolated('Learner', 60), ...withoutFallback }, waiting],
  ]);
});

test('a scale-down goes first, except for pods that it may be waiting for', () => {
  const waiting = 'the rollout is waiting for the scale-down to finish';
  const reader = {
    ...emptyInstanceOf(0),
    set: 'Readers' as const,
    name: 'db-read-0',
    pod: pod(0, 'old', 9000, { isReady: false }),
    volume: { ...blank.volume, resizePendingSinceMs: startMs - 300_000 },
  };
  check(rule, { voters: 4, spec: { replicas: 3 } }, [
    [{}, waiting],
    [{ instances: { 1: { pod: pod(1, 'old', 60, sidecarFails) } } }, waiting],
    [
      { reader, observed: { configuration: configurationOf(4) } },
      'DeletePod db-read-0: the volume was expanded, and resizing its file system requires a restart',
    ],
  ]);
});

test('stuck pods restart before read replicas, and a stuck member that is unhealthy before one that serves', () => {
  const serving = { pod: pod(2, 'old', 60, sidecarFails) };
  const leaderless = { pod: pod(1, 'old', 60, sidecarFails), ...reporting(1, { leader: 0 }) };
  check(rule, {}, [
    [{ reader: {} }, trying('db-read-0')],
    [{ reader: {}, instances: { 2: serving } }, trying('db-2')],
    [{ ...withoutFallback, instances: { 1: leaderless, 2: serving } }, 'DeletePod db-1: the pod template is outdated'],
  ]);
});

test('after a failure, a pod with an abandoned template returns to the proven one only if it is stuck', () => {
  check(rule, failed(60), [
    [
      { instances: { 2: { pod: pod(2, 'abandoned', 60, sidecarFails) } } },
      'DeletePod db-2: the pod template is outdated',
    ],
    [
      { instances: { 2: { pod: pod(2, 'abandoned', 60) } } },
      `the pod template has failed (Insufficient cpu): revert or fix the spec, or wait for the retry at ${ago(-60)}`,
    ],
  ]);
});

test('with Manual, the advice for a pod with a local disk includes the command that moves it', () => {
  const advice =
    'spec.updateStrategy.type is Manual, so update db-2 yourself, one pod at a time: once all members are healthy, ' +
    'delete pod db-2, and wait until the new pod is Ready before you delete another';
  const volume = volumeOf(2, { disk: { kind: 'InNode', node: 'node-2', isNodeGone: false } });
  assert.equal(manualAdvice([2, { pod: podOf(2, before) }]), advice);
  assert.equal(
    manualAdvice([2, { pod: podOf(2, before), volume }]),
    `${advice}; if the pod must leave the node of a local disk, instead run: kubectl quorate replace db db-2 -n apps`,
  );
});
