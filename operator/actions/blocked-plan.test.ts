/** A failed write is reported as waiting, and eventually as a lack of progress. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decisionOf, observedOf, startMs } from '../observe/testing/healthy.ts';
import { statusOf } from '../status/status-of.ts';
import { viewOf } from '../view/cluster-view.ts';
import { blockedPlan } from './blocked-plan.ts';

const problem = 'apply StatefulSet apps/db: spec.template.spec.containers[1].image: Required value';

test('a rejected child object keeps the plan from reporting Steady', () => {
  const steady = decisionOf();
  assert.equal(steady.plan.action, 'Steady');
  const decision = { ...steady, plan: blockedPlan(steady.plan, problem) };
  const first = statusOf(viewOf(observedOf()), decision, {});
  assert.equal(first.plan?.action, 'Wait');
  const late = statusOf(viewOf(observedOf({ nowMs: startMs + 700_000 })), decision, first);
  for (const type of ['Progressing', 'Degraded']) {
    const condition = late.conditions?.find((one) => one.type === type);
    assert.equal(condition?.reason, 'DeadlineExceeded');
    assert.match(condition.message, /containers\[1\]\.image: Required value/);
  }
});

test('a blocked plan keeps its intended action', () => {
  const plan = { action: 'AddLearner', subject: 'db-3', reason: 'it is empty and wanted', blockers: ['a'] };
  assert.deepEqual(blockedPlan(plan, problem), { ...plan, blockers: ['a', problem] });
});
