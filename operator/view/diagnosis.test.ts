import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  clusterId,
  ledInstances,
  memberOf,
  podOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../observe/testing/healthy.ts';
import type { ObservedInstance, PodView } from '../observe/types.ts';
import type { Cause } from './causes.ts';
import { viewOf } from './cluster-view.ts';
import { diagnose } from './diagnosis.ts';
import {
  assertCases,
  combine,
  down,
  lostNode,
  podless,
  secondsAgo,
  timeAgo,
  unschedulable,
  withVoters,
  withWarning,
} from './testing/scene.ts';

function findCause(pod: Partial<PodView>, instance: Partial<ObservedInstance> = {}): Cause {
  const instances = ledInstances([2, { pod: podOf(2, { isReady: false, ...pod }), report: null, ...instance }]);
  const view = viewOf(settledOf({}, {}, { instances }));
  return diagnose(view, view.instances[2]!).cause;
}

const unreadNode = podOf(2).node!;

test('a terminating pod protects its data only on a node that is known to be ready, and while its claim stays', () => {
  const held = { deletionDueMs: startMs, node: { ...unreadNode, readySinceMs: 0 } };
  assert.equal(findCause(held), 'Terminating');
  assert.equal(findCause(held, { volume: volumeOf(2, { isTerminating: true }) }), 'StopUnconfirmed');
  assert.equal(findCause({ ...held, node: unreadNode }), 'StopUnconfirmed');
  assert.equal(findCause({ ...held, node: lostNode }), 'NodeLost');
  assert.equal(findCause({ ...held, node: unreadNode, phase: 'Pending' }), 'Terminating', 'it never used its disk');
});

test('a symptom that protects the data precedes one that blames the disk', () => {
  const warning = { cause: 'DiskMount', message: '', sinceMs: 0, lastMs: startMs } as const;
  const opening = { kind: 'Unreachable', error: '', isOpening: true } as const;
  const cases: readonly (readonly [Partial<PodView>, Partial<ObservedInstance>, alone: Cause, afterOomKill: Cause])[] =
    [
      [{ waitingReason: 'CrashLoopBackOff' }, {}, 'Crashing', 'ContainerError'],
      [{ phase: 'Pending' }, { warning }, 'DiskFailing', 'PodWaiting'],
      [{}, { report: opening }, 'Opening', 'OpeningImpeded'],
      [{}, {}, 'Unresponsive', 'UnresponsiveImpeded'],
    ];
  for (const [pod, instance, alone, afterOomKill] of cases) {
    assert.equal(findCause(pod, instance), alone);
    assert.equal(findCause({ ...pod, oomKilledMs: startMs }, instance), afterOomKill);
  }
});

test('a mount error does not count against a local disk on another node', () => {
  const warning = { cause: 'DiskMount', message: '', sinceMs: 0, lastMs: startMs } as const;
  const volume = volumeOf(2, { disk: { kind: 'InNode', node: 'n9', isNodeGone: false, isPodElsewhere: true } });
  assert.equal(findCause({ phase: 'Pending' }, { warning, volume }), 'PodMisplaced');
  assert.equal(findCause({ phase: 'Pending', deletionDueMs: startMs }, { warning, volume }), 'Terminating');
});

test('a TLS handshake shows that a member outlives the readiness of its node', () => {
  const report = { kind: 'Unreachable', error: '', tlsFailure: 'Certificate' } as const;
  assert.equal(findCause({ node: lostNode }, { report }), 'NodeDisconnected');
});

const causeOf = (...[view, instance]: Parameters<typeof diagnose>) => diagnose(view, instance).cause;

test("a pod awaits capacity only in its own trial of a raised request, which the cluster's quorum survives", () => {
  const trialOf = (member: string) => ({ rollout: { trial: { member, since: timeAgo(0) } } });
  const raised = { set: { hasRaisedRequest: true }, pod: { templateHash: 'now' } } as const;
  const readers = { ...votersSet, hasRaisedRequest: true, proven: { hash: 'before', format: 1 } } as const;
  const asReader = combine({
    instance: { set: 'Readers' },
    observed: { sets: { Voters: votersSet, Readers: readers } },
  });
  assertCases(causeOf, combine(unschedulable, raised, { rollout: {} }), {
    'its own trial': ['AwaitingCapacity', trialOf('db-2')],
    'no trial': ['Unschedulable'],
    "another member's trial": ['Unschedulable', trialOf('db-1')],
    'the old pod': ['Unschedulable', trialOf('db-2'), { pod: { templateHash: 'before' } }],
    'one of two voters': ['Unschedulable', trialOf('db-2'), withVoters(0, 2)],
    'a read replica beside two voters': ['AwaitingCapacity', trialOf('db-2'), asReader],
    'a node selector': [
      'Unschedulable',
      trialOf('db-2'),
      { pod: { unschedulable: { causes: ['NodeSelector'], message: '' } } },
    ],
  });
});

test('an empty member has missed the snapshot only if it is an initial member whose pod lacks it', () => {
  const record = { cluster_id: clusterId, founders: [memberOf(1), memberOf(2)] };
  const founding = { ...record, snapshot_path: '/restore' };
  assertCases(
    causeOf,
    { report: { state: 'Parked', reason: 'NoData' }, status: { founding } },
    {
      'the pod lacks the snapshot': ['SnapshotMissed'],
      'the pod has it': ['NoData', { pod: { snapshot: 'https://backups/snapshot' } }],
      'the cluster started empty': ['NoData', { status: { founding: record } }],
      'the member was added later': ['NoData', { status: { founding: { ...founding, founders: [memberOf(1)] } } }],
      'the member is starting': ['BetweenRuns', { report: { reason: 'Starting' } }],
    },
  );
});

test("a missing pod is stopped on purpose only outside its StatefulSet's range", () => {
  assertCases(causeOf, podless, {
    'the only ordinal': ['PodMissing', { set: { start: 2, replicas: 1 } }],
    'below the range': ['Stopped', { set: { start: 3, replicas: 1 } }],
    'above the range': ['Stopped', { set: { start: 1, replicas: 1 } }],
    'no StatefulSet': ['Stopped', { observed: { sets: { Voters: null, Readers: null } } }],
    'its claim is refused': ['PodMissing', withWarning('ClaimRefused'), { volume: null }],
  });
});

test('a disk is not blamed while another container, a recent OOM kill or a file restore explains the silence', () => {
  const starting = { cause: 'Starting', message: '' } as const;
  assertCases(causeOf, down, {
    'an OOM kill 599 s ago': ['UnresponsiveImpeded', { pod: { oomKilledMs: secondsAgo(599) } }],
    'an OOM kill 600 s ago': ['Unresponsive', { pod: { oomKilledMs: secondsAgo(600) } }],
    'an unready sidecar': ['UnresponsiveImpeded', { pod: { containerProblem: starting } }],
    'a failing sidecar': ['ContainerError', { pod: { containerProblem: { ...starting, cause: 'Failing' } } }],
    'a running init container': ['PodWaiting', { pod: { phase: 'Pending', containerProblem: starting } }],
    'a missing Secret': ['ContainerError', withWarning('MissingObject'), { pod: { phase: 'Pending' } }],
    'a file restore': [
      'PodWaiting',
      withWarning('DiskMount'),
      { pod: { phase: 'Pending', foreignInitContainer: 'restore' }, volume: { ownerUid: 'earlier' } },
    ],
  });
});

test('an exit message shows a crash only while the member neither responds nor opens its data', () => {
  assertCases(
    causeOf,
    { pod: { isReady: false, exitMessage: 'disk error' } },
    {
      silent: ['Crashing', down],
      responding: ['CatchingUp'],
      opening: ['Opening', { instance: { report: { kind: 'Unreachable', error: '', isOpening: true } } }],
    },
  );
});
