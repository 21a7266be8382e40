/** Lets `quorate snapshot` read etcd snapshots and compressed files, by converting them first. */
import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ifDiskIsFull } from '../../backup/full-disk.ts';
import { compressionOf, decompress } from '../../node/migration/snapshot-file/compressed.ts';
import { isOfEtcd, withEtcdSnapshot } from '../../node/migration/snapshot-file/etcd-snapshot.ts';
import type { ConversionSummary } from '../../node/migration/snapshot-file/load-database.ts';
import type { SnapshotSummary } from '../../node/restore/restore-snapshot.ts';
import { withTemporary } from '../../platform/process/atomic-files.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { formatBytes } from '../terminal/table.ts';

/** The default of --max-request-size. */
const USUAL_REQUEST_BYTES = 1.5 * 2 ** 20;

/**
 * Calls `use` with the file, or with a temporary decompressed copy if the file is compressed with gzip or zip.
 *
 * @param directory where the copy is written
 */
export async function withDecompressed<T>(
  file: string,
  directory: string,
  use: (file: string) => Promise<T>,
): Promise<T> {
  const compression = await compressionOf(file);
  if (compression === null) return use(file);
  return withTemporary(join(directory, 'decompressed'), async (copy) => {
    await decompress(file, compression, copy).catch((error: unknown) => {
      throw ifDiskIsFull(
        error,
        `not enough space in ${directory} to decompress ${file}: free some space and try again`,
      );
    });
    return use(copy).catch((error: unknown) => {
      // Name the user's file instead of the temporary copy.
      if (error instanceof Error) error.message = error.message.replaceAll(copy, `the content of ${file}`);
      throw error;
    });
  });
}

/**
 * Calls `use` with the file, after converting it if it is an etcd snapshot.
 * @param directory the directory for temporary files, which are about as large as the snapshot
 * @param keepsRevisions whether to keep etcd's revisions without a revision bump (--preserve-revisions)
 */
export async function withConverted<T>(
  file: string,
  directory: string,
  keepsRevisions: boolean,
  use: (file: string) => Promise<T>,
): Promise<T> {
  if (!(await isOfEtcd(file))) {
    if (!keepsRevisions) return use(file);
    throw new UserError(
      `--preserve-revisions applies only to etcd snapshots, and ${file} is not one: remove the flag`,
      2,
    );
  }
  // Load the RocksDB binding only when a conversion needs it.
  const { convertEtcdSnapshot } = await import('../../node/migration/snapshot-file/from-etcd.ts');
  return withTemporary(join(directory, 'of-etcd'), (converted) =>
    withTemporary(`${converted}-scratch`, async (scratchDirectory) => {
      const moved = await convertEtcdSnapshot(file, converted, { keepsRevisions, scratchDirectory }).catch(
        (error: unknown) => {
          const noSpace = `${directory}: not enough disk space to convert ${file}, which temporarily needs up to twice its size`;
          throw ifDiskIsFull(error, `${noSpace}. Free some space and try again`);
        },
      );
      process.stderr.write(`${describe(moved, keepsRevisions).join('\n')}\n`);
      return use(converted);
    }),
  );
}

/** Verifies and summarizes an etcd snapshot; null for any other file. @throws SnapshotDamaged */
export async function summaryOfEtcd(file: string): Promise<SnapshotSummary | null> {
  if (!(await isOfEtcd(file))) return null;
  // This module is slow to load, and other commands do not need it.
  const { summarizeEtcdSnapshot } = await import('../../node/migration/snapshot-file/etcd-summary.ts');
  return summarizeEtcdSnapshot(file);
}

/** @throws SnapshotDamaged unless the file is an intact etcd snapshot */
export async function verifyEtcdSnapshot(file: string): Promise<void> {
  await withEtcdSnapshot(file, async () => undefined);
}

/** Converts the file in place to an uncompressed Quorate snapshot. */
export function convertInPlace(file: string, keepsRevisions: boolean): Promise<void> {
  return withDecompressed(file, dirname(file), (plain) =>
    withConverted(plain, dirname(file), keepsRevisions, async (own) => {
      if (own !== file) await rename(own, file);
    }),
  );
}

function describe(moved: ConversionSummary, keepsRevisions: boolean): readonly string[] {
  const { revision, keyCount, leaseCount, userCount, keysOfGoneLeases, largestValueBytes } = moved;
  const counts = `keys ${keyCount}, leases ${leaseCount}, users ${userCount}`;
  const lines = [`etcd snapshot at revision ${revision}: ${counts}`];
  if (keepsRevisions)
    lines.push(`revisions continue after ${revision}: the source etcd must not accept any more writes`);
  if (keysOfGoneLeases > 0)
    lines.push(
      `${keysOfGoneLeases} keys were imported without a lease, because their lease no longer existed or had a ` +
        'negative ID',
    );
  if (largestValueBytes > USUAL_REQUEST_BYTES) {
    const size = formatBytes(largestValueBytes);
    lines.push(
      `the largest value is ${size}: to write values of this size, start the members with a larger --max-request-size`,
    );
  }
  return lines;
}
