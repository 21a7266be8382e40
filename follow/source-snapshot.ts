/** A snapshot of the source on this machine's disk, for what its other calls do not tell. */
import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type EtcdSnapshot, withEtcdSnapshot } from '../node/etcd/snapshot-file/etcd-snapshot.ts';
import type { Source } from './source.ts';

export async function withSnapshotOf<T>(
  source: Source,
  directory: string,
  onProgress: (text: string) => void,
  signal: AbortSignal,
  use: (snapshot: EtcdSnapshot) => Promise<T>,
): Promise<T> {
  const path = join(directory, `${randomUUID()}.snapshot`);
  try {
    await source.saveSnapshot(path, (bytes) => onProgress(`saved ${Math.round(bytes / 2 ** 20)} MiB`), signal);
    return await withEtcdSnapshot(path, use);
  } finally {
    await rm(path, { force: true });
  }
}
