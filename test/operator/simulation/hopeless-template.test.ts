import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readyReason } from './administrator/stage.ts';
import { RESTORING } from './kubelet.ts';
import { createStage } from './run.ts';

const SAMPLE_INTERVAL_MS = 2 * 3_600_000;
/** From this failure on, the timeouts no longer grow. */
const STEADY_FAILURES = 5;

test('a template whose pod never starts keeps a member down for a tenth of the time, until an edit', async () => {
  const stage = createStage();
  await stage.settle();
  stage.editSpec({ podTemplate: { annotations: { [RESTORING]: 'forever' } } });
  const samples = { down: 0, all: 0 };
  for (let failures = 0, step = 0; failures <= STEADY_FAILURES; step++) {
    assert.ok(step < 300, 'the operator keeps retrying');
    await stage.settle(SAMPLE_INTERVAL_MS);
    const { rollout, voters } = stage.cluster.status();
    failures = rollout?.failures ?? 0;
    if (failures !== STEADY_FAILURES) continue;
    samples.all++;
    if (voters !== '3/3') samples.down++;
  }
  assert.ok(samples.down > 0 && samples.down <= samples.all / 10, JSON.stringify(samples));

  stage.editSpec({ image: 'b', podTemplate: { annotations: { [RESTORING]: null } } });
  await stage.settle();
  assert.equal(readyReason(stage), 'Healthy');
});
