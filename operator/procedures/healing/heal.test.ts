/** Tests when a lost member is replaced. decide.test.ts checks that replacement preserves the invariants. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { stopRefusal } from '../../gate/stopping.ts';
import { classifyUnschedulable } from '../../observe/pods/pod-causes.ts';
import {
  configurationOf,
  instanceOf,
  ledInstances,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import { warnPending } from '../../observe/testing/warnings.ts';
import type { Observed, ObservedInstance, VolumeView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { endangeredData } from '../../view/last-copy.ts';
import { testRule } from '../testing/rule-cases.ts';
import { heal } from './heal.ts';

const minutesAgo = (minutes: number): string => new Date(startMs - minutes * 60_000).toISOString();

const warnUntilNow = (reason: string, note: string, sinceMs = 0) => warnPending(reason, note, sinceMs, startMs);

/** Three members, of which db-2 has been lost for this many minutes and has the given instance changes. */
function losing(
  instance: Partial<ObservedInstance>,
  sinceMinutes: number,
  status: RaftClusterStatus = {},
  spec: RaftClusterSpecInput = {},
): Observed {
  const members = [{ name: 'db-2', role: 'Follower' as const, ready: false, lostSince: minutesAgo(sinceMinutes) }];
  const silent = { ...peerOf(3), match: 2, state: 'Probe' as const, last_contact_ms: null };
  const leader = reportedStatusOf(0, { peers: [peerOf(2), silent], last_index: 9 });
  const instances = ledInstances(
    [0, { report: { kind: 'Responded', status: leader } }],
    [2, { pod: podOf(2, { isReady: false, createdMs: 0 }), report: null, ...instance }],
  );
  return settledOf(spec, { members, ...status }, { instances });
}

const replaced = (observed: Observed): string | null => {
  const { action } = decide(viewOf(observed));
  return action?.kind === 'Record' ? (action.status.replacing?.name ?? null) : null;
};
const whyNot = (observed: Observed): string => {
  const { action, plan } = decide(viewOf(observed));
  assert.equal(action, null, plan.reason);
  return plan.blockers.join('; ');
};

const crashing: Partial<ObservedInstance> = {
  pod: podOf(2, { isReady: false, createdMs: 0, waitingReason: 'CrashLoopBackOff' }),
};

test('a crashing member is replaced after the timeout if others with the same template are healthy', () => {
  assert.match(whyNot(losing(crashing, 4)), /^pod db-2 cannot start: CrashLoopBackOff; it has 300 s to recover/);
  assert.equal(replaced(losing(crashing, 6)), 'db-2');
  assert.equal(replaced(losing(crashing, 4, {}, { healing: { notReadyAfterSeconds: 60 } })), 'db-2');
});

test('a member that is opening its data gets a longer timeout, unless it crashes', () => {
  const opening: Partial<ObservedInstance> = {
    pod: podOf(2, { isReady: false, createdMs: 0 }),
    report: { kind: 'Unreachable', error: 'it is still opening its data', isOpening: true },
  };
  assert.match(whyNot(losing(opening, 59)), /db-2 is not replaced: .* it is running and still opening its data/);
  assert.equal(replaced(losing(opening, 61)), 'db-2');
  assert.equal(replaced(losing({ ...opening, report: { kind: 'Unreachable', error: 'refused' } }, 6)), 'db-2');
  assert.equal(replaced(losing(crashing, 6)), 'db-2');
});

test('a new pod restarts the replacement timer', () => {
  const young = { pod: podOf(2, { isReady: false, createdMs: startMs - 60_000, waitingReason: 'CrashLoopBackOff' }) };
  assert.match(whyNot(losing(young, 60)), /has 300 s to recover/);
});

test('the timer restarts when the node returns or the pod advances', () => {
  const recentMs = startMs - 1000;
  for (const change of [{ node: { ...podOf(2).node!, readySinceMs: recentMs } }, { advancedMs: recentMs }]) {
    const pod = podOf(2, { isReady: false, createdMs: 0, ...change });
    assert.match(whyNot(losing({ pod }, 60)), /has 300 s to recover/);
  }
});

test('a member that has not started is replaced only if its own disk cannot be mounted', () => {
  const pod = podOf(2, { isReady: false, createdMs: 0, phase: 'Pending' });
  assert.equal(replaced(losing({ pod }, 60)), null);
  assert.equal(
    replaced(losing({ pod, warning: warnUntilNow('FailedCreatePodSandBox', 'Failed to create pod sandbox') }, 60)),
    null,
  );
  const warning = warnUntilNow('FailedMount', 'MountVolume.MountDevice failed for volume "pvc-1": bad superblock');
  assert.equal(replaced(losing({ pod, warning }, 60)), 'db-2');
  assert.equal(
    replaced(
      losing(
        { pod: { ...pod, containerProblem: { cause: 'Failing', message: 'container vault fails' } as const }, warning },
        60,
      ),
    ),
    null,
  );
});

test('a warning counts against the volume that it names, after a forced detachment, and never for a missing driver', () => {
  const pod = podOf(2, { isReady: false, createdMs: 0, phase: 'Pending' });
  const after = (minutes: number, note: string, reason = 'FailedMount') =>
    replaced(losing({ pod, warning: warnUntilNow(reason, note) }, minutes));
  assert.equal(after(6, 'MountVolume.SetUp failed for volume "pvc-1" : no such directory'), 'db-2');
  assert.equal(after(60, 'MountVolume.MountDevice failed for volume "pvc-10" : bad superblock'), null);
  assert.equal(after(14, 'Waiting for detach for volume "pvc-1"', 'FailedAttachVolume'), null);
  assert.equal(after(15, 'Waiting for detach for volume "pvc-1"', 'FailedAttachVolume'), 'db-2');
  assert.equal(
    after(
      60,
      'MountVolume.MountDevice failed for volume "pvc-1" : driver name x not found in the list of registered CSI drivers',
    ),
    null,
  );
});

test('a recorded replacement is canceled if the member gets a new chance before its removal', () => {
  const replacing = { name: 'db-2', memberID: '3', incarnation: volumeOf(2).incarnation!, since: minutesAgo(1) };
  assert.equal(decide(viewOf(losing(crashing, 60, { replacing }))).action?.kind, 'RemoveMember');
  const { action } = decide(viewOf(losing({ pod: podOf(2, { isReady: false }) }, 60, { replacing })));
  assert.ok(action?.kind === 'Record');
  assert.deepEqual(action.status, { replacing: undefined, replacements: undefined });
});

const {
  cluster_id: _,
  member_id: __,
  ...withoutData
} = reportedStatusOf(2, {
  state: 'Parked',
  reason: 'NoData',
  incarnation: 'new',
});
const emptied: Partial<ObservedInstance> = {
  report: { kind: 'Responded', status: withoutData },
  volume: volumeOf(2, { incarnation: 'new', clusterId: null, memberId: null }),
};
const earlier = (name: string, count: number, marker: { isExempt?: true } = {}) =>
  Array.from({ length: count }, (_, index) => ({ name, at: minutesAgo(10 + index), ...marker }));
const exempt = { isExempt: true } as const;

function readMarker(observed: Observed): boolean | undefined {
  const { action } = decide(viewOf(observed));
  assert.ok(action?.kind === 'Record' && action.status.replacing?.name === 'db-2');
  return action.status.replacements!.at(-1)!.isExempt;
}

test('a member whose volume was emptied is exempt from the limit, and does not use it up', () => {
  assert.equal(readMarker(losing(emptied, 0, { replacements: earlier('db-1', 2) })), true);
  assert.equal(readMarker(losing(crashing, 6, { replacements: earlier('db-1', 3, exempt) })), undefined);
});

test('a member is exempt three times per hour, and further replacements count', () => {
  const after = (...replacements: ReturnType<typeof earlier>) => losing(emptied, 0, { replacements });
  assert.equal(readMarker(after(...earlier('db-2', 2, exempt), ...earlier('db-1', 3, exempt))), true);
  assert.equal(readMarker(after(...earlier('db-2', 3, exempt))), undefined);
  assert.match(whyNot(after(...earlier('db-2', 3, exempt), ...earlier('db-2', 2))), /2 replacements in the last hour/);
  assert.equal(readMarker(after(...earlier('db-2', 2, exempt), { name: 'db-2', at: minutesAgo(61), ...exempt })), true);
});

test('exempt replacements are bounded even if an older CRD drops their marker', () => {
  assert.equal(readMarker(losing(emptied, 0, { replacements: earlier('db-2', 4) })), true);
  assert.match(whyNot(losing(emptied, 0, { replacements: earlier('db-2', 5) })), /5 replacements in the last hour/);
});

test('a local disk is exempt after its timer if its Node is deleted, but not if it is out of service', () => {
  const afterLoss = (minutes: number, node: { isNodeDeleted?: true }) => {
    const pod = podOf(2, { isReady: false, createdMs: 0, phase: 'Pending', node: null });
    const volume = volumeOf(2, { disk: { kind: 'InNode', node: 'node-2', isNodeGone: true, ...node } });
    const timers = { lostSince: minutesAgo(60), diskLostSince: minutesAgo(minutes) };
    const members = [{ name: 'db-2', role: 'Follower' as const, ready: false, ...timers }];
    return losing({ pod, volume }, 60, { members, replacements: earlier('db-1', 2) });
  };
  assert.equal(readMarker(afterLoss(6, { isNodeDeleted: true })), true);
  assert.match(whyNot(afterLoss(4, { isNodeDeleted: true })), /may still return/);
  assert.match(whyNot(afterLoss(6, {})), /maxReplacementsPerHour is 2/);
});

test('a damaged member is not exempt, because its volume still has data', () => {
  const report = { kind: 'Responded', status: reportedStatusOf(2, { state: 'Parked', reason: 'Damaged' }) } as const;
  assert.match(whyNot(losing({ report }, 0, { replacements: earlier('db-1', 2) })), /maxReplacementsPerHour is 2/);
});

test('replacements are limited per hour, and older ones do not count', () => {
  const before = (...minutes: number[]): RaftClusterStatus => ({
    replacements: minutes.map((ago) => ({ name: 'db-1', at: minutesAgo(ago) })),
  });
  const why = whyNot(losing(crashing, 6, before(10, 50)));
  assert.match(why, /db-2 is not replaced yet: 2 replacements in the last hour, and .*maxReplacementsPerHour is 2/);
  assert.equal(replaced(losing(crashing, 6, before(10, 61))), 'db-2');
  const { action } = decide(viewOf(losing(crashing, 6, before(10, 61))));
  assert.ok(action?.kind === 'Record');
  assert.deepEqual(
    action.status.replacements?.map(({ name, at }) => [name, at]),
    [
      ['db-1', minutesAgo(10)],
      ['db-2', minutesAgo(0)],
    ],
  );
});

test('a member is not replaced if a new volume would not help, and the plan says why', () => {
  const instances: readonly (readonly [Partial<ObservedInstance>, RegExp])[] = [
    [{ pod: null }, /because it has no pod \(if this persists, check the events of StatefulSet db\)/],
    [
      { pod: null, volume: volumeOf(2, { isLabelled: false, incarnation: null }) },
      /restore the label quorate\.dev\/cluster: db on its PersistentVolumeClaim data-db-2/,
    ],
    [
      { pod: podOf(2, { isReady: false, createdMs: 0, waitingReason: 'ImagePullBackOff' }) },
      /^pod db-2 cannot pull image quorate:1\.0\.0: ImagePullBackOff/,
    ],
    [
      {
        pod: podOf(2, {
          isReady: false,
          createdMs: 0,
          node: null,
          unschedulable: classifyUnschedulable('0/3 nodes have memory'),
        }),
      },
      /^pod db-2 cannot be scheduled: 0\/3 nodes have memory/,
    ],
    [
      {
        pod: podOf(2, { isReady: false, createdMs: 0, node: { ...podOf(2).node!, isReady: false } }),
      },
      /may still be running on node node-2: bring node node-2 back, taint it/,
    ],
  ];
  for (const [instance, why] of instances) assert.match(whyNot(losing(instance, 60)), why);
});

test('a member is not replaced while no other member runs its new template', () => {
  const observed = losing(crashing, 60);
  const instances = observed.instances.map((instance): ObservedInstance => {
    const { pod, name } = instance;
    return name === 'db-2' || pod === null ? instance : { ...instance, pod: { ...pod, templateHash: 'before' } };
  });
  assert.match(whyNot({ ...observed, instances }), /no other member is healthy with the same pod template/);
});

test('a member with a lost volume is replaced, or only reported if healing is disabled', () => {
  const pending = podOf(2, { isReady: false, createdMs: 0, node: null, phase: 'Pending' });
  assert.equal(replaced(losing({ pod: pending, volume: volumeOf(2, { phase: 'Lost' }) }, 6)), 'db-2');
  const why = whyNot(losing(crashing, 6, {}, { healing: { mode: 'Disabled' } }));
  assert.match(why, /spec\.healing\.mode is Disabled/);
});

const homeless = podOf(2, {
  isReady: false,
  createdMs: 0,
  node: null,
  unschedulable: classifyUnschedulable('0/3 nodes: volume node affinity'),
});
const withDisk = (disk: VolumeView['disk'], diskLostSince?: string): Observed => {
  const lost = { name: 'db-2', role: 'Follower' as const, ready: false, lostSince: minutesAgo(60) };
  const members = [{ ...lost, ...(diskLostSince === undefined ? {} : { diskLostSince }) }];
  return losing({ pod: homeless, volume: volumeOf(2, { disk }) }, 60, { members });
};

test('a network disk or an unknown disk is kept, however long its pod is unschedulable', () => {
  assert.match(
    whyNot(withDisk({ kind: 'OnNetwork' })),
    /^pod db-2 cannot be scheduled: 0\/3 nodes: volume node affinity; fix the cause/,
  );
  assert.match(
    whyNot(withDisk({ kind: 'NotKnown' })),
    /if its disk is lost, delete its PersistentVolumeClaim data-db-2 and its pod/,
  );
});

test('a local disk is abandoned once its node has been gone for the unavailability threshold', () => {
  const inNode = (isNodeGone: boolean) => ({ kind: 'InNode', node: 'n2', isNodeGone }) as const;
  assert.match(whyNot(withDisk(inNode(false))), /its disk is local to node n2$/);
  assert.match(whyNot(withDisk(inNode(true))), /node n2, which has its disk, may still return/);
  assert.match(whyNot(withDisk(inNode(true), minutesAgo(4))), /may still return/);
  assert.equal(replaced(withDisk(inNode(true), minutesAgo(6))), 'db-2');
});

test('a member that is parked as ForeignCluster keeps its volume, even if the cluster no longer lists it', () => {
  const status = reportedStatusOf(2, { state: 'Parked', reason: 'ForeignCluster', message: 'diverged', leader: 0 });
  const listed = losing({ report: { kind: 'Responded', status } }, 600, {}, { storage: { scaleDownPolicy: 'Delete' } });
  assert.match(whyNot(listed), /db-2 is not replaced: .*diverged; .*delete its PersistentVolumeClaim and its pod/);
  const configuration = listed.configuration!;
  const members = configuration.members.filter(({ name }) => name !== 'db-2');
  assert.match(whyNot({ ...listed, configuration: { ...configuration, members } }), /is retained: delete it/);
});

test('a mount error after a long wait for the attachment gets two minutes to pass', () => {
  const pod = podOf(2, { isReady: false, createdMs: 0, phase: 'Pending' });
  const note = 'MountVolume.MountDevice failed for volume "pvc-1" : no device yet';
  const after = (seconds: number) =>
    replaced(losing({ pod, warning: warnUntilNow('FailedMount', note, startMs - seconds * 1000) }, 9));
  assert.deepEqual([after(119), after(120)], [null, 'db-2']);
});

test('an unknown warning about the disk is quoted with advice, and the member keeps its volume', () => {
  const pod = podOf(2, { isReady: false, createdMs: 0, phase: 'Pending' });
  const observed = losing({ pod, warning: warnUntilNow('VolumeWarmingUp', 'Copying blocks for volume "pvc-1"') }, 600);
  assert.equal(replaced(observed), null);
  assert.match(whyNot(observed), /Copying blocks.*if its disk is lost, delete its PersistentVolumeClaim data-db-2/);
});

test('a member keeps its volume while the storage driver is down or lacks its Secret', () => {
  const pod = podOf(2, { isReady: false, createdMs: 0, phase: 'Pending' });
  for (const cause of [
    'rpc error: code = Unavailable desc = error reading from server: EOF',
    'fetching NodePublishSecretRef storage/key failed: secrets "key" not found',
  ])
    assert.equal(
      replaced(
        losing(
          { pod, warning: warnUntilNow('FailedMount', `MountVolume.SetUp failed for volume "pvc-1" : ${cause}`) },
          60,
        ),
      ),
      null,
    );
});

/** Three running members, of which these have lost their data directory. */
function withoutDirectory(ordinals: readonly number[], status: RaftClusterStatus = {}): Observed {
  const instances = ledInstances().map((instance): ObservedInstance => {
    if (!ordinals.includes(instance.ordinal) || instance.report?.kind !== 'Responded') return instance;
    return {
      ...instance,
      pod: podOf(instance.ordinal, { isReady: false }),
      report: { kind: 'Responded', status: { ...instance.report.status, data_directory_deleted: true } },
    };
  });
  return settledOf({}, status, { instances });
}

test('a member that runs without its data directory is replaced', () => {
  const actAfterRecording = (ordinal: number) => {
    const { action } = decide(viewOf(withoutDirectory([ordinal])));
    assert.ok(action?.kind === 'Record');
    return decide(viewOf(withoutDirectory([ordinal], action.status))).action;
  };
  assert.partialDeepStrictEqual(actAfterRecording(2), { kind: 'RemoveMember', name: 'db-2' });
  assert.equal(actAfterRecording(0)?.kind, 'TransferLeader');
});

test('a member without its data directory keeps running while the quorum depends on it', () => {
  assert.match(whyNot(withoutDirectory([1, 2])), /db-1 is not replaced/);
  const view = viewOf(withoutDirectory([1, 2]));
  assert.match(stopRefusal(view, view.instances[1]!) ?? '', /save a snapshot/);
  assert.match(endangeredData(view) ?? '', /db-1 and db-2.*save a snapshot/);
});

test("a finalizer on a removed member's claim delays no other replacement", () => {
  const report = (ordinal: number, status: Parameters<typeof reportedStatusOf>[1]) =>
    instanceOf(ordinal, { report: { kind: 'Responded', status: reportedStatusOf(ordinal, status) } });
  const instances = [
    report(0, { last_index: 9, peers: [peerOf(2), peerOf(3)] }),
    instanceOf(1),
    instanceOf(2),
    report(3, { state: 'Parked', reason: 'Damaged' }),
    instanceOf(4, { pod: null, report: null, volume: volumeOf(4, { isTerminating: true }) }),
  ];
  const status = {
    target: { replicas: 5, readReplicas: 0, generation: 1 },
    replacing: { name: 'db-4', memberID: '5', incarnation: 'i4', since: minutesAgo(120) },
  };
  const sets = { Voters: { ...votersSet, replicas: 5 }, Readers: null };
  assert.equal(
    replaced(settledOf({ replicas: 5 }, status, { instances, configuration: configurationOf(4), sets })),
    'db-3',
  );
});

test('a pod on another node than its local disk is recreated, and the member keeps the disk', () => {
  const pod = podOf(2, { isReady: false, createdMs: 0, phase: 'Pending' });
  const volume = volumeOf(2, { disk: { kind: 'InNode', node: 'n9', isNodeGone: false, isPodElsewhere: true } });
  const warning = warnUntilNow('FailedMount', 'MountVolume.NodeAffinity check failed for volume "pvc-1"');
  assert.equal(decide(viewOf(losing({ pod, volume, warning }, 60))).action?.kind, 'DeletePod');
  assert.match(whyNot(losing({ pod: { ...pod, createdMs: startMs }, volume, warning }, 1)), /NodeAffinity/);
  assert.match(
    whyNot(losing({ pod, volume }, 1)),
    /has not started/,
    'the node may have been relabeled after the mount',
  );
});

test('the plan explains how to free a pod whose local disk was lost before it joined', () => {
  const pod = podOf(2, { isReady: false, node: null, unschedulable: classifyUnschedulable('10 Insufficient cpu') });
  const disk = { kind: 'InNode', node: 'n9', isNodeGone: true } as const;
  const volume = volumeOf(2, { incarnation: null, clusterId: null, memberId: null, home: null, disk });
  assert.match(
    whyNot({ ...losing({ pod, volume }, 60), configuration: configurationOf(2) }),
    /node n9.* is gone.*delete/,
  );
});

const damaged = { 'db-2': { reports: { state: 'Parked', reason: 'Damaged' } } } as const;

testRule(heal, {
  'a damaged member is removed': [{ changes: damaged }, /^RemoveMember db-2: /],
  'no second replacement starts during the first': [
    { changes: damaged, status: { replacing: { name: 'db-1', memberID: '2', incarnation: 'i1', since: 's' } } },
    null,
  ],
  'a damaged surplus member is left to the scale-down': [{ changes: damaged, spec: { replicas: 2 } }, null],
});
