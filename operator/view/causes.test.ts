/** Pins what each cause permits. A wrong row deletes an intact volume, or offers a recovery that loses writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import type { RaftClusterStatus } from '../api/types.ts';
import { assess } from '../gate/replacement.ts';
import {
  clusterId,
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
} from '../observe/testing/healthy.ts';
import type { Disk, Observed, ObservedInstance, PodView, PodWarning, SetView } from '../observe/types.ts';
import type { Cause, CausePolicy } from './causes.ts';
import { type ClusterView, isoTime, viewOf } from './cluster-view.ts';
import { diagnose } from './diagnosis.ts';
import { computeRevision } from './rollout-state.ts';

/** How db-2 differs from a member that has started, but does not respond. */
type Observation = {
  readonly pod?: Partial<PodView>;
  readonly disk?: Disk;
  readonly instance?: Partial<ObservedInstance>;
  readonly peer?: Partial<ReturnType<typeof peerOf>>;
  readonly set?: Partial<SetView>;
  readonly status?: RaftClusterStatus;
  readonly observed?: Partial<Observed>;
};

const DAY_MS = 86_400_000;

function observe(change: Observation, lostForMs: number, healing: { deadNodeAfterSeconds?: number } = {}): ClusterView {
  const since = isoTime(startMs - lostForMs);
  const peers = [peerOf(2), { ...peerOf(3), last_contact_ms: null, ...change.peer }];
  const leader = reportedStatusOf(0, { peers, last_index: 9 });
  const pod = podOf(2, { isReady: false, createdMs: 0, readyChangedMs: startMs - 60_000, ...change.pod });
  const instances = [
    instanceOf(0, { pod: podOf(0, { createdMs: 0 }), report: { kind: 'Responded', status: leader } }),
    instanceOf(1, { pod: podOf(1, { createdMs: 0 }) }),
    instanceOf(2, {
      pod,
      volume: volumeOf(2, { disk: change.disk ?? { kind: 'OnNetwork' } }),
      report: null,
      ...change.instance,
    }),
  ];
  const timers = { lostSince: since, diskLostSince: since, noContact: { term: 3, since } };
  return viewOf(
    settledOf(
      { healing },
      { members: [{ name: 'db-2', role: 'Follower', ready: false, ...timers }], ...change.status },
      {
        instances,
        sets: { Voters: { ...votersSet, ...change.set }, Readers: null },
        successors: [{ name: 'db-2', lacks: null }],
        claimDeletions: [{ name: 'data-db-2', refusal: null }],
        ...change.observed,
      },
    ),
  );
}

const reporting = (status: Partial<ApiStatus> = {}): Observation => ({
  instance: { report: { kind: 'Responded', status: reportedStatusOf(2, status) } },
});
const parked = (reason: NonNullable<ApiStatus['reason']>): Observation => reporting({ state: 'Parked', reason });
const warned = (cause: PodWarning['cause']) => ({ warning: { cause, message: '', sinceMs: 0, lastMs: startMs } });

const deadNode = { ...podOf(2).node!, isReady: false, unreadySinceMs: 0 };
const localDisk = { kind: 'InNode', node: 'node-2', isNodeGone: false } as const;
const strandedDisk = { ...localDisk, host: deadNode, isStranded: true } as const;
const pending = { phase: 'Pending' } as const;
const unscheduled = { ...pending, node: null };
const rejected = { ...unscheduled, unschedulable: { causes: ['InsufficientResources'], message: '' } } as const;
const fetching = { ...pending, snapshot: 'https://backups/snapshot' };
const opening = { report: { kind: 'Unreachable', error: '', isOpening: true } } as const;
const unimported = { ...configurationOf(3), members: [memberOf(0), memberOf(1), memberOf(2, { incarnation: '' })] };
const founding = { cluster_id: clusterId, founders: [memberOf(2)], snapshot_path: '/restore' };
const inTrial: Observation = {
  set: { hasRaisedRequest: true, proven: { hash: 'before', format: 1 } },
  status: {
    rollout: { revision: computeRevision(observe({}, 0)), trial: { member: 'db-2', since: isoTime(startMs) } },
  },
};

type Row = readonly [Observation, CausePolicy['replacement'], CausePolicy['recovery'], CausePolicy['start']];

const table: Readonly<Record<Cause, Row>> = {
  DataReplaced: [reporting({ incarnation: 'other' }), 'AtOnce', 'AtOnce', null],
  DirectoryDeleted: [reporting({ data_directory_deleted: true }), 'AtOnce', 'Never', null],
  NothingToImport: [{ ...parked('NoData'), observed: { configuration: unimported } }, 'AtOnce', 'AtOnce', null],
  SnapshotMissed: [{ ...parked('NoData'), status: { founding } }, 'AtOnce', 'AtOnce', null],

  Serving: [{ ...reporting(), pod: { isReady: true } }, 'Never', 'Never', null],
  DataUnusable: [parked('Damaged'), 'AtOnce', 'AtOnce', null],
  ForeignData: [parked('ForeignCluster'), 'Never', 'AtOnce', null],
  NoData: [parked('NoData'), 'Never', 'AtOnce', null],
  BetweenRuns: [parked('Starting'), 'Never', 'AfterTimeout', null],
  ImageTooOld: [parked('NewerFormat'), 'Never', 'Never', 'Error'],
  NodeDisconnected: [{ ...reporting(), pod: { node: deadNode } }, 'Never', 'Never', null],
  ReceivingSnapshot: [{ peer: { state: 'Snapshot', last_contact_ms: 10 } }, 'Never', 'Never', null],
  Joining: [reporting({ state: 'Joining' }), 'Never', 'Never', null],
  JoinBlocked: [
    { ...reporting({ state: 'Joining', leader: 0 }), pod: { templateHash: 'before' } },
    'Never',
    'Never',
    'Silent',
  ],
  SidecarFailing: [{ ...reporting(), pod: { waitingReason: 'CrashLoopBackOff' } }, 'Never', 'Never', 'Error'],
  CertificateError: [
    { instance: { report: { kind: 'Unreachable', error: '', tlsFailure: 'Certificate' } } },
    'Never',
    'Never',
    'Silent',
  ],
  ReadyButUnreachable: [{ pod: { isReady: true } }, 'Never', 'Never', 'Silent'],
  NoQuorum: [
    { ...reporting(), pod: { readyChangedMs: startMs }, observed: { configuration: null } },
    'Never',
    'Never',
    null,
  ],
  NoLeader: [reporting({ leader: 0 }), 'Never', 'Never', 'Silent'],
  CatchingUp: [reporting(), 'Never', 'Never', 'Busy'],

  Stopped: [{ instance: { pod: null }, set: { replicas: 2 } }, 'Never', 'AfterTimeout', null],
  PodMissing: [{ instance: { pod: null } }, 'Never', 'Never', null],
  PodRefused: [{ instance: { pod: null, ...warned('PodRefused') } }, 'Never', 'Never', 'Error'],
  NodeLost: [{ pod: { node: deadNode } }, 'OnDeadNode', 'AfterTimeout', null],
  LocalDiskGone: [
    { pod: rejected, disk: { ...localDisk, isNodeGone: true } },
    'AfterDiskTimeout',
    'AfterTimeout',
    null,
  ],
  DiskStranded: [{ pod: rejected, disk: strandedDisk }, 'OnDeadNode', 'UnlessTemplate', 'Error'],
  AwaitingCapacity: [{ ...inTrial, pod: rejected }, 'Never', 'Never', 'Capacity'],
  Unschedulable: [{ pod: rejected }, 'Never', 'Never', 'Error'],
  NoScheduler: [{ pod: unscheduled }, 'Never', 'Never', 'Silent'],
  NoSchedulerOrNode: [{ pod: unscheduled, disk: strandedDisk }, 'Never', 'UnlessTemplate', 'Silent'],
  Terminating: [{ pod: { deletionDueMs: 0, node: { ...podOf(2).node!, readySinceMs: 0 } } }, 'Never', 'Never', null],
  StopUnconfirmed: [{ pod: { deletionDueMs: 0 } }, 'Never', 'UnlessTemplate', null],

  ContainerError: [{ pod: { ...pending, waitingReason: 'ImagePullBackOff' } }, 'Never', 'Never', 'Error'],
  PullingImage: [{ pod: pending }, 'Never', 'Never', 'Loading'],
  PodWaiting: [{ pod: pending, instance: warned('StorageDriver') }, 'Never', 'Never', 'Busy'],
  PodMisplaced: [
    { pod: pending, instance: warned('DiskMount'), disk: { ...localDisk, isPodElsewhere: true } },
    'Never',
    'Never',
    'Busy',
  ],
  DiskFailing: [{ pod: pending, instance: warned('DiskMount') }, 'AfterTimeout', 'AfterTimeout', 'Busy'],
  FetchingBackup: [{ pod: fetching }, 'AfterTimeout', 'UnlessTemplate', 'Loading'],
  FetchBlocked: [{ pod: fetching, instance: warned('Unknown') }, 'AfterTimeout', 'UnlessTemplate', 'Busy'],

  Crashing: [{ pod: { waitingReason: 'CrashLoopBackOff' } }, 'AfterTimeout', 'UnlessTemplate', 'Error'],
  Opening: [{ instance: opening }, 'AfterTimeout', 'UnlessTemplate', 'Loading'],
  OpeningImpeded: [{ instance: opening, pod: { oomKilledMs: startMs } }, 'Never', 'Never', 'Loading'],
  Unresponsive: [{}, 'AfterTimeout', 'UnlessTemplate', 'Silent'],
  UnresponsiveImpeded: [{ pod: { oomKilledMs: startMs } }, 'Never', 'Never', 'Silent'],
};

/** Whether the gate permits a replacement: at once, after a day, and after a day with `deadNodeAfterSeconds`. */
const verdicts: Readonly<Record<CausePolicy['replacement'], readonly boolean[]>> = {
  AtOnce: [true, true, true],
  AfterTimeout: [false, true, true],
  AfterDiskTimeout: [false, true, true],
  OnDeadNode: [false, false, true],
  Never: [false, false, false],
};

for (const [cause, [observation, replacement, recovery, start]] of Object.entries(table)) {
  test(`${cause} is recognized, and its replacement policy is ${replacement}`, () => {
    const healing = { deadNodeAfterSeconds: 900 };
    const views = [
      observe(observation, 0, healing),
      observe(observation, DAY_MS),
      observe(observation, DAY_MS, healing),
    ];
    const permitted = views.map((view) => {
      const instance = view.instances[2]!;
      assert.partialDeepStrictEqual(diagnose(view, instance), { cause, replacement, recovery, start });
      return assess(view, instance, instance.member ?? memberOf(2)).kind === 'Replace';
    });
    assert.deepEqual(permitted, verdicts[replacement]);
  });
}

function findCause(observation: Observation): Cause {
  const view = observe(observation, DAY_MS);
  return diagnose(view, view.instances[2]!).cause;
}

test('a certificate error, a deletion and a lost node take precedence over the readiness of a silent pod', () => {
  assert.equal(findCause({ ...table.CertificateError[0], pod: { isReady: true } }), 'CertificateError');
  assert.equal(findCause({ pod: { isReady: true, deletionDueMs: 0 } }), 'StopUnconfirmed');
  assert.equal(findCause({ pod: { isReady: true, node: deadNode } }), 'NodeLost');
});

test('a startup error of Node.js protects the volume throughout its crash loop, but not long after it', () => {
  assert.equal(findCause({ pod: { runtimeFailedMs: 0, exitMessage: 'no agent' } }), 'ContainerError');
  assert.equal(findCause({ pod: { runtimeFailedMs: startMs - 300_000 } }), 'UnresponsiveImpeded');
  assert.equal(findCause({ pod: { runtimeFailedMs: startMs - DAY_MS } }), 'Unresponsive');
});

test('the error of a download changes no cause', () => {
  for (const pod of [fetching, { ...fetching, waitingReason: 'CrashLoopBackOff' }])
    assert.equal(findCause({ pod: { ...pod, fetchError: 'HTTP 403' } }), findCause({ pod }));
});
