import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Host } from '../etcd/import/host.ts';
import { until } from '../harness/until.ts';

test('SIGUSR1 opens no debugger, and SIGUSR2 does not stop a member', async (t) => {
  const [host] = await Host.create(t);
  const { process: member } = host.spawn('quorate');
  await until('the member to serve', async () => (await fetch(`${host.url}/health`)).ok, { retryOnError: true });
  for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) {
    member.kill(signal);
    assert.equal((await fetch(`${host.url}/v1/kv/a`, { method: 'PUT', body: signal })).status, 200);
  }
  await host.stop();
  assert.equal(member.exitCode, 0);
  assert.doesNotMatch(await host.log(), /debugger|inspector/i);
});
