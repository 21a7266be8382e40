import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repairDelayMs } from './retry-delays.ts';
import { type Situation, viewIn } from './testing/situation.ts';

test('repairs leave two healing timeouts between them, except for the first two retries without a quorum', () => {
  const spec = { healing: { notReadyAfterSeconds: 500 } };
  const delays = (situation: Situation) =>
    [0, 1, 2, 6, 7].map((failures) => repairDelayMs(viewIn(situation), failures) / 1000);
  assert.deepEqual(delays({ spec }), [1060, 1120, 1240, 4840, 4840]);
  assert.deepEqual(delays({ spec, observed: { configuration: null } }), [60, 120, 1240, 4840, 4840]);
});
