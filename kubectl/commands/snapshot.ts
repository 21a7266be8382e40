/** `kubectl quorate snapshot` */
import type { Command } from 'commander';
import { parseOutputPath } from '../../cli/arguments/destination.ts';
import { saveToFile, saveToOutput } from '../../cli/snapshot/save.ts';
import { Progress, printJson } from '../../cli/terminal/output.ts';
import { formatBytes } from '../../cli/terminal/table.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { withClient } from '../access/client.ts';
import { openKubernetes } from '../access/kubernetes.ts';
import { chooseCluster } from '../clusters.ts';
import type { CommonOptions } from '../common-options.ts';

type Options = CommonOptions & { serializable?: true };

export function define(command: Command): void {
  const save = command
    .command('save')
    .description('Save a consistent snapshot of all data, and verify it during the download.');
  save
    .argument('<FILE>', 'output file, which must not exist; - writes to standard output', parseOutputPath)
    .argument('[NAME]', 'name of the RaftCluster; optional if the namespace has only one')
    .option('--serializable', 'use the local state of the first member that responds; works without a quorum')
    .addHelpText(
      'after',
      `
If the download is interrupted, the command exits with code 1 and does not create FILE. Partial output is never a valid
snapshot.

Examples:
  kubectl quorate snapshot save db.snapshot
  kubectl quorate snapshot save - db -n apps | gzip > db.snapshot.gz`,
    )
    .action((file: string, name: string | undefined) => saveSnapshot(file, name, save.optsWithGlobals<Options>()));
}

async function saveSnapshot(file: string, name: string | undefined, options: Options): Promise<void> {
  const isStream = file === '-';
  if (isStream && process.stdout.isTTY)
    throw new UserError('cannot write a binary snapshot to a terminal: redirect the output, or specify a file', 2);
  const kubernetes = await openKubernetes(options);
  // The process exits immediately if the reader of standard output closes the pipe. To report that as a failure, keep
  // the exit code at 1 until everything is written.
  process.exitCode = 1;
  try {
    const cluster = await chooseCluster(kubernetes, name);
    const progress = new Progress();
    const show = (bytes: number): void => progress.show(`saved ${formatBytes(bytes)}`);
    await withClient(kubernetes, cluster, async (client) => {
      const consistency = options.serializable ? 'serializable' : 'linearizable';
      const receive = async () => (await client.snapshot({ consistency })).chunks;
      const facts = isStream
        ? await saveToOutput(process.stdout, await receive(), show)
        : await saveToFile(file, receive, show);
      const { sizeBytes, header } = facts;
      const { revision } = header;
      progress.done(`saved ${formatBytes(sizeBytes)}, revision ${revision}${isStream ? '' : `, to ${file}`}`);
      if (options.output === 'json' && !isStream) printJson({ file, revision, size_bytes: sizeBytes });
      process.exitCode = 0;
    });
  } finally {
    await kubernetes.close();
  }
}
