/** Tests when a healthy member is removed to free capacity. decide.test.ts checks that this never breaks quorum. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classifyUnschedulable } from '../../observe/pod-causes.ts';
import type { PodView, Slot } from '../../observe/types.ts';
import {
  configurationOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  slotOf,
  startMs,
  votersSet,
} from '../../status/testing/healthy.ts';
import { decide } from '../decide.ts';
import { viewOf } from '../view/cluster-view.ts';

const NO_CAPACITY = '0/4 nodes are available: 4 Insufficient cpu';

/** A scale-down from five to three, in which the remaining member db-1 is unavailable. */
function shrinking(pod: Partial<PodView>, voters = 5, downMinutes = 10) {
  const leader = reportedStatusOf(0, { peers: [2, 3, 4, 5].map(peerOf), last_index: 9 });
  const changes: Readonly<Record<number, Partial<Slot>>> = {
    0: { report: { kind: 'Answered', status: leader } },
    1: { pod: podOf(1, { isReady: false, phase: 'Pending', node: null, createdMs: 0, ...pod }), report: null },
  };
  const slots = [0, 1, 2, 3, 4].map((ordinal) => slotOf(ordinal, changes[ordinal]));
  const sets = { Voters: { ...votersSet, replicas: voters }, Readers: null };
  const lostSince = new Date(startMs - downMinutes * 60_000).toISOString();
  const members = [{ name: 'db-1', role: 'Follower' as const, ready: false, lostSince }];
  return decide(viewOf(settledOf({}, { members }, { slots, sets, configuration: configurationOf(voters) })));
}

test('a healthy member is removed early if a remaining member is unschedulable', () => {
  const { action, plan } = shrinking({ unschedulable: null });
  assert.equal(action, null);
  assert.match(plan.blockers.join(), /db-4 is not removed yet: the remaining voter db-1 must be healthy first/);
  const next = shrinking({ unschedulable: classifyUnschedulable(NO_CAPACITY) }).action;
  assert.ok(next?.kind === 'Record' && next.status.leaving?.name === 'db-4');
});

test('no member is removed for a pod that capacity would not help or that has waited only briefly', () => {
  const isWaited = (message: string, minutes: number) =>
    shrinking({ unschedulable: classifyUnschedulable(message) }, 5, minutes).action === null;
  assert.ok(isWaited('1 node(s) were unschedulable, 3 node(s) had volume node affinity conflict', 10));
  assert.ok(isWaited(NO_CAPACITY, 1), 'a new node may come');
  assert.equal(isWaited(NO_CAPACITY, 10), false);
});

test('the next removal waits until the previous pod has freed its capacity', () => {
  const { action, plan } = shrinking({ unschedulable: classifyUnschedulable(NO_CAPACITY) }, 4);
  assert.equal(action, null);
  assert.match(plan.blockers.join(), /db-3 is not removed yet: the remaining voter db-1/);
});
