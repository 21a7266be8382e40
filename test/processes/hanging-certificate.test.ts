import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { test } from 'node:test';
import { type Ca, issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { quorateCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';

test('a member serves while a read of its certificate hangs, and loads a later renewal', async (t) => {
  const [oldCa, newCa, files] = [await makeCa('old'), await makeCa('new'), makeTlsPaths(t)];
  const { certPath, keyPath, caPath } = files;
  await issue(oldCa, files, ['127.0.0.1']);
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => cluster.remove());
  const flags = [`--client-tls-cert=${certPath}`, `--client-tls-key=${keyPath}`, `--client-tls-ca=${caPath}`];
  await cluster.bootstrap(1, (spec) => quorateCommand(spec, { flags }));
  const probe = async ({ pem: ca }: Ca): Promise<number | undefined> => {
    const url = `https://127.0.0.1:${cluster.members[0]!.port}/livez`;
    const [response] = await once(get(url, { ca, agent: false, signal: AbortSignal.timeout(30_000) }), 'response');
    return (response as IncomingMessage).resume().statusCode;
  };
  await until('the member serves', () => probe(oldCa).catch(() => null));

  // Opening a named pipe blocks until it has a writer.
  await rm(certPath);
  execFileSync('mkfifo', [certPath]);
  for (let count = 0; count < 10; count++) assert.equal(await probe(oldCa), 200);
  await until('the member logs the cause', async () =>
    (await readFile(`${cluster.directory}/m1.log`, 'utf8')).includes('tls_files_not_reloaded'),
  );

  await rename(certPath, `${certPath}.pipe`);
  await issue(newCa, files, ['127.0.0.1']);
  await writeFile(`${certPath}.pipe`, '', { flag: 'r+' });
  await until('the member uses the new certificate', () => probe(newCa).catch(() => null));
});
