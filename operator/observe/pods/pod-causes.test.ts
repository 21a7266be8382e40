/** The messages follow the sources of Kubernetes 1.30.0 and 1.37.2. Those without a version are the same in both. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createEvent, warnPending, warnRefused } from '../testing/warnings.ts';
import { classifyUnschedulable, explainPending } from './pod-causes.ts';

const unrelatedNodes = {
  '1.30':
    '1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, 1 node(s) had volume node affinity conflict',
  '1.37': "1 node(s) didn't match PersistentVolume's node affinity, 1 node(s) had untolerated taint(s)",
};

for (const [version, others] of Object.entries(unrelatedNodes)) {
  test(`the scheduler's objections are found among those of unrelated nodes in Kubernetes ${version}`, () => {
    for (const [objection, ...causes] of [
      ['Insufficient memory', 'InsufficientResources'],
      ['Too many pods', 'TooManyPods'],
      ["node(s) didn't have free ports for the requested pod ports", 'HostPortTaken'],
      ["node(s) didn't match pod anti-affinity rules", 'AntiAffinity'],
      ["node(s) didn't satisfy existing pods anti-affinity rules", 'AntiAffinity'],
      ["node(s) didn't match pod topology spread constraints", 'TopologySpread'],
      ["node(s) didn't match Pod's node affinity/selector", 'NodeSelector'],
      ['node(s) were unschedulable', 'Cordoned'],
      ["node(s) didn't find available persistent volumes to bind", 'UnboundClaim'],
      ['pod has unbound immediate PersistentVolumeClaims', 'UnboundClaim'],
      ['node(s) had unknown conditions'],
    ]) {
      const message = `0/4 nodes are available: ${others}, 2 ${objection}.`;
      assert.deepEqual(classifyUnschedulable(message), { causes, message });
    }
  });
}

test("a failed attachment of the member's disk is recognized in any wording", () => {
  for (const [version, note] of Object.entries({
    '1.30': `Multi-Attach error for volume "pvc-1" Volume is already exclusively attached to one node and can't be attached to another`,
    '1.37':
      'Waiting for detach for volume "pvc-1" Volume is already exclusively attached to one node, waiting on detach before it can be attached to another node',
    invented: 'Another node still mounts pvc-1.',
  }))
    assert.equal(warnPending('FailedAttachVolume', note).cause, 'DiskAttach', version);
});

test('a failed mount counts against the disk only if it names the disk and no other cause', () => {
  const setUp = (volume: string, error: string) => `MountVolume.SetUp failed for volume "${volume}" : ${error}`;
  for (const [note, cause] of [
    [setUp('pvc-1', 'bad superblock'), 'DiskMount'],
    ['No file system on pvc-1', 'DiskMount'],
    ['No file system on pvc-10', 'Unknown'],
    ['MountVolume.WaitForAttach failed for volume "pvc-1" : timed out', 'DiskAttach'],
    [setUp('pvc-1', 'driver name x not found in the list of registered CSI drivers'), 'StorageDriver'],
    [setUp('ca', 'secret "ca" not found'), 'MissingObject'],
    [setUp('ca', 'references non-existent secret key: ca.crt'), 'MissingObject'],
    [setUp('ca', 'configmap references non-existent config key: ca.crt'), 'MissingObject'],
    [setUp('vault', 'SecretProviderClass "vault" not found'), 'MissingVolumeSource'],
    [setUp('other', 'conflicts with pvc-1'), 'Unknown'],
    ['Unable to attach or mount volumes: unmounted volumes=[pvc-1], unattached volumes=[]', 'Unknown'],
  ] as const)
    assert.equal(warnPending('FailedMount', note).cause, cause, note);
  assert.equal(warnPending('AnotherReason', setUp('pvc-1', 'bad superblock')).cause, 'Unknown');
});

test("the StatefulSet controller's rejections are told apart", () => {
  const classify = (error: string) => warnRefused(`create Pod db-0 in StatefulSet db failed error: ${error}`).cause;
  assert.equal(classify('pods "db-0" is forbidden: exceeded quota: cpu'), 'QuotaExceeded');
  assert.equal(classify('failed to create PVC data-db-0: denied'), 'ClaimRefused');
  assert.equal(classify('pods "db-0" is forbidden: violates PodSecurity'), 'PodRefused');
});

const mountError = (detail: string, firstMs: number) =>
  createEvent('FailedMount', `MountVolume.MountDevice failed for volume "pvc-1" : ${detail}`, firstMs);

test('a mount failure lasts from its first event, even if each attempt has another message', () => {
  const detaching = createEvent('FailedAttachVolume', 'Waiting for detach for volume "pvc-1"');
  const latest = mountError('request b', 600_000);
  assert.deepEqual(explainPending([detaching, mountError('request a', 360_000), latest], 'pvc-1'), {
    cause: 'DiskMount',
    message: latest.message,
    sinceMs: 360_000,
    lastMs: 600_000,
  });
});

test('a mount error that has passed does not take the blame for a Secret that is still missing', () => {
  const note = 'MountVolume.SetUp failed for volume "ca" : secret "ca" not found';
  for (const lastMs of [64_000, 128_000, 250_000]) {
    const secret = createEvent('FailedMount', note, 0, lastMs);
    assert.equal(explainPending([secret, mountError('no device yet', 10_000)], 'pvc-1')?.cause, 'MissingObject');
  }
  const resolved = createEvent('FailedMount', note, 0, 64_000);
  assert.equal(explainPending([resolved, mountError('bad superblock', 250_000)], 'pvc-1')?.cause, 'DiskMount');
});
