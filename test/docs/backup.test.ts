/** Runs the commands of docs/guides/backup-restore.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UpCluster } from '../cli/testing/cluster.ts';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { assertPrints, linesOf } from './console-lines.ts';
import { shellIn } from './loopback.ts';

test('a backup is taken and restored as documented', async () => {
  await using directory = await temporaryDirectory();
  await using cluster = await UpCluster.start();
  await cluster.client.put('a', '1');
  const port = await freePorts(6);
  const shell = shellIn(directory.path);
  await shell.run(`export QUORATE_ENDPOINTS=${cluster.endpoints.join(',')}`);
  const lines = linesOf('docs/guides/backup-restore.md');
  const end = lines.findIndex(({ text }) => text.startsWith('quorate up '));
  assert.ok(end >= 5, 'the first commands lead from a backup to a cluster that is made of it');
  for (const { text, shown } of lines.slice(0, end)) {
    const typed = text.replace('/backups', 'backups').replace('--port 2579', `--port ${port}`);
    const output = await shell.run(`{ ${typed}\n} 2>&1`);
    for (const line of shown) {
      assert.ok(
        withoutValues(output).includes(withoutValues(line)),
        `${text}\nshould print\n${line}\nand printed\n${output}`,
      );
    }
  }
});

test('individual keys are restored from a backup', async () => {
  await using directory = await temporaryDirectory();
  await using cluster = await UpCluster.start(1);
  await cluster.client.put('other', 'old');
  const { revision } = await cluster.client.put('config/colour', 'green');
  const shell = shellIn(directory.path);
  await shell.run(`export QUORATE_ENDPOINTS=${cluster.endpoints.join(',')}; quorate backup run --to backups`);
  await cluster.client.compact((await cluster.client.deleteAll()).revision);
  for (const line of linesOf('docs/guides/backup-restore.md', 'Restore individual keys')) {
    const typed = line.text.replace('/backups', 'backups').replace('4789', String(revision));
    assertPrints(line, await shell.run(`{ ${typed} --yes\n} 2>&1`));
  }
  assert.equal((await cluster.client.get('config/colour'))?.value, 'green');
  assert.equal(await cluster.client.get('other'), null);
});

test("blame reports a key's changes from the cluster and from the archive", async () => {
  await using directory = await temporaryDirectory();
  await using cluster = await UpCluster.start(1);
  await using follower = start(['backup', 'follow', '--to', `${directory.path}/backups`], { env: cluster.env });
  await follower.printed('is complete');
  await cluster.client.put('config/colour', 'red');
  await cluster.client.delete('config/colour');
  await cluster.client.put('config/colour', 'green');
  const shell = shellIn(directory.path);
  await shell.run(`export QUORATE_ENDPOINTS=${cluster.endpoints.join(',')}`);
  const lines = linesOf('docs/guides/backup-restore.md', 'Audit who changed a key');
  assert.equal(lines.length, 2);
  for (const { text, shown } of lines) {
    // This cluster has no users.
    const typed = text
      .replace(' --user ann', '')
      .replace('/backups', 'backups')
      .replace(/ --since \S+/, ' --since 2026-01-01');
    // The log is archived a few seconds later.
    const output = await until(`${text} to tell all`, async () => {
      const reported = await shell.run(typed);
      return reported.trimEnd().split('\n').length === shown.length ? reported : null;
    });
    const plain = (line: string): string => withoutValues(line.replace(/\b(ann|deploy)\b/g, '-'));
    assert.equal(plain(output.replaceAll('\n', ' ')).trim(), plain(shown.join(' ')).trim());
  }
});

/** Replaces numbers and units with `#`, because sizes, times and revisions differ between runs. */
function withoutValues(text: string): string {
  return text.replace(/\S*\d\S*|\b(?:[KMG]i)?B\b/g, '#').replace(/[\s#,:]+/g, ' ');
}
