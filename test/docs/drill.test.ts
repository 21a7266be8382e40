/** Runs the drill of docs/guides/failure-drills.md against a local cluster. */
import { test } from 'node:test';
import { UpCluster } from '../cli/testing/cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { assertPrints, linesOf } from './console-lines.ts';
import { shellIn } from './loopback.ts';

test('a drill passes as documented', async () => {
  await using directory = await temporaryDirectory();
  await using cluster = await UpCluster.start();
  const shell = shellIn(directory.path);
  await shell.run(`export QUORATE_ENDPOINTS=${cluster.endpoints.join(',')}`);
  for (const line of linesOf('docs/guides/failure-drills.md', 'Drill on machines'))
    assertPrints(line, await shell.run(line.text));
});
