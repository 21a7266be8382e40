import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterStatus } from '../../api/types.ts';
import {
  configurationOf,
  instanceOf,
  ledInstances,
  memberOf,
  peerOf,
  reportedStatusOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import { warnPending, warnRefused } from '../../observe/testing/warnings.ts';
import type { Disk, Observed, ObservedInstance } from '../../observe/types.ts';
import { superviseRollout } from './supervise-rollout.ts';
import {
  ago,
  check,
  crashing,
  down,
  expired,
  failed,
  failedTemplate,
  failMount,
  hibernating,
  holdingNew,
  lostNode,
  pod,
  reconcile,
  reporting,
  type Situation,
  trial,
  unschedulable,
  withoutFallback,
} from './testing/situation.ts';

test('the StatefulSet holds the new template only until the trial pod exists', () => {
  assert.partialDeepStrictEqual(reconcile({}), { step: 'TrialStarted db-2', held: 'old' });
  assert.partialDeepStrictEqual(reconcile({ rollout: { trial } }), { step: 'Wait', held: 'now', proven: 'old' });
  assert.equal(reconcile({ rollout: { trial }, set: holdingNew }).step, 'EvictPod db-2');
  assert.equal(reconcile({ rollout: { trial }, set: holdingNew, instances: { 2: down(2, 'now', 0) } }).held, 'old');
  assert.equal(
    reconcile({ rollout: { trial }, instances: { 1: { pod: null, report: null } } }).step,
    'TrialInterrupted db',
  );
});

test('a template is proven once all members respond with it, at the required version, for minReadySeconds', () => {
  const proven = (last: Partial<ObservedInstance>, spec = {}) =>
    reconcile({ spec, instances: { 0: { pod: pod(0, 'now', 60) }, 1: { pod: pod(1, 'now', 60) }, 2: last } }).proven;
  assert.equal(proven({ pod: pod(2, 'now', 5) }), 'now');
  assert.equal(proven({ pod: pod(2, 'now', 4) }), 'old');
  assert.equal(proven({ pod: pod(2, 'now', 5), report: null }), 'old');
  assert.equal(proven({ pod: pod(2, 'now', 5) }, { version: '1.1.0' }), 'old');
  assert.equal(proven({}), 'old');
});

test('a failure is reported at once, and each retry comes later and waits longer', () => {
  const after = (seconds: number, failures = 0) =>
    reconcile({ rollout: { trial, failures }, instances: { 2: down(2, 'now', seconds, unschedulable) } });
  assert.partialDeepStrictEqual(after(1), { step: 'Wait', status: { failedTemplate: { reason: 'Unschedulable' } } });
  assert.equal(after(30).status.rollout?.retryAt, ago(-60));
  assert.equal(after(119, 2).step, 'Wait');
  assert.equal(after(120, 2).status.rollout?.retryAt, ago(-240));
  assert.equal(
    reconcile({ ...failed(60), instances: { 2: down(2, 'now', 30, unschedulable) } }).step,
    'DeletePod db-2',
  );
  assert.partialDeepStrictEqual(reconcile(failed(1)), { step: 'Wait', status: { failedTemplate } });
  assert.equal(reconcile(failed(0)).step, 'TrialStarted db-2');
});

test('from its third failure, a template keeps a member down for at most a tenth of the time', () => {
  const firstTimeouts = [
    [30, crashing],
    [60, {}],
    [3600, { phase: 'Pending' }],
  ] as const;
  for (const [firstSeconds, problem] of firstTimeouts) {
    for (const failures of [2, 3, 4, 20]) {
      const seconds = firstSeconds * 2 ** Math.min(failures, 4);
      const after = (age: number) =>
        reconcile({
          rollout: { trial: { ...trial, since: ago(age) }, failures },
          instances: { 2: down(2, 'now', age, problem) },
        });
      assert.equal(after(seconds - 1).step, 'Wait', 'a slow start still gets its time');
      assert.partialDeepStrictEqual(after(seconds).status.rollout, {
        retryAt: ago(-60 * 2 ** Math.min(failures, 6)),
        nextTrialAt: ago(-10 * seconds),
      });
      assert.equal(after(100 * seconds).status.rollout!.nextTrialAt, ago(-20 * seconds), 'the operator was down');
    }
  }
  const second = reconcile({ rollout: { trial, failures: 1 }, instances: { 2: down(2, 'now', 60, crashing) } });
  assert.deepEqual([second.step, second.status.rollout!.nextTrialAt], ['TrialFailed db-2', undefined]);
});

test('the longer delay applies only to healthy members, and ends with a requested restart', () => {
  const rollout = { failures: 3, retryAt: ago(1), nextTrialAt: ago(-1) };
  const delayed = { rollout, status: { failedTemplate } };
  assert.match(reconcile(delayed).plan.reason, new RegExp(`wait for the retry at ${ago(-1)}`));
  assert.equal(reconcile({ ...delayed, rollout: { ...rollout, nextTrialAt: ago(0) } }).step, 'TrialStarted db-2');
  assert.equal(reconcile({ ...delayed, set: { restartedAt: ago(0) } }).step, 'TrialStarted db-2');
  assert.equal(reconcile({ ...delayed, instances: { 2: down(2, 'old', 90, crashing) } }).step, 'RepairStarted db-2');
  const instances = { 2: down(2, 'old', 1), 3: { pod: null, volume: null, report: null } };
  const growing = reconcile({ ...delayed, spec: { replicas: 4 }, set: { replicas: 3 }, instances });
  assert.partialDeepStrictEqual(growing.action, { kind: 'ScaleSet', replicas: 4 });
});

test('a pause warns of an unproven template in the StatefulSet, or in the pod of a member that is down', () => {
  const pause = (situation: Situation) => reconcile({ rollout: { trial }, spec: { paused: true }, ...situation });
  const reverted = { templateHashes: { Voters: 'old', Readers: 'old' } };
  for (const observed of [{}, reverted]) {
    const { plan, status } = pause({ set: holdingNew, observed });
    assert.match(plan.blockers[0]!, /StatefulSet db holds an unproven pod template/);
    assert.match(findCondition(status, 'Paused').message, /StatefulSet db holds an unproven pod template/);
  }
  assert.match(
    pause({ instances: { 2: down(2, 'now', 5, crashing) } }).plan.blockers[0]!,
    /db-2 is down with an unproven/,
  );
  assert.deepEqual(pause({}).plan.blockers, []);
  assert.deepEqual(
    pause({ instances: [0, 1, 2].map((ordinal) => ({ pod: pod(ordinal, 'now', 60) })) }).plan.blockers,
    [],
  );
});

test('a slow pull continues, but no trial does once another voter is down', () => {
  const pulling = down(2, 'now', 1800, { phase: 'Pending' });
  assert.equal(reconcile({ rollout: { trial }, instances: { 2: pulling } }).step, 'Wait');
  assert.equal(reconcile({ instances: { 2: pulling, 1: down(1, 'old', 1) } }).step, 'DeletePod db-2');
  assert.equal(
    reconcile({ rollout: { trial }, instances: { 2: down(2, 'now', 1, unschedulable), 1: down(1, 'old', 1) } }).step,
    'TrialFailed db-2',
  );
});

test('two voters retry only after an edit or a requested restart', () => {
  const halted = { ...failed(-9000), voters: 2 };
  assert.match(reconcile(halted).plan.reason, /change spec\.restartedAt/);
  assert.equal(reconcile({ ...halted, set: { restartedAt: ago(0) } }).step, 'TrialStarted db-1');
  const edited = reconcile({ ...halted, observed: { templateHashes: { Voters: 'next', Readers: 'next' } } });
  assert.deepEqual([edited.step, edited.status.failedTemplate], ['TrialStarted db-1', undefined]);
});

test('a single voter restarts only after the test Job, unless that lacks capacity', () => {
  const testing = (templateTest: NonNullable<Observed['templateTest']>) =>
    reconcile({ voters: 1, rollout: { testingSince: ago(9000) }, observed: { templateTest } });
  assert.equal(reconcile({ voters: 1, observed: { templateTest: { kind: 'NoPod' } } }).step, 'TestingTemplate db');
  assert.equal(testing({ kind: 'Running' }).step, 'Wait');
  assert.partialDeepStrictEqual(testing({ kind: 'Failing', ...failedTemplate }), {
    step: 'Wait',
    status: { failedTemplate },
  });
  assert.equal(testing({ kind: 'Passed' }).step, 'TrialStarted db-0');
  assert.equal(testing({ kind: 'StandInRunning' }).step, 'TrialStarted db-0');
  assert.equal(testing({ kind: 'NoCapacity' }).step, 'TrialStarted db-0');
});

const settingsError = "spec.config.settings.scrub-interval: 'often' must be a duration";
const findCondition = ({ conditions }: RaftClusterStatus, type: string) =>
  conditions!.find((one) => one.type === type)!;

test('invalid settings start no trial, test or repair, and do not delay healing', () => {
  const observed = { settingsError, templateTest: { kind: 'NoPod' } } as const;
  for (const voters of [1, 3]) {
    const { step, held, status } = reconcile({ voters, observed });
    assert.deepEqual([step, held, status.failedTemplate?.reason], ['Wait', 'old', 'InvalidSettings']);
    assert.match(findCondition(status, 'Stalled').message, /'often'.*revert or fix the spec\.$/);
  }
  assert.equal(reconcile({ observed, instances: { 2: down(2, 'old', 400, crashing) } }).step, 'ReplacingMember db-2');
  assert.equal(reconcile({ observed, instances: { 2: down(2, 'now', 400, crashing) } }).step, 'DeletePod db-2');
});

test('invalid settings delete no pod if updates are manual', () => {
  const spec = { updateStrategy: { type: 'Manual' } } as const;
  const { step, held } = reconcile({
    spec,
    observed: { settingsError },
    instances: { 2: down(2, 'now', 60, crashing) },
  });
  assert.deepEqual([step, held], ['Wait', 'old']);
});

test('invalid settings also halt a rollout without a proven template', () => {
  const sets = { Voters: { ...votersSet, ...holdingNew }, Readers: null };
  assert.equal(reconcile({ observed: { sets } }).step, 'EvictPod db-2');
  assert.match(reconcile({ observed: { sets, settingsError } }).plan.reason, /'often'/);
});

test("settings block only the operator's own version, and otherwise cause a warning", () => {
  const pinned = (status: RaftClusterStatus, spec = {}, instances = {}) => {
    const result = reconcile({
      spec: { image: 'mirror', ...spec },
      status: { image: 'mirror', ...status },
      instances,
      observed: { settingsError },
    });
    return [result.step, findCondition(result.status, 'Degraded').reason];
  };
  const [blocked, warned] = [
    ['Wait', 'InvalidSettings'],
    ['TrialStarted db-2', 'InvalidSettings'],
  ];
  assert.deepEqual(pinned({ lastGoodImage: 'mirror', currentVersion: '1.0.0' }), blocked);
  assert.deepEqual(pinned({}, { version: '1.0.0' }), blocked);
  assert.deepEqual(pinned({ lastGoodImage: 'mirror', currentVersion: '0.9.0' }), warned);
  assert.deepEqual(pinned({ lastGoodImage: 'earlier', currentVersion: '1.0.0' }), warned);
  const rejected = { hash: 'now', reason: 'InvalidSettings', message: settingsError };
  assert.deepEqual(pinned({ failedTemplate: rejected }), blocked, 'the operator was upgraded since');
  assert.deepEqual(pinned({ failedTemplate: { ...rejected, hash: 'earlier' } }), warned);
  assert.deepEqual(pinned({}, {}, { 2: { pod: pod(2, 'now', 60) } }), ['TrialStarted db-1', 'AsExpected']);
});

test('a dead member is replaced after both templates, and condemns neither', () => {
  const [withOld, withNew] = [{ 2: down(2, 'old', 400, crashing) }, { 2: down(2, 'now', 400, crashing) }];
  const repair = { trial: { repairing: ['db-2'], since: ago(0) } };
  assert.equal(reconcile({ instances: withOld }).step, 'RepairStarted db-2');
  assert.equal(reconcile({ instances: withOld, rollout: repair, set: holdingNew }).step, 'DeletePod db-2');
  const { status } = reconcile({ instances: withNew, rollout: repair });
  assert.equal(status.failedTemplate, undefined);
  assert.equal(reconcile({ instances: withNew, rollout: status.rollout! }).step, 'DeletePod db-2');
  assert.equal(reconcile({ instances: withOld, rollout: status.rollout! }).step, 'ReplacingMember db-2');
});

test('a member keeps its volume during its trial, even after the healing timeout', () => {
  const instances = { 1: { pod: pod(1, 'now', 900) }, 2: down(2, 'now', 400, crashing) };
  assert.equal(reconcile({ instances, rollout: { trial, failures: 4 } }).step, 'Wait');
});

test('the spec applies directly with Manual, and if the proven image lacks the data format', () => {
  assert.equal(reconcile({ spec: { updateStrategy: { type: 'Manual' } } }).held, 'now');
  assert.equal(reconcile({ status: { dataFormat: 2 } }).held, 'now');
});

test('the template of an earlier operator is proven only if members are healthy with it', () => {
  const proven = (templateHash: string) =>
    reconcile({ observed: { sets: { Voters: { ...votersSet, templateHash }, Readers: null } } }).proven;
  assert.deepEqual([proven('old'), proven('halted')], ['old', undefined]);
});

test('an additional pod without capacity neither delays a trial nor competes with it', () => {
  const growing = {
    spec: { replicas: 4 },
    instances: {
      3: { ...down(3, 'old', 60, unschedulable), volume: volumeOf(3, { incarnation: null, clusterId: null }) },
    },
  };
  assert.partialDeepStrictEqual(reconcile(growing), { step: 'TrialStarted db-2', desired: { minAvailable: 2 } });
  assert.partialDeepStrictEqual(reconcile({ ...growing, rollout: { trial } }).action, {
    kind: 'ScaleSet',
    replicas: 3,
  });
});

const withoutQuorum = (instance: (ordinal: number) => Partial<ObservedInstance>): Situation => ({
  instances: [0, 1, 2].map(instance),
  observed: { configuration: null },
});

test('a corrected Secret reaches one pod at a time, although no quorum responds', () => {
  const peers = withoutQuorum((ordinal) => ({
    ...down(ordinal, 'old', 60),
    report: { kind: 'Responded', status: reportedStatusOf(ordinal, { leader: 0 }) },
  }));
  const clients = withoutQuorum(() => ({
    report: { kind: 'Unreachable', error: 'certificate has expired', tlsFailure: 'Certificate' },
  }));
  for (const [expired, step] of [
    [peers, 'DeletePod db-0'],
    [clients, 'EvictPod db-0'],
  ] as const) {
    assert.equal(reconcile(expired).step, 'RepairStarted db-0, db-1, db-2');
    const repairing = { ...expired, rollout: reconcile(expired).status.rollout!, set: holdingNew };
    assert.equal(reconcile(repairing).step, step);
    assert.equal(reconcile({ ...repairing, instances: { ...expired.instances, 0: down(0, 'now', 1) } }).step, 'Wait');
  }
});

test('a hibernated cluster resumes with an edit, unless that is known to fail', () => {
  const stopped = { ...withoutQuorum(() => ({ pod: null, report: null })), set: { replicas: 0 } };
  const status = { hibernation: { replicas: 3, readReplicas: 0 } };
  const { rollout } = reconcile({ ...stopped, status }).status;
  assert.partialDeepStrictEqual(reconcile({ ...stopped, status, rollout: rollout! }), {
    step: 'ScaleSet db',
    held: 'now',
  });
  assert.partialDeepStrictEqual(reconcile({ ...stopped, ...failed(-9000), status }), {
    step: 'ScaleSet db',
    held: 'old',
  });
});

test('a healthy member that loses its pod during a repair returns with the proven template', () => {
  const rollout = reconcile({ instances: { 2: down(2, 'old', 400, crashing) } }).status.rollout!;
  const [gone, starting] = [{ pod: null, report: null }, down(2, 'now', 5)];
  assert.equal(reconcile({ rollout, instances: { 2: gone } }).held, 'now');
  assert.equal(
    reconcile({ rollout, instances: { 2: starting, 1: gone }, observed: { configuration: null } }).held,
    'old',
  );
  const extended = reconcile({ rollout, instances: { 2: starting, 1: down(1, 'old', 400, crashing) } }).status.rollout!;
  assert.equal(reconcile({ rollout: extended, instances: { 2: starting, 1: gone } }).held, 'now');
});

test('a template that has failed does not interrupt a member that is pulling its image', () => {
  const pulling = {
    voters: 1,
    instances: [down(0, 'old', 90, { phase: 'Pending' })],
    observed: { configuration: null },
  };
  assert.equal(reconcile({ ...pulling, ...failed(-9000) }).step, 'Wait');
  assert.equal(
    reconcile({ ...failed(-9000), instances: { 2: down(2, 'old', 90, crashing) } }).step,
    'RepairStarted db-2',
  );
});

test('a trial fails if no scheduler handles its pod', () => {
  const { step, status } = reconcile({
    rollout: { trial },
    instances: { 2: down(2, 'now', 60, { phase: 'Pending', node: null }) },
  });
  assert.equal(step, 'TrialFailed db-2');
  assert.match(status.failedTemplate!.message, /schedulerName/);
});

test('a trial tolerates mount errors for two minutes', () => {
  assert.equal(reconcile({ rollout: { trial }, instances: { 2: failMount(2, 119) } }).step, 'Wait');
});

test('a missing key of a Secret fails a trial after 30 s', () => {
  const warning = warnPending(
    'FailedMount',
    'MountVolume.SetUp failed for volume "ca" : references non-existent secret key: ca.crt',
  );
  const instances = { 2: { ...down(2, 'now', 30, { phase: 'Pending' }), warning } };
  assert.equal(reconcile({ rollout: { trial }, instances }).step, 'TrialFailed db-2');
});

test('a volume that fails in two trials counts against the template', () => {
  const instances = { 2: failMount(2, 120) };
  const first = reconcile({ rollout: { trial }, instances });
  assert.equal(first.step, 'TrialInterrupted db');
  assert.equal(reconcile({ rollout: { ...first.status.rollout, trial }, instances }).step, 'TrialFailed db-2');
});

test("an earlier member's failed repair does not cost another member its volume", () => {
  const failedRepair = { failures: 1, retryAt: ago(-600), message: 'EIO' };
  const updated = { pod: pod(2, 'now', 60) };
  const rollout = reconcile({ rollout: { trial, failedRepair }, instances: { 2: updated } }).status.rollout!;
  const instances = { 2: updated, 1: down(1, 'old', 400, crashing) };
  assert.equal(reconcile({ rollout, instances }).step, 'RepairStarted db-1');
});

test('without a proven template, members that find no leader are not restarted with a failed template', () => {
  const { instances } = withoutQuorum((ordinal) => ({
    ...down(ordinal, 'old', 60),
    report: { kind: 'Responded', status: reportedStatusOf(ordinal, { leader: 0 }) },
  }));
  const observed = { configuration: null, sets: { Voters: { ...votersSet, ...holdingNew }, Readers: null } };
  assert.equal(reconcile({ instances: instances!, observed }).step, 'DeletePod db-0');
  assert.equal(
    reconcile({ instances: { ...instances, 2: down(2, 'now', 900, unschedulable) }, observed }).step,
    'Wait',
  );
});

test('voters without a proven template keep running after the template has failed on a read replica', () => {
  const Readers = { ...votersSet, replicas: 1, templateHash: 'old', proven: { hash: 'old', format: 1 } };
  const { action } = reconcile({
    ...failed(60),
    voters: 1,
    spec: { readReplicas: 1 },
    status: { failedTemplate, target: { replicas: 1, readReplicas: 1, generation: 1 } },
    observed: { sets: { Voters: { ...votersSet, ...holdingNew, replicas: 1 }, Readers } },
  });
  assert.equal(action, null);
});

test('a container that has exited is an error before the kubelet reports a crash loop', () => {
  const instances = { 2: down(2, 'now', 30, { exitMessage: 'EIO' }) };
  assert.equal(reconcile({ rollout: { trial }, instances }).step, 'TrialFailed db-2');
});

test('with one or two voters, a mount failure that lasts 30 s fails the first trial', () => {
  for (const voters of [1, 2]) {
    const after = (seconds: number) =>
      reconcile({
        voters,
        rollout: { trial: { ...trial, member: 'db-0' } },
        instances: [failMount(0, seconds)],
        observed: { configuration: null },
      });
    assert.deepEqual([after(29).step, after(30).step], ['Wait', 'TrialFailed db-0']);
    assert.match(after(30).status.failedTemplate!.message, /applyFSGroup/);
    const reverting = { voters, ...failed(60), instances: [failMount(0, 30)], observed: { configuration: null } };
    assert.equal(reconcile(reverting).step, 'DeletePod db-0');
  }
});

test('a resize during a halted rollout restarts the member with the proven template, and says why', () => {
  const volume = volumeOf(2, { resizePendingSinceMs: startMs - 600_000 });
  const { step, held, plan } = reconcile({ ...failed(60), instances: { 2: { volume } } });
  assert.deepEqual([step, held], ['EvictPod db-2', 'old']);
  assert.match(plan.reason, /the volume was expanded/);
});

test('a rollout includes a surplus voter whose successor lacks capacity', () => {
  const peers = [1, 2, 4].map((id) => peerOf(id));
  const serving = (ordinal: number): ObservedInstance =>
    instanceOf(ordinal, {
      pod: pod(ordinal, 'old', 9000),
      report: { kind: 'Responded', status: reportedStatusOf(ordinal, { peers, last_index: 9 }) },
    });
  const volume = volumeOf(2, { clusterId: null, memberId: null, incarnation: null });
  const instances = [
    serving(0),
    serving(1),
    instanceOf(2, { ...down(2, 'old', 400, unschedulable), volume }),
    serving(3),
  ];
  const configuration = { ...configurationOf(3), members: [0, 1, 3].map((ordinal) => memberOf(ordinal)) };
  const scaleIn = {
    status: { members: [] },
    set: { replicas: 4, ...holdingNew },
    observed: { instances, configuration },
  };
  assert.equal(reconcile({ ...scaleIn, set: { replicas: 4 } }).step, 'TrialStarted db-3');
  assert.equal(reconcile({ ...scaleIn, rollout: { trial: { ...trial, member: 'db-3' } } }).step, 'EvictPod db-3');
});

/** Reconciles during a repair of five voters that serve with an expired client certificate, except for `instances`. */
function repairFive(instances: Situation['instances'], { rollout, observed }: Situation = {}) {
  const repairing = [0, 1, 2, 3, 4].map((ordinal) => `db-${ordinal}`);
  return reconcile({
    voters: 5,
    instances: { ...Object.fromEntries(repairing.map((_, ordinal) => [ordinal, expired])), ...instances },
    rollout: { ...rollout, trial: { repairing, since: ago(60) } },
    set: holdingNew,
    observed: { configuration: null, ...observed },
  });
}

test('a repair stops no serving member while its first pod is starting or failing', () => {
  for (const first of [
    down(0, 'now', 20, { phase: 'Pending', waitingReason: 'ImagePullBackOff' }),
    down(0, 'now', 20, { phase: 'Pending' }),
    down(0, 'now', 20, unschedulable),
    down(0, 'now', 20, crashing),
    { ...expired, pod: pod(0, 'now', 20) },
  ])
    assert.partialDeepStrictEqual(repairFive({ 0: first }), { step: 'Wait', held: 'old' });
  assert.equal(repairFive({ 0: down(0, 'now', 30, crashing) }).step, 'RepairFailed db');
});

test('a failing repair of one of two voters spares the other, which has become unready without its quorum', () => {
  const { step, held } = reconcile({
    voters: 2,
    instances: [down(0, 'now', 20, crashing), { ...down(1, 'old', 400), ...expired }],
    rollout: { trial: { repairing: ['db-0', 'db-1'], since: ago(60) } },
    set: holdingNew,
    observed: { configuration: null },
  });
  assert.deepEqual([step, held], ['Wait', 'old']);
});

test('a retried repair begins with a member that has a certificate error, even if it is unready', () => {
  const failedRepair = { failures: 1, retryAt: ago(0), message: 'EIO' };
  const instances = [down(0, 'old', 400, crashing), { ...down(1, 'old', 400), ...expired }];
  assert.equal(repairFive(instances, { rollout: { failedRepair } }).step, 'DeletePod db-1');
});

test('a failed repair of serving members continues the delays of the failed trials', () => {
  const { status } = repairFive({ 0: down(0, 'now', 30, crashing) }, { rollout: { failures: 3, retryAt: ago(60) } });
  assert.partialDeepStrictEqual(status.rollout, { failures: 4, retryAt: ago(-480) });
});

test('a member that fails with every template does not keep a repair from the others', () => {
  const failedRepair = { failures: 1, retryAt: ago(0), message: 'EIO' };
  const dead = { 0: down(0, 'old', 400, crashing) };
  assert.equal(repairFive(dead).step, 'DeletePod db-0');
  assert.equal(repairFive(dead, { rollout: { failedRepair } }).step, 'EvictPod db-1');
  const pdb = { minAvailable: 4, disruptionsAllowed: 0 };
  assert.equal(repairFive(dead, { rollout: { failedRepair }, observed: { pdb } }).step, 'DeletePod db-0');
  const oneRepaired = { 0: down(0, 'now', 40, crashing), 1: { pod: pod(1, 'now', 40) } };
  assert.equal(repairFive(oneRepaired, { observed: { configuration: configurationOf(5) } }).step, 'EvictPod db-2');
});

test('a repair does not retry a failed template on the only voter while it serves', () => {
  const single = { voters: 1, instances: [expired], observed: { configuration: null } };
  assert.equal(reconcile(single).step, 'RepairStarted db-0');
  const { step, status } = reconcile({ ...single, ...failed(-9000) });
  assert.equal(step, 'Wait');
  assert.match(status.conditions!.find(({ type }) => type === 'Stalled')!.message, /change spec\.restartedAt/);
});

test('with one or two serving voters, only an edit repeats a failed repair', () => {
  for (const voters of [1, 2]) {
    const serving = { voters, instances: [expired, expired], observed: { configuration: null } };
    const failRepair = (instances: Partial<ObservedInstance>[]): Situation => {
      const rollout = reconcile({ ...serving, instances }).status.rollout!;
      const exits = down(0, 'now', 30, { exitMessage: 'exec format error' });
      const { failedRepair } = reconcile({ ...serving, rollout, instances: [exits, expired] }).status.rollout!;
      return { ...serving, rollout: { failedRepair: { ...failedRepair!, retryAt: ago(0) } } };
    };
    const wereDown = failRepair([down(0, 'old', 400, crashing), down(1, 'old', 400, crashing)]);
    assert.match(reconcile(wereDown).step, /^RepairStarted db-0/);
    const halted = failRepair(serving.instances);
    const { step, plan } = reconcile(halted);
    assert.equal(step, 'Wait');
    assert.match(plan.blockers.join(), /exec format error.*change spec\.restartedAt/);
    assert.match(reconcile({ ...halted, set: { restartedAt: ago(0) } }).step, /^RepairStarted db-0/);
  }
});

test('Degraded names the rejected pod of a test, a trial or a repair', () => {
  const warning = 'pods "db-2" is forbidden: maximum memory usage per Container is 1Gi';
  const refused = { 2: { pod: null, report: null, warning: warnRefused(warning) } };
  const afterTrial = reconcile({ instances: refused, rollout: { trial }, set: holdingNew }).status;
  const afterRepair = reconcile({
    instances: refused,
    rollout: { trial: { repairing: ['db-2'], since: ago(900) } },
  }).status;
  const templateTest = { kind: 'Failing', reason: 'PodRefused', message: warning } as const;
  for (const { conditions } of [
    afterTrial,
    reconcile({ rollout: afterTrial.rollout!, status: { failedTemplate: afterTrial.failedTemplate } }).status,
    reconcile({ rollout: afterRepair.rollout!, instances: { 2: down(2, 'old', 20, crashing) } }).status,
    reconcile({ voters: 1, rollout: { testingSince: ago(60) }, observed: { templateTest } }).status,
  ]) {
    const { message } = conditions!.find(({ type }) => type === 'Degraded')!;
    assert.equal(message.split(warning).length - 1, 1, message);
  }
});

/** db-2 has been unready for hours, and the leader reports this progress for it. */
function lagging(
  templateHash: string,
  progress: Partial<ReturnType<typeof peerOf>>,
  instance: Partial<ObservedInstance> = {},
) {
  const peers = [peerOf(2), { ...peerOf(3), ...progress }];
  const report = { kind: 'Responded', status: reportedStatusOf(0, { peers, last_index: 9 }) } as const;
  return { 0: { report }, 2: { pod: pod(2, templateHash, 9000, { isReady: false }), ...instance } };
}

const lagCases: readonly (readonly [step: string, templateHash: string, situation: Situation])[] = [
  ['TrialFailed db-2', 'now', { rollout: { trial } }],
  ['TrialFailed db-2', 'now', {}],
  ['DeletePod db-2', 'now', failed(60)],
  ['RepairStarted db-2', 'old', {}],
  ['DeletePod db-2', 'old', withoutFallback],
];

test('a member that receives a snapshot is neither restarted nor counted against the template', () => {
  const timingOut = { report: { kind: 'Unreachable', error: 'timeout' } } as const;
  for (const [step, hash, situation] of lagCases) {
    for (const instance of [{}, timingOut]) {
      const receiving = reconcile({ ...situation, instances: lagging(hash, { state: 'Snapshot' }, instance) });
      assert.equal(receiving.step, 'Wait');
      assert.deepEqual(receiving.status.failedTemplate, situation.status?.failedTemplate);
    }
    const unheard = lagging(hash, { state: 'Snapshot', last_contact_ms: 60_000 });
    assert.equal(reconcile({ ...situation, instances: unheard }).step, step);
  }
});

test('a snapshot transfer holds a rollout for at most six hours', () => {
  for (const [step, hash, situation] of lagCases) {
    const after = (seconds: number) => {
      const instances = lagging(hash, { state: 'Snapshot' }, { pod: pod(2, hash, seconds, { isReady: false }) });
      return reconcile({ ...situation, instances }).step;
    };
    assert.equal(after(21_599), 'Wait');
    assert.equal(after(21_600), step);
  }
});

test('the time to catch up counts from the end of a snapshot transfer', () => {
  for (const [step, hash, situation] of lagCases) {
    const { members } = reconcile({ ...situation, instances: lagging(hash, { state: 'Snapshot' }) }).status;
    const after = (seconds: number, state: 'Probe' | 'Snapshot') =>
      reconcile({
        ...situation,
        instances: lagging(hash, { state }),
        status: { ...situation.status, members },
        observed: { nowMs: startMs + seconds * 1000 },
      });
    assert.equal(after(59, 'Probe').step, 'Wait');
    assert.equal(after(600, 'Probe').step, step);
    assert.deepEqual(after(29, 'Snapshot').status.members, members, 'a transfer causes few status writes');
    assert.equal(after(30, 'Snapshot').status.members?.[2]?.snapshotSeenAt, ago(-30));
  }
});

const raised = { set: { hasRaisedRequest: true }, rollout: { trial } } as const;
const isStalled = ({ conditions }: RaftClusterStatus) =>
  conditions?.find(({ type }) => type === 'Stalled')?.status === 'True';

test('a raised request gets ten minutes for a node, which never double, and then fails persistently', () => {
  const after = (seconds: number, failures = 0) =>
    reconcile({ ...raised, rollout: { trial, failures }, instances: { 2: down(2, 'now', seconds, unschedulable) } });
  assert.equal(after(599).step, 'Wait');
  assert.equal(after(599).status.failedTemplate, undefined);
  assert.equal(after(600).step, 'TrialFailed db-2');
  assert.ok(isStalled(after(600).status));
  assert.equal(after(600, 3).status.rollout?.failures, 4);
});

test('no other unschedulable pod gets ten minutes, and a second failure ends the wait', () => {
  const crowded = { ...unschedulable, unschedulable: { causes: ['AntiAffinity'], message: '' } } as const;
  for (const situation of [
    { rollout: { trial }, instances: { 2: down(2, 'now', 30, unschedulable) } },
    { ...raised, instances: { 2: down(2, 'now', 30, crowded) } },
    { ...raised, instances: { 1: down(1, 'old', 1), 2: down(2, 'now', 1, unschedulable) } },
  ])
    assert.partialDeepStrictEqual(reconcile(situation), {
      step: 'TrialFailed db-2',
      status: { rollout: { failures: 1 } },
    });
});

test('the only voter serves for ten minutes while the test Job awaits a node, without a progress deadline', () => {
  const after = (seconds: number) =>
    reconcile({
      voters: 1,
      rollout: { testingSince: ago(seconds) },
      observed: { templateTest: { kind: 'AwaitsNode', otherwise: { kind: 'NoCapacity' } } },
    });
  assert.match(after(599).plan.reason, /waiting for a node/);
  assert.deepEqual(after(599).withoutDeadline, after(599).plan.blockers);
  assert.equal(after(600).step, 'TrialStarted db-0');
});

test('the only voter keeps serving if no node ever suits the pod, although one was announced', () => {
  const otherwise = { kind: 'Failing', reason: 'Unschedulable', message: 'no such pool' } as const;
  const observed = { templateTest: { kind: 'AwaitsNode', otherwise } } as const;
  const after = (seconds: number) => reconcile({ voters: 1, rollout: { testingSince: ago(seconds) }, observed });
  assert.equal(after(599).status.failedTemplate, undefined);
  assert.partialDeepStrictEqual(after(600), { step: 'Wait', status: { failedTemplate: { message: 'no such pool' } } });
});

test('a member that is starting or exiting has not lost its data', () => {
  for (const reason of ['Starting', 'Stopped'] as const) {
    const parked = (ordinal: number, hash: string): Partial<ObservedInstance> => ({
      ...down(ordinal, hash, 1),
      report: { kind: 'Responded', status: reportedStatusOf(ordinal, { state: 'Parked', reason }) },
    });
    assert.equal(reconcile({ rollout: { trial }, instances: { 2: parked(2, 'now') } }).step, 'Wait');
    const members = [0, 1, 2].map((n) => ({
      name: `db-${n}`,
      incarnation: `i${n}`,
      role: 'Follower' as const,
      ready: false,
    }));
    const instances = { 1: parked(1, 'old'), 2: parked(2, 'old') };
    const after = (seconds: number) =>
      reconcile({ instances, status: { members }, observed: { configuration: null, nowMs: startMs + seconds * 1000 } })
        .step;
    assert.deepEqual([after(0), after(300)], ['Wait', 'QuorumLost db']);
  }
});

test("the test Job is not confined to a local disk's node, where it may not fit beside the voter", () => {
  const affinity = { nodeSelectorTerms: [] };
  const isConfined = (disk: Disk): boolean => {
    const instances = { 0: { volume: volumeOf(0, { disk }) } };
    const { desired } = reconcile({ ...raised, voters: 1, rollout: { testingSince: ago(1) }, instances });
    return JSON.stringify(desired).includes('nodeSelectorTerms');
  };
  const local = { kind: 'InNode', node: 'node-0', isNodeGone: false, affinity } as const;
  assert.ok(isConfined({ kind: 'OnNetwork', affinity }));
  assert.ok(!isConfined(local));
});

test('a scale-down during a wait for capacity costs no quorum', () => {
  for (const replicas of [1, 2]) {
    const scaleDown = (waiting: number) => {
      const instances = ledInstances(
        [waiting, down(waiting, 'now', 599, unschedulable)],
        ...[0, 1, 2].map((n): [number, Partial<ObservedInstance>] => [n, { pod: pod(n, 'old', 9000) }]),
      );
      const rollout = { trial: { ...trial, member: `db-${waiting}` } };
      return reconcile({ spec: { replicas }, set: { ...raised.set, replicas: 3 }, rollout, observed: { instances } });
    };
    assert.equal(scaleDown(2).step, 'TrialFailed db-2', 'the remaining voters do not try the request');
    const { action, plan } = scaleDown(replicas - 1);
    assert.equal(action, null);
    assert.match(plan.blockers.join(), /db-2 is not removed yet/);
  }
});

test('a trial that has not evicted its member yields to the resize that a new member needs', () => {
  const { cluster_id: _, member_id: __, ...status } = reportedStatusOf(3, { state: 'Parked', reason: 'NoData' });
  const report = { kind: 'Responded', status } as const;
  const resizing = { canExpand: true, capacityBytes: 1, resizePendingSinceMs: startMs - 600_000 };
  const volume = volumeOf(3, { clusterId: null, memberId: null, ...resizing });
  const situation = { spec: { replicas: 4 }, instances: { 3: { report, volume } } };
  assert.equal(reconcile({ ...situation, rollout: { trial }, set: holdingNew }).step, 'TrialInterrupted db');
  assert.equal(reconcile(situation).step, 'DeletePod db-3');
  const instances = { ...situation.instances, 2: { pod: pod(2, 'old', 9000, { deletionDueMs: startMs }) } };
  assert.equal(reconcile({ ...situation, instances, rollout: { trial }, set: holdingNew }).step, 'Wait');
});

test("a trial continues while a new member's volume resizes online, or after that pod has restarted", () => {
  const { cluster_id: _, member_id: __, ...status } = reportedStatusOf(3, { state: 'Parked', reason: 'NoData' });
  for (const [resizeSeconds, podSeconds] of [
    [299, 9000],
    [600, 100],
  ] as const) {
    const resizing = { canExpand: true, capacityBytes: 1, resizePendingSinceMs: startMs - resizeSeconds * 1000 };
    const volume = volumeOf(3, { clusterId: null, memberId: null, ...resizing });
    const instances = { 3: { pod: pod(3, 'old', podSeconds), report: { kind: 'Responded', status }, volume } } as const;
    assert.equal(
      reconcile({ spec: { replicas: 4 }, instances, rollout: { trial }, set: holdingNew }).step,
      'EvictPod db-2',
    );
  }
});

test('a repair fails if its template leaves an additional pod without capacity, so that it does not repeat at once', () => {
  const { step } = reconcile({
    spec: { replicas: 4 },
    instances: { 3: down(3, 'now', 20, unschedulable) },
    rollout: { trial: { repairing: ['db-3'], since: ago(60) } },
    set: holdingNew,
  });
  assert.equal(step, 'RepairFailed db');
});

test('a rejection of the pod counts against the new template only from the start of the trial', () => {
  const instances = {
    2: { pod: null, report: null, warning: warnRefused('pods "db-2" is forbidden: exceeded quota') },
  };
  const failuresAfter = (seconds: number) =>
    reconcile({ instances, rollout: { trial: { ...trial, since: ago(seconds) } }, set: holdingNew }).status.rollout
      ?.failures;
  assert.deepEqual([failuresAfter(1), failuresAfter(900)], [undefined, 1]);
});

const interrupted = (why: string) => `TrialInterrupted: Interrupted the trial of the new pod template: ${why}`;

test('a trial passes once its member has served with the new template for minReadySeconds', () => {
  const waiting = 'the rollout is waiting until db-2 has been ready for 5 s';
  check(superviseRollout, { rollout: { trial } }, [
    [{}, null],
    [{ instances: { 2: { pod: pod(2, 'old', 9000, { deletionDueMs: startMs }) } } }, waiting],
    [{ instances: { 2: { pod: pod(2, 'now', 4) } } }, waiting],
    [{ instances: { 2: { pod: pod(2, 'now', 5, { isReady: false }) } } }, waiting],
    [{ instances: { 2: down(2, 'now', 5, crashing) } }, 'pod db-2 cannot start: CrashLoopBackOff'],
    [{ instances: { 2: { pod: pod(2, 'now', 5) } } }, 'TrialPassed: db-2 is healthy with the new pod template'],
  ]);
});

test('a trial ends without a verdict if its member leaves, or is down before its restart', () => {
  check(superviseRollout, { rollout: { trial } }, [
    [{ voters: 2 }, interrupted('db-2 was removed')],
    [{ spec: { replicas: 2 } }, interrupted('db-2 is stopping')],
    [hibernating, interrupted('db-2 is stopping')],
    [{ instances: { 2: down(2, 'old', 1) } }, interrupted('db-2 is not healthy')],
    [{ instances: { 1: down(1, 'old', 1), 2: down(2, 'now', 1) } }, interrupted('db-1 is unavailable')],
  ]);
});

test("a fault of the member's node or data counts only with the new template, and fails it the second time", () => {
  const faults: Record<string, Situation> = {
    'other data': { instances: { 2: { ...down(2, 'old', 1), volume: volumeOf(2, { incarnation: 'other' }) } } },
    removed: { observed: { configuration: configurationOf(2) } },
    corrupt: { observed: { comparison: { kind: 'Differs', members: ['db-2'], isDecided: true } } },
    'lost node': { instances: { 2: down(2, 'old', 1, lostNode) } },
  };
  for (const [name, fault] of Object.entries(faults)) {
    const subject = fault.instances?.[2];
    const after = (templateHash: string, failures: number) => {
      const instances = { 2: { ...subject, pod: { ...(subject?.pod ?? pod(2, 'old', 1)), templateHash } } };
      const { step, status } = reconcile({ ...fault, instances, rollout: { trial, failures } });
      return [step, status.rollout?.failures];
    };
    assert.deepEqual(after('old', 1), ['TrialInterrupted db', 1], name);
    assert.deepEqual(after('now', 0), ['TrialInterrupted db', 1], name);
    assert.deepEqual(after('now', 1), ['TrialFailed db-2', 2], name);
  }
});

test("beside a single voter, a lost node, lost data and a read replica's mount error still pass as a coincidence", () => {
  const onLostNode = down(0, 'now', 200, { phase: 'Pending', ...lostNode });
  const excused = (name: string) => interrupted(`the node or the volume of ${name} has failed`);
  check(superviseRollout, { voters: 1, rollout: { trial: { ...trial, member: 'db-0' } } }, [
    [{ instances: [{ ...failMount(0, 120), ...onLostNode }], observed: { configuration: null } }, excused('db-0')],
    [{ instances: [{ pod: pod(0, 'now', 1), ...reporting(0, { incarnation: 'other' }) }] }, excused('db-0')],
    [{ reader: failMount(0, 120), rollout: { trial: { ...trial, member: 'db-read-0' } } }, excused('db-read-0')],
  ]);
});

test("the last read replica's trial passes once it has proven the template of its own StatefulSet", () => {
  check(superviseRollout, { rollout: { trial: { ...trial, member: 'db-read-0' } } }, [
    [{ reader: { pod: pod(0, 'now', 4) } }, 'the rollout is waiting until db-read-0 has been ready for 5 s'],
    [{ reader: { pod: pod(0, 'now', 5) } }, 'TrialPassed: db-read-0 is healthy with the new pod template'],
  ]);
});
