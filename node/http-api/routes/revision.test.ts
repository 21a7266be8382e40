import assert from 'node:assert/strict';
import test from 'node:test';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';

test('the revision at a time is returned with the time at which it was recorded', async (t) => {
  const { request, member } = await startTestApi(t);
  const known = {
    isKnown: true,
    revision: 7,
    wallMs: Date.UTC(2026, 11, 18, 14, 4, 57),
    firstRevision: 7,
    latestRevision: 9,
  } as const;
  member.revisionAt = async () => known;
  const time = '2026-12-18T14:04:57.000Z';
  const at = '/v1/revision?at=2026-12-18T15:05:00%2B01:00';
  assert.deepEqual(await (await request(at)).json(), { revision: 7, latest_revision: 9, time });
  member.revisionAt = async () => ({ ...known, firstRevision: 3 });
  assert.deepEqual(await (await request(at)).json(), { revision: 7, latest_revision: 9, time, first_revision: 3 });
});

test('a time before the retained history is rejected with the oldest recorded time', async (t) => {
  const { request, member } = await startTestApi(t);
  const oldestWallMs = Date.UTC(2026, 11, 18, 14);
  member.revisionAt = async () => ({ isKnown: false, compactedRevision: 5, oldestWallMs });
  const refusal = async () => errorOf(await request('/v1/revision?at=2026-12-18T13:05:00Z'));
  const { status, code, message, compacted_revision } = await refusal();
  assert.deepEqual([status, code, compacted_revision], [410, 'compacted', 5]);
  assert.match(message, /2026-12-18T13:05:00\.000Z: the oldest recorded time is 2026-12-18T14:00:00\.000Z$/);
  member.revisionAt = async () => ({ isKnown: false, compactedRevision: 0, oldestWallMs: null });
  assert.doesNotMatch((await refusal()).message, /1970/);
});

test('only RFC 3339 times are accepted', async (t) => {
  const { request } = await startTestApi(t);
  for (const at of ['', '14:05', '2026-12-18', '2026-12-18T14:05:00', '2026-02-30T14:05:00Z', '2026-12-18T25:05:00Z']) {
    assert.equal((await errorOf(await request(`/v1/revision?at=${at}`))).code, 'invalid_request', at);
  }
  assert.equal((await request('/v1/revision')).status, 400);
});
