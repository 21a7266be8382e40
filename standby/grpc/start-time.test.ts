import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { startTimeAt } from './start-time.ts';

test('the start time comes only from the metric with exactly that name', async (t) => {
  const lines = ['# TYPE process_start_time_seconds gauge', 'proxy_process_start_time_seconds 1'];
  const server = createServer((_, response) => response.end(`${lines.join('\n')}\n`)).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  assert.equal(await startTimeAt(endpoint, {}), null);
  lines.push('process_start_time_seconds 1.79941e+09');
  assert.equal(await startTimeAt(endpoint, {}), '1.79941e+09');
});
