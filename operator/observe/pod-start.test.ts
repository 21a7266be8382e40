import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memberContainer } from '../api/names.ts';
import type { Pod } from '../kube/kinds.ts';
import { advancedMsOf, blockingContainerOf } from './pod-start.ts';

const podWith = (status: object): Pod => ({ status }) as Pod;
const at = (seconds: number): string => new Date(seconds * 1000).toISOString();

test('a container blocks the member if it crashes, or if it is an init container that keeps running', () => {
  const blocker = (phase: string, list: string, state: object, name = 'proxy') =>
    blockingContainerOf(podWith({ phase, [list]: [{ name, state }] }));
  const crashing = { waiting: { reason: 'CrashLoopBackOff' } };
  assert.equal(blocker('Pending', 'initContainerStatuses', { running: {} }), 'proxy');
  assert.equal(blocker('Pending', 'initContainerStatuses', { terminated: { exitCode: 1 } }), 'proxy');
  assert.equal(blocker('Running', 'containerStatuses', crashing), 'proxy');
  assert.equal(blocker('Running', 'containerStatuses', crashing, memberContainer), undefined);
  assert.equal(blocker('Running', 'initContainerStatuses', { running: {} }), undefined, 'a native sidecar');
  assert.equal(blocker('Pending', 'initContainerStatuses', { waiting: { reason: 'PodInitializing' } }), undefined);
  assert.equal(blocker('Pending', 'initContainerStatuses', { terminated: { exitCode: 0 } }), undefined);
});

test("the member's first starts advance a pod, but those of a crash loop do not", () => {
  const conditions = [{ type: 'Initialized', status: 'True', lastTransitionTime: at(10) }];
  const advancedMs = (restartCount: number) => {
    const member = { name: memberContainer, restartCount, state: { running: { startedAt: at(900) } } };
    return advancedMsOf(podWith({ conditions, containerStatuses: [member] }));
  };
  assert.deepEqual([0, 2, 3].map(advancedMs), [900_000, 900_000, 10_000]);
});
