/** Feeds a pod's events through the observer, and checks when they count against the member's disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeApi } from '../kube/types.ts';
import { explainPending } from '../observe/pods/pod-causes.ts';
import { Warnings } from '../observe/pods/warning-events.ts';
import { ledInstances, podOf, settledOf, startMs } from '../observe/testing/healthy.ts';
import { isoTime, viewOf } from './cluster-view.ts';
import { isDiskAtFault, isMountOverdue } from './mount-failure.ts';
import { assertCases, down, secondsAgo, withVoters, withWarning } from './testing/scene.ts';

/** Times are in seconds since the pod's creation. */
function defineEvent(reason: string, note: string, type = 'Warning') {
  return (firstSeconds: number, lastSeconds = firstSeconds) => ({
    type,
    reason,
    note,
    metadata: { creationTimestamp: isoTime(startMs + firstSeconds * 1000) },
    deprecatedLastTimestamp: isoTime(startMs + lastSeconds * 1000),
  });
}

const failMount = defineEvent('FailedMount', 'MountVolume.MountDevice failed for volume "pvc-1" : exit status 32');
const failAttach = defineEvent('FailedAttachVolume', 'AttachVolume.Attach failed for volume "pvc-1" : rate limited');
const failDriver = defineEvent('FailedMount', 'MountVolume.MountDevice failed for volume "pvc-1" : code = Unavailable');
const attach = (volume: string) =>
  defineEvent('SuccessfulAttachVolume', `AttachVolume.Attach succeeded for volume "${volume}"`, 'Normal');

async function isBlamedAt(seconds: number, ...items: object[]): Promise<boolean> {
  const nowMs = startMs + seconds * 1000;
  const api = { list: async () => ({ items }) } as unknown as KubeApi;
  const events = await new Warnings(api, { wallMs: () => nowMs }).of({ namespace: 'apps', by: { uid: 'u' } });
  const warning = explainPending(events, 'pvc-1');
  const pod = podOf(2, { isReady: false, phase: 'Pending', createdMs: startMs });
  const instances = ledInstances([2, { pod, report: null, ...(warning && { warning }) }]);
  const members = [{ name: 'db-2', role: 'Follower' as const, ready: false, lostSince: isoTime(startMs) }];
  const view = viewOf(settledOf({}, { members }, { instances, nowMs }));
  return isDiskAtFault(view, view.instances[2]!);
}

test('a mount error counts only if it recurs after two minutes', async () => {
  assert.equal(await isBlamedAt(300, failMount(0)), false);
  assert.equal(await isBlamedAt(300, failMount(0, 64)), false);
  assert.equal(await isBlamedAt(300, failMount(0, 128)), true);
});

test("a mount error outlasts the kubelet's rate limit for events, but not a longer silence", async () => {
  assert.equal(await isBlamedAt(3600 + 488, failMount(0, 3600)), true);
  assert.equal(await isBlamedAt(3600 + 600, failMount(0, 3600)), false);
});

test('a single attach error counts until that disk is attached', async () => {
  assert.equal(await isBlamedAt(900, failAttach(0)), true);
  assert.equal(await isBlamedAt(900, failAttach(0), attach('pvc-1')(360)), false);
  assert.equal(await isBlamedAt(900, failAttach(0), attach('pvc-10')(360)), true);
  assert.equal(await isBlamedAt(900, failAttach(0, 800), attach('pvc-1')(360)), true);
  assert.equal(await isBlamedAt(900, failMount(0, 800), attach('pvc-1')(850)), true);
});

test('an outage of the storage driver does not count against the disk', async () => {
  for (const fail of [failMount, failAttach]) {
    assert.equal(await isBlamedAt(1200, failDriver(0, 1000), fail(1122)), false, 'one error follows the outage');
    assert.equal(await isBlamedAt(1200, failDriver(0, 1000), fail(1, 1122)), false, 'the errors alternate');
    assert.equal(await isBlamedAt(1200, failDriver(0, 64), fail(1, 1122)), true, 'the error outlasts the outage');
  }
});

test('a mount error counts against a template sooner if the service is down meanwhile', () => {
  const failingFor = (seconds: number) => withWarning('DiskMount', secondsAgo(seconds));
  assertCases(isMountOverdue, down, {
    '119 s': [false, failingFor(119)],
    '120 s': [true, failingFor(120)],
    '29 s with two voters': [false, failingFor(29), withVoters(0, 2)],
    '30 s with two voters': [true, failingFor(30), withVoters(0, 2)],
    '30 s for a read replica': [false, failingFor(30), { instance: { set: 'Readers' } }],
    'an attach error': [false, withWarning('DiskAttach')],
    'no warning': [false],
  });
});
