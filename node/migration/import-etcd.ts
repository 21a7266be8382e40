/**
 * Imports etcd's data directory at the first start of `quorate etcd`, and fences etcd. Every later start verifies that
 * etcd has not run on that directory since.
 *
 * The import takes effect atomically, when the bootstrap or join record is written (import/importer.ts). If it is
 * interrupted earlier, the next start repeats it. Afterward, a marker file is written next to etcd's files. If the
 * member's directory is later lost, the marker prevents a second import of etcd's outdated files.
 */

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ConfigError } from '../../platform/process/configuration.ts';
import { openDirectory } from '../bootstrap/open-data-directory.ts';
import { FINGERPRINT_NAME, memberDirectoryIn } from '../config/etcd/data-layout.ts';
import { RECORD_NAME, readDirectoryRecord } from '../data-directory/directory-record.ts';
import { DataDamaged, isDiskFull, NewerFormat, SnapshotDamaged } from '../data-directory/errors.ts';
import { decodeRecord, encodeRecord, readWholeFile, writeRecordFile } from '../data-directory/record-file.ts';
import { systemDisk } from '../data-directory/system-disk.ts';
import { MalformedMessage } from '../etcd/proto/reader.ts';
import { digestBackend } from './etcd-directory/backend.ts';
import { fenceEtcd } from './etcd-directory/fence.ts';
import { type Fingerprint, fingerprintOf, isUnchanged } from './etcd-directory/fingerprint.ts';
import { ImportRefused, REPLACE_OR_RESTORE } from './etcd-directory/import-refused.ts';
import { type EtcdFiles, findEtcdFiles } from './etcd-directory/source.ts';
import { importSpaceBytes, importSpaceProblem } from './import/cost.ts';
import { Importer } from './import/importer.ts';
import { type EtcdData, inspectEtcdData } from './import/inspect.ts';
import type { ImportOptions } from './import/options.ts';
import { withRegisteredTls } from './import/peer-poller.ts';
import { PeerPort } from './import/peer-port.ts';

type Directories = Pick<ImportOptions, 'dataDirectory' | 'directory' | 'signal'>;

const FINGERPRINT_FORMAT = 1;
const MARKER_PATH = 'member/quorate.imported';

/**
 * @throws ConfigError with the reason and the remedy, if the member must not start
 */
export async function importEtcdData(options: ImportOptions): Promise<void> {
  const { dataDirectory, directory } = options;
  try {
    const files = await findEtcdFiles(dataDirectory, options.walDirectory);
    await importUnlessDone(files, options);
    // A directory of `quorate node` was never meant for etcd.
    if ((files !== null || dirname(directory) === join(dataDirectory, 'member')) && (await fenceEtcd(dataDirectory))) {
      options.log('info', 'etcd_fenced', { data_dir: dataDirectory });
    }
  } catch (error) {
    const reason = reasonOf(error);
    throw reason === null ? error : new ConfigError([`cannot use etcd's data in ${dataDirectory}: ${reason}`]);
  }
}

/** Keeps a member that has lost its import settings from starting empty beside etcd's data. @throws ConfigError */
export async function assertImportFinished(directory: string): Promise<void> {
  if (await hasOwnData(directory)) return;
  throw new ConfigError([
    `${directory} holds an unfinished import from etcd. To resume it, set --import-etcd, or spec.bootstrap.etcd in a ` +
      "RaftCluster. To start without etcd's data, use another directory or volume",
  ]);
}

async function importUnlessDone(files: EtcdFiles | null, options: ImportOptions): Promise<void> {
  const { directory, log } = options;
  if (await hasStartedBefore(files, options)) {
    if (files !== null) await markImported((await readFingerprint(join(directory, FINGERPRINT_NAME)))!, options);
    return;
  }
  await rm(join(directory, FINGERPRINT_NAME), { force: true });
  if (files === null) return;
  await options.onStart();
  log('info', 'etcd_import_progress', { phase: "checking etcd's files" });
  const data = await inspectEtcdData(files, options, log);
  const withTls = { ...options, network: withRegisteredTls(options.network, data.plan.peers) };
  // Open the port before reading the whole database, or members without data would take this one to be down.
  const port = new PeerPort(data, withTls);
  await port.during(() => importFiles(files, data, port, withTls));
}

/**
 * Whether the member has data of its own, which takes the place of etcd's files. Writes nothing.
 *
 * @throws ImportRefused if it is unclear which of the two is current
 */
export async function hasStartedBefore(files: EtcdFiles | null, options: Directories): Promise<boolean> {
  if (await hasOwnData(options.directory)) {
    if (files !== null) await assertUnchanged(files, options);
    return true;
  }
  const earlierDirectory = memberDirectoryIn(options.dataDirectory);
  if (await hasOwnData(earlierDirectory)) {
    throw new ImportRefused(
      `Quorate already keeps newer data in ${earlierDirectory}. Start "quorate etcd" on this volume again, or use ` +
        'that directory as --data-dir',
    );
  }
  if (files !== null) await assertNotImported(files, options);
  return false;
}

async function importFiles(files: EtcdFiles, data: EtcdData, port: PeerPort, options: ImportOptions): Promise<void> {
  const { directory, signal, log } = options;
  const { backend, wal, plan } = data;
  const { sha256, sizeBytes, history } = await digestBackend(backend.path, signal);
  if (existsSync(join(directory, RECORD_NAME))) {
    // Opening removes the staged state of an interrupted import, which must not count as used space.
    await (await openDirectory(directory, 0, { log })).close();
    // A process that died before its fsync may have left the fence only in the page cache.
    await systemDisk.syncDirectory(files.snapDirectory);
  }
  const neededBytes = importSpaceBytes(sizeBytes + wal.tailBytes, options.reserveBytes);
  const spaceProblem = importSpaceProblem(neededBytes, await options.freeBytes());
  if (spaceProblem !== null) throw new ImportRefused(spaceProblem);
  log('info', 'etcd_import_started', {
    database: backend.path,
    wal_dir: files.walDirectory,
    bytes: sizeBytes,
    etcd_member_id: wal.memberId,
    last_term: plan.position.term,
    last_index: plan.position.index,
  });
  const fingerprint = await fingerprintOf(files, wal, sha256);
  await writeRecordFile(systemDisk, directory, FINGERPRINT_NAME, encodeRecord(fingerprint, FINGERPRINT_FORMAT));
  const opened = await openDirectory(directory, 0);
  try {
    await new Importer({ ...data, fingerprint, history }, opened, port, options).run();
  } finally {
    await opened.close();
  }
  await markImported(fingerprint, options);
}

/**
 * Whether the directory has a member's data. A damaged directory counts: the member reports the damage on opening it.
 */
async function hasOwnData(directory: string): Promise<boolean> {
  try {
    const record = await readDirectoryRecord(systemDisk, directory);
    return record !== null && record.identity.grant.kind !== 'None';
  } catch (error) {
    if (error instanceof DataDamaged || error instanceof NewerFormat) return true;
    throw error;
  }
}

async function assertUnchanged(files: EtcdFiles, { dataDirectory, directory, signal }: Directories): Promise<void> {
  const known = await readFingerprint(join(directory, FINGERPRINT_NAME));
  if (known !== null && (await isUnchanged(files, known, signal))) return;
  const what =
    known === null
      ? `${directory} holds Quorate data that was not imported from it`
      : 'etcd has run on it or it was replaced after Quorate imported it';
  const own = directory === dataDirectory ? `everything but "member" out of ${directory}` : `${directory} elsewhere`;
  throw new ImportRefused(
    [
      `${what}, so each may have writes that the other lacks. Choose one, and start again:`,
      `  - To import etcd's data and discard Quorate's, move ${own}.`,
      `  - To keep Quorate's data and discard etcd's, move ${files.snapDirectory} and ${files.walDirectory} elsewhere.`,
    ].join('\n'),
  );
}

async function markImported(fingerprint: Fingerprint, options: ImportOptions): Promise<void> {
  const marker = join(options.dataDirectory, MARKER_PATH);
  // Do not rewrite an unchanged marker, so that the member can restart on a full disk.
  if (isDeepStrictEqual(await readFingerprint(marker), fingerprint)) return;
  await writeRecordFile(systemDisk, dirname(marker), basename(marker), encodeRecord(fingerprint, FINGERPRINT_FORMAT));
}

async function assertNotImported(files: EtcdFiles, options: Directories): Promise<void> {
  const marker = join(options.dataDirectory, MARKER_PATH);
  const imported = await readFingerprint(marker);
  if (imported === null || !(await isUnchanged(files, imported, options.signal))) return;
  throw new ImportRefused(
    [
      `Quorate has already imported it, but its own data in ${options.directory} is gone. etcd's files lack all ` +
        'writes since that import. Choose one, and start again:',
      `  - To rejoin a cluster or start without data, move ${files.snapDirectory} and ${files.walDirectory} elsewhere.`,
      `  - To import etcd's outdated data again and lose those writes, delete ${marker}.`,
    ].join('\n'),
  );
}

/** Returns null if the file is missing or damaged. */
async function readFingerprint(path: string): Promise<Fingerprint | null> {
  const bytes = await readWholeFile(systemDisk, path);
  try {
    return bytes && (decodeRecord(path, bytes, FINGERPRINT_FORMAT) as Fingerprint);
  } catch (error) {
    if (error instanceof DataDamaged) return null;
    throw error;
  }
}

/** Returns null for an error that the user cannot act on. */
export function reasonOf(error: unknown): string | null {
  if (error instanceof ImportRefused || error instanceof DataDamaged || error instanceof NewerFormat)
    return error.message;
  if (error instanceof SnapshotDamaged || error instanceof MalformedMessage) {
    return `it is damaged (${error.message.split('. ')[0]}). ${REPLACE_OR_RESTORE}`;
  }
  if (isDiskFull(error)) return 'the disk filled up during the import. Expand the disk, and start again';
  if (!(error instanceof Error && 'syscall' in error)) return null;
  return `${error.message}. Run Quorate as the user that ran etcd, and check --data-dir and --wal-dir`;
}
