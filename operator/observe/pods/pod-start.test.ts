import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memberContainer } from '../../api/names.ts';
import type { Pod } from '../../kube/kinds.ts';
import { advancedMsOf } from './pod-start.ts';

const podWith = (status: object): Pod => ({ status }) as Pod;
const at = (seconds: number): string => new Date(seconds * 1000).toISOString();

test("the member's first starts advance a pod, but those of a crash loop do not", () => {
  const conditions = [{ type: 'Initialized', status: 'True', lastTransitionTime: at(10) }];
  const advancedMs = (restartCount: number) => {
    const member = { name: memberContainer, restartCount, state: { running: { startedAt: at(900) } } };
    return advancedMsOf(podWith({ conditions, containerStatuses: [member] }));
  };
  assert.deepEqual([0, 2, 3].map(advancedMs), [900_000, 900_000, 10_000]);
});
