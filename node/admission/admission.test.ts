import assert from 'node:assert/strict';
import test from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { testAdmission } from './testing/test-admission.ts';

test('background work rests only if clients have started requests since its last rest', async (t) => {
  const admission = testAdmission({}, new ManualClock());
  const rest = t.mock.fn(async () => {});
  t.mock.method(admission.scheduler, 'throttle', () => rest);
  const restsAfterStep = async (): Promise<number> => {
    await admission.throttleForClients()();
    return rest.mock.callCount();
  };
  assert.equal(await restsAfterStep(), 0);
  admission.begin(admission.clients.internal, 'get');
  assert.deepEqual([await restsAfterStep(), await restsAfterStep()], [1, 1]);
});
