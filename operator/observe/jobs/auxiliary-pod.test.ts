import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandContainer } from '../../api/names.ts';
import type { ContainerStatus } from '../pods/command-result.ts';
import { readAuxiliaryPod, whyNotReady } from './auxiliary-pod.ts';

function read(change: Partial<ContainerStatus>) {
  const container = { name: commandContainer, image: '', imageID: '', ready: false, restartCount: 0, ...change };
  return readAuxiliaryPod({ status: { phase: 'Running', containerStatuses: [container] } }, 'backup');
}

test('the kind describes the current attempt of the command, whatever the phase of the pod', () => {
  const lastState = { terminated: { exitCode: 1 } };
  assert.equal(read({ state: { waiting: {} }, lastState }).kind, 'Pending');
  assert.equal(read({ state: { running: {} }, lastState }).kind, 'Running');
  assert.equal(read({ state: { terminated: { exitCode: 0 } }, lastState }).kind, 'Done');
  assert.equal(read({ state: lastState }).kind, 'Failed');
});

test("an OOM kill explains more than the command's log, and the log more than the kubelet's backoff", () => {
  const state = { waiting: { reason: 'CrashLoopBackOff', message: 'back-off' } };
  const after = (reason: string) =>
    whyNotReady(read({ state, lastState: { terminated: { exitCode: 1, reason, message: 'a\nquorate: denied\nb' } } }));
  assert.match(after('OOMKilled')!, /more memory .* spec\.auxiliaryResources\.backup/);
  assert.equal(after('Error'), 'denied');
  assert.equal(whyNotReady(read({ state })), 'CrashLoopBackOff: back-off');
});
