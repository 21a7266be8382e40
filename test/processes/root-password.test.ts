import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { run } from '../cli/testing/program.ts';
import { Host } from '../etcd/import/host.ts';
import { freePorts } from '../harness/free-ports.ts';
import { until } from '../harness/until.ts';

test('a root password in the environment applies before the first request', async (t) => {
  const hosts = await Host.create(t, 2);
  const file = hosts[0].scratch('password');
  process.env['ETCD_ROOT_PASSWORD_FILE'] = file;
  t.after(() => delete process.env['ETCD_ROOT_PASSWORD_FILE']);
  assert.match(await hosts[0].refusal(), /ETCD_ROOT_PASSWORD_FILE: cannot read/);
  await writeFile(file, '\ufeffsecret\r\n');
  await Promise.all(
    hosts.map(async (host) => {
      host.spawn('quorate');
      const put = () => fetch(`${host.url}/v1/kv/a`, { method: 'PUT' });
      assert.equal((await until('a response', put, { retryOnError: true, maxIntervalMs: 20 })).status, 401);
      const body = JSON.stringify({ name: 'root', password: 'secret' });
      assert.equal((await fetch(`${host.url}/v3/auth/authenticate`, { method: 'POST', body })).status, 200);
      assert.doesNotMatch(await host.log(), /secret|unrecognized/);
    }),
  );
});

test('quorate node refuses a root password that it cannot apply', async (t) => {
  const [{ spec }] = await Host.create(t);
  const port = await freePorts(2);
  const flags = [
    `--data-dir=${spec.directory}`,
    `--listen-client=127.0.0.1:${port}`,
    `--listen-peer=127.0.0.1:${port + 1}`,
  ];
  const { code, stderr } = await run(['node', ...flags], { env: { ETCD_ROOT_PASSWORD: 'secret' } });
  assert.notEqual(code, 0);
  assert.match(stderr, /cannot apply ETCD_ROOT_PASSWORD/);
});
