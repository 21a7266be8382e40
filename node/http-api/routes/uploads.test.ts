import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import test from 'node:test';
import { type ApiUploads, UPLOAD_HEADER } from '../../../client/api/uploads.ts';
import { until } from '../../../test/harness/until.ts';
import { startTestApi } from '../testing/start-test-api.ts';

test('a member reports the progress of an upload until it responds', async (t) => {
  const { url, request } = await startTestApi(t);
  const realNow = performance.now.bind(performance);
  const pauseMs = 1_000_000;
  const idleMs = async () => ((await (await request('/v1/uploads?ids=a')).json()) as ApiUploads).uploads[0]?.idle_ms;
  const upload = httpRequest(`${url}/v1/kv/k`, { method: 'PUT', headers: { [UPLOAD_HEADER]: 'a' } });
  upload.write('first');
  await until(async () => (await idleMs()) !== undefined);
  assert.equal((await request('/v1/uploads?ids=a')).headers.get('connection'), 'keep-alive');
  assert.equal((await request('/v1/uploads?ids=a,b')).headers.get('connection'), 'close');

  t.mock.method(performance, 'now', () => realNow() + pauseMs);
  assert.ok((await idleMs())! >= pauseMs);
  upload.write('second');
  await until(async () => (await idleMs())! < pauseMs);
  await once(upload.end(), 'response');
  await until(async () => (await idleMs()) === undefined);
});
