import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testAdmission, testClient } from '../admission/testing/test-admission.ts';
import { LoadSampler } from './load-sampler.ts';

const shape = { depth: 2, limit: 10 };

test('only work within the interval counts, including that of open streams and closed connections', async () => {
  const admission = testAdmission();
  const begin = (host: string, key: string) =>
    Object.assign(admission.begin(testClient(admission, host), '/M'), {
      range: { key: Buffer.from(key), rangeEnd: null },
    });
  const stream = begin('10.0.0.1', 'events/1');
  stream.responseBytes = 1 << 30;
  begin('10.0.0.3', 'stalled').hold(1 << 20);
  const { hosts, prefixes } = await new LoadSampler(admission).measure(shape, async () => {
    stream.responseBytes += 500;
    for (const key of ['/registry/pods/a/1', '/registry/pods/b/2', 'flat']) {
      const request = begin('10.0.0.2', key);
      request.rowsScanned = 10;
      request.end('OK');
      request.client.disconnect();
    }
  });
  assert.deepEqual(
    hosts.map((one) => [one.host, one.connections, one.memory_bytes, one.requests]),
    [
      ['10.0.0.3', 1, 1 << 20, 0],
      ['10.0.0.2', 0, 0, 3],
      ['10.0.0.1', 1, 0, 0],
    ],
  );
  assert.deepEqual(
    prefixes.map((one) => [one.prefix, one.rows_scanned, one.response_bytes]),
    [
      ['/registry/pods/', 20, 0],
      ['flat', 10, 0],
      ['events/', 0, 500],
    ],
  );
});

test('concurrent measurements are limited, and abandoned ones free their place', async () => {
  const sampler = new LoadSampler(testAdmission());
  const gone = Promise.withResolvers<void>();
  const running = Array.from({ length: 8 }, () => sampler.measure(shape, () => gone.promise));
  await assert.rejects(
    sampler.measure(shape, async () => {}),
    { code: 'overloaded' },
  );
  gone.reject(new Error('gone'));
  await Promise.allSettled(running);
  await sampler.measure(shape, async () => {});
});
