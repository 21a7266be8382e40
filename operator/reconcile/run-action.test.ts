/** Tests how the reconciler records an action that does not succeed, and when it retries it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../decide/decide.ts';
import { KubeError } from '../kube/errors.ts';
import { ledInstances, settledOf, volumeOf } from '../observe/testing/healthy.ts';
import { createLog } from '../telemetry/logging.ts';
import { createOperatorMetrics } from '../telemetry/metrics.ts';
import { ClusterMemory } from './cluster-memory.ts';
import { decideAgain, forgetObsoleteActions } from './evaluate.ts';
import { type RunActionParts, runAction } from './run-action.ts';

/** A cluster in which one volume must grow. `patch` is what the API server does with that request. */
function expanding(patch: () => Promise<unknown>) {
  const observed = settledOf(
    {},
    {},
    { instances: ledInstances([1, { volume: volumeOf(1, { requestedBytes: 2 ** 29 }) }]) },
  );
  const memory = new ClusterMemory(() => 1);
  const time = { ms: 0 };
  const clock = { nowMs: () => time.ms } as Parameters<typeof decideAgain>[2]['clock'];
  const parts = {
    api: { patch },
    clock,
    memory,
    metrics: createOperatorMetrics(),
    observer: { membersOf: async () => ({}) },
    reporter: { emit: () => undefined, showProblem: async () => undefined },
    queriedAtMs: 0,
    deadline: { options: {} },
    log: createLog('silent'),
  } as unknown as RunActionParts;
  const next = () => decideAgain(observed, memory, { decide, clock });
  const attempt = () => {
    const decided = next();
    return runAction(decided.decision.action!, decided, observed.cluster, parts);
  };
  return { memory, time, next, attempt, clock };
}

test('a refused action is retried with a backoff, and the plan stays the same during a retry', async () => {
  let isRefused = true;
  const { memory, time, next, attempt } = expanding(async () => {
    if (isRefused) throw new KubeError('Forbidden', 'exceeded quota');
  });
  for (const delayMs of [2000, 4000, 8000]) {
    await assert.rejects(attempt(), /exceeded quota/);
    time.ms += delayMs - 1;
    const { action, plan } = next().decision;
    assert.deepEqual([action, plan.action], [null, 'Wait']);
    assert.match(plan.reason, /data-db-1.*: exceeded quota$/);
    time.ms += 1;
    assert.deepEqual([next().decision.action?.kind, next().decision.plan], ['GrowVolume', plan]);
  }
  isRefused = false;
  await attempt();
  assert.deepEqual(memory.blockedActions.all, []);
});

test('a refused action is forgotten once the spec no longer asks for it', async () => {
  const { memory, next, attempt, clock } = expanding(() =>
    Promise.reject(new KubeError('Forbidden', 'exceeded quota')),
  );
  await assert.rejects(attempt(), /exceeded quota/);
  assert.equal(forgetObsoleteActions(memory, next().decision), false);
  assert.equal(forgetObsoleteActions(memory, decideAgain(settledOf({}, {}), memory, { decide, clock }).decision), true);
  assert.deepEqual(memory.blockedActions.all, []);
});

for (const [name, patch] of [
  ['a webhook reverts', async () => undefined],
  ['always conflicts', () => Promise.reject(new KubeError('Conflict', 'denied'))],
] as const) {
  test(`a change that ${name} counts as blocked after five attempts, and stays so`, async () => {
    const { memory, time, next, attempt } = expanding(patch);
    for (let attempts = 0; attempts < 5; attempts++) await attempt();
    assert.equal(next().decision.action, null);
    memory.requeueBackoff.idle();
    time.ms += 60_000;
    await attempt();
    assert.deepEqual([next().decision.action, memory.blockedActions.all[0]?.cause], [null, 'Ineffective']);
  });
}
