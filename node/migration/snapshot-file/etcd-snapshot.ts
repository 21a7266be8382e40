/**
 * Opens a file created by `etcdctl snapshot save`, detected by its first bytes and verified by its trailing SHA-256.
 */
import { createHash } from 'node:crypto';
import type { DiskFile } from '../../data-directory/disk.ts';
import { SnapshotDamaged } from '../../data-directory/errors.ts';
import { withReadOnlyFile } from '../../data-directory/system-disk.ts';
import { MalformedMessage } from '../../etcd/proto/reader.ts';
import { SHA256_BYTES } from './bolt-pages.ts';
import { type BoltMeta, BoltReader, readMeta, USE_ANOTHER_SNAPSHOT } from './bolt-reader.ts';

const READ_BYTES = 1 << 20;

export type EtcdSnapshot = {
  readonly buckets: BoltReader;
  /** The hash of the whole database. */
  readonly sha256: Buffer;
};

/** Whether the file is an etcd snapshot or a copy of an etcd database, even an incomplete one. */
export async function isOfEtcd(path: string): Promise<boolean> {
  return withReadOnlyFile(path, async (file) => (await readMeta(file)) !== null);
}

/**
 * Verifies the whole file, then calls `use` with its contents.
 *
 * @throws SnapshotDamaged if the file differs from what etcd sent
 */
export function withEtcdSnapshot<T>(path: string, use: (snapshot: EtcdSnapshot) => Promise<T>): Promise<T> {
  return withReadOnlyFile(path, async (file) => {
    const meta = await readMeta(file);
    if (meta === null) throw new SnapshotDamaged(`${path} is no snapshot of etcd`);
    const sha256 = await verify(path, file, meta);
    try {
      return await use({ buckets: new BoltReader(file, meta), sha256 });
    } catch (error) {
      if (!(error instanceof MalformedMessage)) throw error;
      const what = `${path} is damaged, or not in the snapshot format of etcd 3.4 to 3.7`;
      throw new SnapshotDamaged(`${what}: ${error.message}. ${USE_ANOTHER_SNAPSHOT}`, { cause: error });
    }
  });
}

async function verify(path: string, file: DiskFile, { pageBytes, pageCount }: BoltMeta): Promise<Buffer> {
  const sizeBytes = await file.size();
  const contentBytes = pageBytes * pageCount;
  if (sizeBytes < contentBytes) {
    throw new SnapshotDamaged(
      `${path} is truncated: it has ${sizeBytes} of ${contentBytes + SHA256_BYTES} bytes. Copy it again, or save a new snapshot with etcdctl snapshot save`,
    );
  }
  if (sizeBytes !== contentBytes + SHA256_BYTES) {
    throw new SnapshotDamaged(
      `${path} does not end with its checksum. It may be a copy of etcd's member/snap/db file, which can lack the latest writes. ` +
        'Save a snapshot with etcdctl snapshot save. If that etcd cluster is lost, first start etcd on a copy of its data directory',
    );
  }
  const hash = createHash('sha256');
  for (let at = 0; at < contentBytes; at += READ_BYTES) {
    hash.update(await file.read(at, Math.min(READ_BYTES, contentBytes - at)));
  }
  const sha256 = hash.digest();
  if (!sha256.equals(await file.read(contentBytes, SHA256_BYTES))) {
    throw new SnapshotDamaged(
      `${path} does not match its SHA-256 checksum: it is damaged, or a program has written to it, as etcdutl hashkv does. ` +
        'Copy it again, or save a new snapshot with etcdctl snapshot save',
    );
  }
  return sha256;
}
