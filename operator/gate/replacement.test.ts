import assert from 'node:assert/strict';
import { test } from 'node:test';
import { labels } from '../api/names.ts';
import type { RaftClusterSpecInput } from '../api/types.ts';
import {
  configurationOf,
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
} from '../observe/testing/healthy.ts';
import { warnPending } from '../observe/testing/warnings.ts';
import type { Observed, ObservedInstance, PodView, VolumeView } from '../observe/types.ts';
import { isoTime, viewOf } from '../view/cluster-view.ts';
import { assess } from './replacement.ts';

test('a member that missed the import from etcd is awaited until the user deletes its claim and its pod', () => {
  const member = memberOf(2, { incarnation: '' });
  const configuration = { ...configurationOf(3), members: [memberOf(0), memberOf(1), member] };
  const members = [{ name: 'db-2', role: 'Follower' as const, ready: false, lostSince: isoTime(startMs - 86_400_000) }];
  const verdictWith = (volume: VolumeView | null) => {
    const instances = [instanceOf(0), instanceOf(1), instanceOf(2, { pod: null, report: null, volume })];
    const view = viewOf(settledOf({}, { members }, { configuration, instances }));
    return assess(view, view.instances[2]!, member).kind;
  };
  assert.equal(verdictWith(volumeOf(2, { incarnation: null })), 'Await');
  assert.equal(verdictWith(null), 'Replace');
});

type Scene = {
  readonly seconds?: number;
  readonly pod?: Partial<PodView>;
  readonly instance?: Partial<ObservedInstance>;
  readonly spec?: RaftClusterSpecInput;
  readonly observed?: Partial<Observed>;
};

const leader = reportedStatusOf(0, { peers: [peerOf(2)], last_index: 9 });

/** The verdict on db-2, which has not responded for `seconds`, as "KIND: WHY". */
function verdictOn({ seconds = 86_400, pod, instance, spec = {}, observed }: Scene): string {
  const lostSince = isoTime(startMs - seconds * 1000);
  const members = [{ name: 'db-2', role: 'Follower' as const, ready: false, lostSince }];
  const instances = ledInstances(
    [0, { report: { kind: 'Responded', status: leader } }],
    [2, { pod: podOf(2, { isReady: false, createdMs: 0, ...pod }), report: null, ...instance }],
  );
  const view = viewOf(settledOf(spec, { members }, { instances, ...observed }));
  const { kind, why } = assess(view, view.instances[2]!, memberOf(2));
  return `${kind}: ${why}`;
}

const unavailable = 'it has been unavailable for more than 300 s';
const opening = { report: { kind: 'Unreachable', error: 'opening', isOpening: true } } as const;

test('the grace period names its timer only if healing is enabled', () => {
  const waiting = 'Await: db-2 is not responding yet';
  assert.equal(verdictOn({ seconds: 299 }), `${waiting}; it has 300 s to recover`);
  assert.equal(verdictOn({ seconds: 299, spec: { healing: { mode: 'Disabled' } } }), waiting);
  assert.equal(verdictOn({ seconds: 300 }), `Replace: ${unavailable}`);
});

test('while a new template is pending, only a member that no template can fix is replaced without trying it', () => {
  const observed = {
    sets: { Voters: { ...votersSet, proven: { hash: 'now', format: 1 } }, Readers: null },
    templateHashes: { Voters: 'next', Readers: 'next' },
  };
  const untried = `Leave: ${unavailable}, but it must fail with both the new and the proven pod template first`;
  const warning = warnPending('FailedAttachVolume', 'AttachVolume.Attach failed for volume "pvc-1" : disk not found');
  assert.equal(verdictOn({ observed }), untried);
  assert.equal(verdictOn({ observed, instance: opening }), `Replace: ${unavailable}`);
  assert.equal(verdictOn({ observed, pod: { phase: 'Pending' }, instance: { warning } }), `Replace: ${unavailable}`);
  assert.equal(verdictOn({ observed, pod: { templateHash: 'next' }, instance: opening }), untried);
});

test('a member with an unproven template is replaced only if another member is healthy with that template', () => {
  const observed = { sets: { Voters: { ...votersSet, templateHash: 'next' }, Readers: null } };
  const spec = { updateStrategy: { type: 'Manual' } } as const;
  const scene = { spec, observed: { ...observed, templateHashes: { Voters: 'next', Readers: 'next' } } };
  assert.equal(verdictOn(scene), `Replace: ${unavailable}`);
  assert.equal(
    verdictOn({ ...scene, pod: { templateHash: 'next' } }),
    `Leave: ${unavailable}, but no other member is healthy with the same pod template yet: revert the spec or, if its ` +
      'disk has failed, delete its PersistentVolumeClaim and its pod',
  );
});

const host = { ...podOf(2).node!, name: 'home' };
const local = volumeOf(2, { disk: { kind: 'InNode', node: 'home', host, isNodeGone: false } });
const unscheduled = (cause: 'AntiAffinity' | 'Cordoned') =>
  ({ phase: 'Pending', node: null, unschedulable: { causes: [cause], message: 'no node' } }) as const;
const parked = (reason: 'ForeignCluster' | 'NewerFormat' | 'Removed') =>
  ({
    report: { kind: 'Responded', status: reportedStatusOf(2, { state: 'Parked', reason, message: 'why' }) },
  }) as const;

const verdicts: Readonly<Record<string, readonly [Scene, string]>> = {
  'was removed': [{ instance: parked('Removed') }, 'Replace: it is parked as Removed'],
  'has a lost volume': [
    { instance: { volume: volumeOf(2, { phase: 'Lost' }) } },
    `Replace: ${unavailable}, and its volume is lost`,
  ],
  "holds another cluster's data": [
    { instance: parked('ForeignCluster') },
    'Leave: it is parked as ForeignCluster: why; to discard its data and replace it, delete its PersistentVolumeClaim and its pod',
  ],
  'has too old an image': [{ instance: parked('NewerFormat') }, 'Leave: it is parked as NewerFormat: why'],
  'is opening its data': [
    { seconds: 3599, instance: opening },
    `Leave: ${unavailable}, but it is running and still opening its data`,
  ],
  'has a terminating pod': [{ pod: { deletionDueMs: 0 } }, `Leave: ${unavailable}, and its pod is still terminating`],
  'has no pod': [
    { instance: { pod: null } },
    `Leave: ${unavailable} because it has no pod (if this persists, check the events of StatefulSet db)`,
  ],
  'has no pod, and a claim without the label': [
    { instance: { pod: null, volume: volumeOf(2, { isLabelled: false }) } },
    `Leave: ${unavailable} because it has no pod (if this persists, check the events of StatefulSet db); ` +
      `restore the label ${labels.cluster}: db on its PersistentVolumeClaim data-db-2`,
  ],
  'cannot return to the node of its disk': [
    { pod: unscheduled('Cordoned'), instance: { volume: local } },
    'Await: pod db-2 cannot be scheduled: no node; its disk is local to node home',
  ],
  'may have lost the node of its disk to another member': [
    { pod: unscheduled('AntiAffinity'), instance: { volume: local } },
    'Await: pod db-2 cannot be scheduled (check spec.scheduling): no node; its disk is local to node home; ' +
      'if another member has taken that node, delete PersistentVolumeClaim data-db-2 and pod db-2',
  ],
};

for (const [state, [scene, expected]] of Object.entries(verdicts))
  test(`the verdict explains a member that ${state}`, () => assert.equal(verdictOn(scene), expected));
