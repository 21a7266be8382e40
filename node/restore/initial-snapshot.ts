/**
 * Prepares the snapshot that a new cluster starts from, given as a local file or a URL. The snapshot's SHA-256 goes
 * into the bootstrap record, on which all initial members must agree. Otherwise, members that start from different
 * snapshots would diverge permanently and silently.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { Log } from '../../platform/runtime/log.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { explainFileError, formatFailure } from '../../platform/runtime/source-failure.ts';
import { isUrl } from '../../platform/runtime/url-secrets.ts';
import { isDiskFull, SnapshotDamaged } from '../data-directory/errors.ts';
import { compressionOf, decompress } from '../migration/snapshot-file/compressed.ts';
import { isOfEtcd } from '../migration/snapshot-file/etcd-snapshot.ts';
import { convertEtcdSnapshot } from '../migration/snapshot-file/from-etcd.ts';
import type { InitialSnapshot } from '../server/api/types.ts';
import { downloadSnapshot } from './download-snapshot.ts';

export type InitialSnapshotOptions = {
  /** An absolute path or a URL. */
  readonly source: string;
  /** The download destination. Any existing file is replaced. */
  readonly downloadTo: string;
  readonly signal: AbortSignal;
  readonly log: Log;
};

/**
 * Fetches the snapshot, and converts it if it is an etcd snapshot. The SHA-256 is that of the converted file, because
 * members of different versions could convert it differently.
 * @throws RequestError `invalid_request` if the snapshot is missing, corrupt or unreadable, or `not_ready` if a retry
 * may succeed
 */
export async function initialSnapshot(options: InitialSnapshotOptions): Promise<InitialSnapshot> {
  const fetched = await fetchSource(options);
  const converted = `${options.downloadTo}-of-etcd`;
  const scratchDirectory = `${converted}-scratch`;
  const decompressed = `${options.downloadTo}-decompressed`;
  const release = async (): Promise<void> => {
    await fetched.release();
    for (const path of [converted, decompressed]) await rm(path, { force: true });
  };
  try {
    // Remove temporary files left by an earlier attempt that was killed.
    for (const path of [decompressed, converted, scratchDirectory]) await rm(path, { recursive: true, force: true });
    const { signal } = options;
    const compression = await (isUrl(options.source) ? reading : readingSource)(fetched.path, compressionOf);
    if (compression !== null) {
      await decompress(fetched.path, compression, decompressed, signal);
      await fetched.release();
    }
    const path = compression === null ? fetched.path : decompressed;
    if (!(await reading(path, isOfEtcd))) {
      const sha256 = await sha256OfFile(path);
      if (fetched.path !== options.source) options.log('info', 'snapshot_downloaded', { sha256 });
      return { path, sha256, release };
    }
    const moved = await convertEtcdSnapshot(path, converted, { keepsRevisions: false, scratchDirectory, signal });
    const sha256 = await sha256OfFile(converted);
    options.log('info', 'etcd_snapshot_converted', { ...moved, sha256 });
    return { path: converted, sha256, release };
  } catch (error) {
    await release();
    if (options.signal.aborted)
      throw new RequestError('not_ready', 'this member is stopping and has not finished reading the snapshot');
    throw refusalOf(error);
  }
}

/** The error to return to the bootstrap caller when an etcd snapshot cannot be converted. */
export function refusalOf(error: unknown): unknown {
  if (error instanceof SnapshotDamaged) return new RequestError('invalid_request', error.message);
  if (!isDiskFull(error)) return error;
  const message =
    'the data directory has too little free space to convert the etcd snapshot, which requires up to twice the ' +
    "snapshot's size in addition";
  return new RequestError('no_space', `${message}. Expand the disk and bootstrap the cluster again`);
}

async function fetchSource(options: InitialSnapshotOptions): Promise<Omit<InitialSnapshot, 'sha256'>> {
  const { source, downloadTo } = options;
  if (!isUrl(source)) return { path: source, release: async () => undefined };
  const release = (): Promise<void> => rm(downloadTo, { force: true });
  try {
    await downloadSnapshot(options);
    return { path: downloadTo, release };
  } catch (error) {
    await release();
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    const code = isDiskFull(error) ? 'no_space' : 'not_ready';
    throw new RequestError(code, `cannot store the snapshot in the data directory: ${error.message}`);
  }
}

function sha256OfFile(file: string): Promise<string> {
  return reading(file, async () => {
    const hash = createHash('sha256');
    for await (const chunk of createReadStream(file, { highWaterMark: 1 << 20 })) hash.update(chunk as Buffer);
    return hash.digest('hex');
  });
}

/**
 * Reads a file that this member has written, or has already read, so that its path is safe to show.
 * @throws RequestError when the file cannot be read
 */
async function reading<T>(path: string, read: (path: string) => Promise<T>): Promise<T> {
  try {
    return await read(path);
  } catch (error) {
    const failure = { cause: (error as Error).message, advice: 'check the disk' };
    throw new RequestError('invalid_request', `this member cannot read the snapshot: ${formatFailure(failure)}`);
  }
}

/** Like `reading`, for the first read of the user's path, which may be a mistyped URL. */
async function readingSource<T>(path: string, read: (path: string) => Promise<T>): Promise<T> {
  try {
    return await read(path);
  } catch (error) {
    const what = `this member cannot read the snapshot file: ${formatFailure(explainFileError(error))}`;
    throw new RequestError('invalid_request', `${what}. If it is a URL, start it with http:// or https://`);
  }
}
