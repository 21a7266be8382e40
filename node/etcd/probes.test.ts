import assert from 'node:assert/strict';
import test from 'node:test';
import { startTestApi, type TestApi } from '../http-api/testing/start-test-api.ts';
import { serveProbe } from './probes.ts';

test("etcd's readiness probe names a stalled disk, while its liveness probe passes", async (t) => {
  const api: TestApi = await startTestApi(t, {
    before: () => ({
      listener: (request, response) => void serveProbe(api.member, 5000, request, response),
      endStreams: () => {},
    }),
  });
  assert.equal((await api.request('/readyz')).status, 200);
  const checks = [{ name: 'storage', ok: false, message: 'the disk has stalled' }];
  t.mock.method(api.member, 'readiness', () => ({ ready: false, checks }));
  assert.match(await (await api.request('/readyz')).text(), /serializable_read failed: the disk has stalled/);
  assert.equal((await api.request('/livez')).status, 200);
  checks[0] = { name: 'data_directory', ok: false, message: 'it was deleted' };
  assert.equal((await api.request('/readyz')).status, 503);
  assert.equal((await api.request('/livez')).status, 200);
});
