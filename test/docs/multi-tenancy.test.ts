/** Runs the quota commands of docs/guides/multi-tenancy.md. */
import { test } from 'node:test';
import { UpCluster } from '../cli/testing/cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { assertPrints, linesOf } from './console-lines.ts';
import { shellIn } from './loopback.ts';

test('a write above a quota fails with the documented message', async () => {
  await using directory = await temporaryDirectory();
  await using cluster = await UpCluster.start();
  const shell = shellIn(directory.path);
  await shell.run(`export QUORATE_ENDPOINTS=${cluster.endpoints.join(',')}`);
  // With the default timeout, a slow machine causes retries, which change the error message.
  await shell.run('quorate() { command quorate "$@" --timeout=60s; }');
  const areCounted = () =>
    until('every member to know what there is', async () => {
      const all = await Promise.all(cluster.endpoints.map((endpoint) => cluster.client.at(endpoint).limits()));
      return all.flat().every(({ usage }) => usage !== null) ? true : null;
    });
  for (const line of linesOf('docs/guides/multi-tenancy.md', 'Quotas')) {
    const isRefused = line.shown.some((shown) => shown.startsWith('quorate: '));
    assertPrints(line, await shell.run(`{ ${isRefused ? '! ' : ''}${line.text}\n} 2>&1`));
    await areCounted();
  }
});
