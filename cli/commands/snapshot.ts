/** `quorate snapshot` */

import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, open, stat, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Command, Option } from 'commander';
import { compressionOf } from '../../node/migration/snapshot-file/compressed.ts';
import { createAtomically, withTemporary } from '../../platform/process/atomic-files.ts';
import { explainFileError, formatFailure } from '../../platform/runtime/source-failure.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { parseOutputPath } from '../arguments/destination.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { createSnapshotFile, saveToFile, saveToOutput, writeChunk } from '../snapshot/save.ts';
import { dataRevisionOf, verifyNativeSnapshot } from '../snapshot/verify.ts';
import { Progress, printJson, printLines } from '../terminal/output.ts';
import { formatBytes, renderTable } from '../terminal/table.ts';
import { parseDataDirectory, parsePositive } from '../terminal/values.ts';
import { HOST } from '../up/free-ports.ts';
import { decidePlan, plannedMembers, recordOf } from '../up/plan.ts';
import { summaryOfEtcd, verifyEtcdSnapshot, withConverted, withDecompressed } from './snapshot-conversion.ts';
import type { FetchOptions } from './snapshot-fetch.ts';

type SaveOptions = ConnectionOptions & { serializable?: true; format?: 'etcd' };
type RestoreOptions = {
  dataDir: string;
  members?: number;
  port?: number;
  initialCluster?: string;
  preserveRevisions?: true;
  json?: true;
};

const PRESERVE_REVISIONS =
  'for an etcd snapshot: keep its revision, so that clients can resume their watches (by default, the revision ' +
  'jumps far ahead); use only if the etcd cluster is permanently stopped';

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
Examples:
  quorate snapshot save backup.snapshot
  quorate snapshot save - | gzip > backup.gz        in a script, use set -o pipefail to detect a failure
  quorate snapshot status backup.snapshot
  quorate snapshot restore backup.snapshot --data-dir restored && quorate up --data-dir restored
  quorate snapshot restore backup.snapshot --data-dir restored --initial-cluster m1=10.0.0.1:2380,m2=10.0.0.2:2380
                                                    then start each member: quorate node --name m1 --data-dir restored/m1 ...

status, fetch and restore also accept snapshots from etcdctl snapshot save, and files compressed with gzip or zip.`,
  );
  addConnectionOptions(
    command
      .command('save')
      .description('Save a consistent snapshot of the whole store.')
      .argument('<FILE>', 'file to create, which must not exist; - for standard output', parseOutputPath)
      .option('--serializable', 'use the local state of the first member that responds; works without a quorum')
      .addOption(
        new Option('--format <FORMAT>', "write etcd's snapshot format, for etcdutl snapshot restore").choices(['etcd']),
      )
      .action(save),
  );
  command
    .command('status')
    .description('Verify a snapshot and show a summary.')
    .argument('<FILE>', 'snapshot file; - for standard input')
    .option('--json', 'print JSON')
    .action(status);
  command
    .command('fetch')
    .description('Download and verify a snapshot.')
    .argument('<URL>', 'an http, https or file URL')
    .argument(
      '<FILE>',
      'file to create; if an earlier fetch created it, it must equal the snapshot at URL',
      parseOutputPath,
    )
    .option('--token-file <FILE>', 'file with the shared secret of quorate backup restore --serve')
    .addOption(
      new Option('--report-file <FILE>', "write the snapshot's cluster ID and revision to this file as JSON").env(
        'QUORATE_REPORT_FILE',
      ),
    )
    .option('--preserve-revisions', PRESERVE_REVISIONS)
    // The operator sets it, because it erases the URL once the cluster has formed.
    .addOption(new Option('--source <NAME>').env('QUORATE_SNAPSHOT_SOURCE').hideHelp())
    .action(async (url: string, file: string, options: FetchOptions) =>
      (await import('./snapshot-fetch.ts')).fetchCommand(url, file, options),
    );
  command
    .command('restore')
    .description('Create the data directories of a new cluster from a snapshot. Start the members afterwards.')
    .argument('<FILE>', 'snapshot file; - for standard input')
    .requiredOption(
      '--data-dir <DIR>',
      'directory to create, with one subdirectory per member; it must not exist',
      parseDataDirectory,
    )
    .option('--members <N>', 'for quorate up: number of members, 1 to 7 (default 3)', parsePositive)
    .option('--port <PORT>', 'for quorate up: client port of the first member (default 2379)', parsePositive)
    .option('--initial-cluster <NAME=HOST:PORT,...>', 'for quorate node: names and peer addresses of the members')
    .option('--preserve-revisions', PRESERVE_REVISIONS)
    .option('--json', 'print JSON')
    .action(restore);
  command
    .command('salvage')
    .description('Save the readable data of a stopped, damaged member as a snapshot, and list the losses.')
    .argument('<FILE>', 'file to create, which must not exist', parseOutputPath)
    .requiredOption('--data-dir <DIR>', "the member's data directory", parseDataDirectory)
    .action(async (file: string, { dataDir }: { dataDir: string }) => {
      const { salvageSnapshot } = await import('./snapshot-salvage.ts');
      await salvageSnapshot(file, dataDir);
    });
}

async function restore(file: string, options: RestoreOptions): Promise<void> {
  const { dataDir } = options;
  if (existsSync(dataDir)) throw new UserError(`${dataDir} already exists: choose a new directory for --data-dir`);
  const isForUp = options.initialCluster === undefined;
  if (!isForUp && (options.members !== undefined || options.port !== undefined)) {
    throw new UserError('--initial-cluster cannot be used with --members or --port', 2);
  }
  const plan = decidePlan(options, null, dataDir);
  const members = isForUp
    ? plannedMembers(plan).map(({ name, peerPort }) => ({ name, peerAddress: `${HOST}:${peerPort}` }))
    : parseInitialCluster(options.initialCluster!);
  const progress = new Progress();
  const { clusterId, revision } = await createAtomically(dataDir, async (unfinished) => {
    await mkdir(unfinished, { mode: 0o700 });
    return withSnapshotFile(file, unfinished, (given) =>
      withConverted(given, unfinished, options.preserveRevisions ?? false, async (backup) => {
        progress.show(`checking ${file}`);
        const { header } = await verifyNativeSnapshot(backup);
        const { restoreSnapshot } = await import('../../node/restore/restore-snapshot.ts');
        const directories = members.map((member) => ({ ...member, directory: join(unfinished, member.name) }));
        const id = await restoreSnapshot(resolve(backup), directories, ({ name }) => progress.show(`restored ${name}`));
        if (isForUp) await writeFile(join(unfinished, 'cluster.json'), recordOf(plan));
        return { clusterId: id, revision: dataRevisionOf(header) };
      }),
    );
  });
  progress.done(
    `restored revision ${revision} for ${members.map(({ name }) => name).join(', ')} with the new cluster ID ` +
      `${clusterId}`,
  );
  if (options.json)
    printJson({ cluster_id: clusterId, revision, folders: members.map(({ name }) => resolve(dataDir, name)) });
  else
    printLines([
      isForUp
        ? `start it with: quorate up --data-dir ${dataDir}`
        : `start each member with: quorate node --name NAME --data-dir ${dataDir}/NAME`,
    ]);
}

async function status(file: string, options: { json?: true }): Promise<void> {
  const { header, rowCount, sizeBytes, hash, clusterId } = await withReadableSnapshot(file, async (given) => {
    const ofEtcd = await summaryOfEtcd(given);
    // An etcd snapshot has no cluster ID.
    if (ofEtcd !== null) return { ...ofEtcd, clusterId: null };
    const own = await verifyNativeSnapshot(given);
    return { ...own, clusterId: own.header.clusterId };
  });
  const { index, term, format } = header;
  const revision = dataRevisionOf(header);
  if (options.json)
    return printJson({
      cluster_id: clusterId,
      revision,
      index,
      term,
      format,
      rows: rowCount,
      size_bytes: sizeBytes,
      hash,
    });
  printLines(
    renderTable(
      ['CLUSTER ID', 'REVISION', 'ROWS', 'SIZE', 'HASH'],
      [[clusterId ?? '-', revision, rowCount, formatBytes(sizeBytes), hash.slice(0, 16)]],
    ),
  );
}

/**
 * Calls `use` with the path of the decompressed snapshot. Standard input is first copied to `directory`, because it is
 * read more than once.
 */
async function withSnapshotFile<T>(file: string, directory: string, use: (file: string) => Promise<T>): Promise<T> {
  if (file !== '-') {
    await assertReadable(file);
    return withDecompressed(file, directory, use);
  }
  return withTemporary(join(directory, 'standard-input'), async (copy) => {
    await pipeline(process.stdin, createWriteStream(copy, { mode: 0o600 }));
    return withDecompressed(copy, directory, use);
  });
}

/** Like `withSnapshotFile`, but needs a writable TMPDIR only if the snapshot must be copied. */
async function withReadableSnapshot<T>(file: string, use: (file: string) => Promise<T>): Promise<T> {
  if (file !== '-') {
    await assertReadable(file);
    if ((await compressionOf(file)) === null) return use(file);
  }
  const { inScratchDirectory } = await import('../backup/scratch-directory.ts');
  return inScratchDirectory((directory) => withSnapshotFile(file, directory, use));
}

/** The errors do not quote the path, because it may be a URL with a secret. */
async function assertReadable(file: string): Promise<void> {
  const refuse = (error: NodeJS.ErrnoException): never => {
    const what =
      error.code === 'ENOENT'
        ? 'the snapshot file does not exist: check its path'
        : `cannot read the snapshot file: ${formatFailure(explainFileError(error))}`;
    throw new UserError(`${what}. If it is a URL, download it first with quorate snapshot fetch`);
  };
  const found = await stat(file).catch(refuse);
  if (!found.isFile())
    throw new UserError('the snapshot is not a regular file: give the path of a file, or - for standard input');
  const handle = await open(file).catch(refuse);
  await handle.close();
}

/** Parses a list of members, such as `m1=10.0.0.1:2380,m2=10.0.0.2:2380`. */
export function parseInitialCluster(text: string): { name: string; peerAddress: string }[] {
  const members = text.split(',').map((one) => {
    const match = /^([\w.-]+)=(\S+:\d+)$/.exec(one.trim());
    if (match === null)
      throw new UserError(`--initial-cluster: '${one}' must have the form NAME=HOST:PORT, such as m1=10.0.0.1:2380`, 2);
    return { name: match[1]!, peerAddress: match[2]! };
  });
  for (const field of ['name', 'peerAddress'] as const) {
    const twice = members.find((one, at) => members.findIndex((other) => other[field] === one[field]) !== at);
    if (twice !== undefined) throw new UserError(`--initial-cluster: '${twice[field]}' is listed twice`, 2);
  }
  return members;
}

async function save(file: string, options: SaveOptions): Promise<void> {
  if (file === '-') return print(options);
  const progress = new Progress();
  const { sizeBytes } = await (options.format === 'etcd' ? saveEtcdToFile : saveToFile)(
    file,
    () => requestSnapshot(options),
    (savedBytes) => progress.show(`saved ${formatBytes(savedBytes)}`),
  );
  progress.done(`saved ${formatBytes(sizeBytes)} to ${file}`);
  if (options.json) printJson({ file, size_bytes: sizeBytes });
}

function saveEtcdToFile(
  ...[file, received, onProgress]: Parameters<typeof saveToFile>
): Promise<{ sizeBytes: number }> {
  return createSnapshotFile(file, async (write, unfinished) => {
    let sizeBytes = 0;
    for await (const chunk of await received()) {
      await write(chunk);
      sizeBytes += chunk.length;
      onProgress(sizeBytes);
    }
    await verifyEtcdSnapshot(unfinished);
    return { sizeBytes };
  });
}

async function requestSnapshot(options: SaveOptions): Promise<AsyncIterable<Uint8Array>> {
  const client = await connect(options);
  const consistency = options.serializable ? 'serializable' : 'linearizable';
  return (await client.snapshot({ consistency, format: options.format })).chunks;
}

/** Writes the snapshot to standard output. Only the exit code tells the reader whether it is complete. */
async function print(options: SaveOptions): Promise<void> {
  if (options.json)
    throw new UserError('--json cannot be used with -, because the snapshot is written to standard output', 2);
  if (process.stdout.isTTY)
    throw new UserError('cannot write a binary snapshot to a terminal: redirect it to a file or a pipe', 2);
  // When the reader closes the pipe, the process exits with the current exit code (see end-process.ts). Keep that code
  // at 1 until everything is written, so that a truncated snapshot does not count as success.
  process.exitCode = 1;
  const chunks = await requestSnapshot(options);
  if (options.format === 'etcd') for await (const chunk of chunks) await writeChunk(process.stdout, chunk);
  else await saveToOutput(process.stdout, chunks, () => {});
  process.exitCode = 0;
}
