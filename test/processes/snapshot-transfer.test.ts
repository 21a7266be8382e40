import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createClient, formCluster, joinCluster } from '../../client/index.ts';
import { quorateCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';

test('a member with --snapshot-transfer=rows receives a snapshot as files, and sends it as rows', async (t) => {
  const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: true });
  t.after(() => cluster.remove());
  const start = async (...flags: string[]) => {
    const spec = await cluster.allocate();
    // The long timeout keeps a busy machine from failing the leadership transfer, or from undoing it.
    cluster.start(spec, quorateCommand(spec, { flags: ['--election-timeout=10s', ...flags] }));
    return { ...spec, client: createClient({ endpoints: [spec.url], timeoutMs: 60_000 }) };
  };
  const sentBy = async ({ name }: { readonly name: string }): Promise<Set<string>> => {
    const lines = (await readFile(join(cluster.directory, `${name}.log`), 'utf8')).split('\n');
    return new Set(
      lines.filter((line) => line.includes('snapshot_send_started')).map((line) => JSON.parse(line).content),
    );
  };
  const [first, second, third] = [await start(), await start('--snapshot-transfer=rows'), await start()];
  await formCluster(first.client, [{ endpoint: first.url, name: first.name }]);
  await first.client.put('key', 'value');

  const secondId = await joinCluster(first.client, second.client);
  assert.deepEqual(await sentBy(first), new Set(['files']));

  await first.client.transferLeader({ to: secondId });
  await joinCluster(second.client, third.client);
  assert.deepEqual(await sentBy(second), new Set(['rows']));
  assert.equal((await third.client.get('key', { consistency: 'serializable' }))?.value, 'value');
});
