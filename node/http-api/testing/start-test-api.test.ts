import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { withDeadline } from '../../../test/harness/with-deadline.ts';
import { startTestApi } from './start-test-api.ts';

test('the server closes although a test has mocked the timers and left a request unfinished', async (t) => {
  const { put, member, server } = await startTestApi(t);
  member.gate = new Promise(() => {});
  const aborted = assert.rejects(put('/v1/kv/k', 'v'));
  await spinUntil(() => member.calls.length > 0);
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  await withDeadline('the server to close', server.close(0));
  await aborted;
});
