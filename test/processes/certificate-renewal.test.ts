import assert from 'node:assert/strict';
import { test } from 'node:test';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { run } from '../cli/testing/program.ts';
import { quorateCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';

test('a member without new connections refuses a wrong peer certificate, and loads a correct one', async (t) => {
  const [ca, files] = [await makeCa('peers'), makeTlsPaths(t)];
  const notAfter = new Date(Math.floor(Date.now() / 1000) * 1000 + 3 * 86_400_000);
  await issue(ca, files, ['127.0.0.1'], [], 'CN=m1', { notAfter });
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => cluster.remove());
  const flags = [
    `--peer-tls-cert=${files.certPath}`,
    `--peer-tls-key=${files.keyPath}`,
    `--peer-tls-ca=${files.caPath}`,
  ];
  await cluster.bootstrap(1, (spec, initialMembers) => quorateCommand(spec, { flags, initialMembers }));
  const [url] = cluster.urls;
  const readCertificate = async (): Promise<{ not_after_ms: number; problem?: string }> =>
    JSON.parse(await (await fetch(`${url}/v1/status`)).text()).certificates[0];
  await until('the member is ready', async () => (await fetch(`${url}/readyz`)).ok, { retryOnError: true });

  await issue(await makeCa('clients'), { ...files, caPath: null }, ['127.0.0.1']);
  await until('the member refuses the files', async () => /trusted CA/.test((await readCertificate()).problem ?? ''));
  const { code, stderr } = await run(['status', `--endpoints=${url}`, '--timeout=1m']);
  assert.equal(code, 0);
  assert.ok(stderr.includes(`warning: the peer certificate of m1 expires at ${notAfter.toISOString()}`), stderr);
  assert.match(stderr, /warning: m1 has not loaded its peer TLS files: .*not issued by a trusted CA/);

  await issue(ca, files, ['127.0.0.1']);
  await until('the member loads the files', async () => (await readCertificate()).not_after_ms > notAfter.getTime());
  assert.equal((await readCertificate()).problem, undefined);
});
