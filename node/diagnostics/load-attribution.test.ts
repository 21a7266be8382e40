/** Tests what the requests of a real member contribute to a load measurement. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeFrame } from '../../client/calls/batch-frames.ts';
import { until } from '../../test/harness/until.ts';
import { startTestApi, type TestApi } from '../http-api/testing/start-test-api.ts';
import { LoadSampler } from './load-sampler.ts';

/** The load that one HTTP request causes. */
function loadOf({ member: { admission } }: TestApi, send: () => Promise<Response>) {
  return new LoadSampler(admission).measure({ depth: 2, limit: 10 }, async () => {
    const response = await send();
    assert.equal(response.status, 200, await response.text());
    await until(() => admission.requests.size === 0);
  });
}

test('a read from the cache counts each of its keys once', async (t) => {
  const api = await startTestApi(t, { limits: { maxTxnOperations: 500 } });
  const fill = (prefix: string, count: number, value: string) =>
    api.post('/v1/txn', { then: Array.from({ length: count }, (_, at) => ({ put: { key: prefix + at, value } })) });
  await fill('few/', 20, 'x');
  for (let part = 0; part < 5; part++) await fill(`many/${part}-`, 500, 'x');
  await fill('large/', 300, 'x'.repeat(4000));
  const list = (query: string) => () => api.request(`/v1/kv?${query}`);
  const txn = (key: string) => () => api.post('/v1/txn', { then: [{ get: { key, prefix: true } }] });
  for (const [prefix, rows, send] of [
    ['few/', 1, () => api.request('/v1/kv/few/1')],
    ['few/', 20, list('prefix=few/')],
    ['few/', 20, txn('few/')],
    ['many/', 2500, list('prefix=many/&limit=5000')],
    ['many/', 2500, txn('many/')],
    ['large/', 300, list('prefix=large/&limit=5000')],
  ] as const) {
    await (await send()).arrayBuffer();
    const { prefixes } = await loadOf(api, send);
    assert.deepEqual(
      prefixes.map((one) => [one.prefix, one.rows_scanned]),
      [[prefix, rows]],
    );
  }
});

test('a transaction counts for its first operation, and for its guard only if it has none', async (t) => {
  const api = await startTestApi(t);
  const guard = [{ key: 'locks/scheduler/7', exists: false }];
  const put = { put: { key: 'reports/daily/x', value: 'x' } };
  for (const [prefix, txn] of [
    ['reports/daily/', { if: guard, then: [put, { delete: { key: 'old/', prefix: true } }] }],
    ['reports/daily/', { if: [{ key: 'locks/', prefix: true, exists: false }], then: [put] }],
    ['reports/daily/', { if: guard, else: [put] }],
    ['reports/daily/', { if: guard, then: [{ get: { key: 'reports/daily/x' } }] }],
    ['locks/scheduler/', { if: guard }],
  ] as const) {
    const { prefixes } = await loadOf(api, () => api.post('/v1/txn', txn));
    assert.deepEqual(
      prefixes.map((one) => [one.prefix, one.requests]),
      [[prefix, 1]],
    );
  }
});

test('batched calls count singly, and the request that carries them adds nothing', async (t) => {
  const api = await startTestApi(t);
  await api.put('/v1/kv/flags/a', 'on');
  const calls = [
    { method: 'PUT', path: '/v1/kv/carts/1', body_bytes: 300 },
    { method: 'PUT', path: '/v1/kv/carts/2', body_bytes: 200 },
    { method: 'GET', path: '/v1/kv/flags/a', body_bytes: 0 },
  ];
  const body = encodeFrame(
    calls,
    calls.map(({ body_bytes }) => Buffer.alloc(body_bytes)),
  );
  const { prefixes, hosts } = await loadOf(api, () => api.request('/v1/batch', { method: 'POST', body }));
  assert.deepEqual(
    [...prefixes, ...hosts].map((one) => [
      'prefix' in one ? one.prefix : one.host,
      one.requests,
      one.rows_scanned,
      one.request_bytes,
    ]),
    [
      ['carts/', 2, 0, 500],
      ['flags/', 1, 1, 0],
      ['127.0.0.1', 3, 1, 500],
    ],
  );
});
