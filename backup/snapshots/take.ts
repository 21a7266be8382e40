/**
 * Takes a backup. A backup is recorded only after it has been read back from the destination and, when possible,
 * compared with a quorum of the members.
 */

import { createReadStream, createWriteStream } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Client } from '../../client/client.ts';
import { type VerifiedChunk, verifiedChunks } from '../../node/data-directory/snapshot-format/verified-chunks.ts';
import type { SnapshotHeader } from '../../node/data-directory/types.ts';
import type { Lineage } from '../../node/store/cluster/index.ts';
import { encodeLineage } from '../../node/store/codec/index.ts';
import { LINEAGE_ROW, lineageInRow } from '../../node/store/engine/index.ts';
import { pack } from '../archive/archive.ts';
import type { ArchiveKeys } from '../archive/encryption.ts';
import { backupId } from '../catalog/backup-id.ts';
import { Catalog } from '../catalog/catalog.ts';
import { type BackupRecord, RECORD_FORMAT } from '../catalog/record.ts';
import type { Destination } from '../destination/types.ts';
import { ifDiskIsFull } from '../full-disk.ts';
import { assignTimeline } from '../timelines/assign.ts';
import { allRecords, nextSequence, readTimelines, type Timeline } from '../timelines/timelines.ts';
import { askMembers, cooldownEnd, type MembersHash, verificationOf } from './comparison.ts';
import { assertMayWrite } from './encrypted-backups.ts';
import { readBack } from './read-back.ts';
import { readSnapshot } from './read-snapshot.ts';
import { noSpaceIn } from './scratch-store.ts';

export type TakeOptions = {
  readonly client: Pick<Client, 'snapshot' | 'keysHash'>;
  readonly destination: Destination;
  readonly keys: ArchiveKeys;
  /** NAMESPACE/NAME of the RaftCluster, for the record. */
  readonly raftCluster?: string | undefined;
  /** An empty local directory with space for the packed snapshot, and later for the unpacked store. */
  readonly scratchDirectory: string;
  readonly onStep: (step: string) => void;
};

/** A snapshot that has been downloaded and packed (compressed and optionally encrypted) into a local file. */
type Received = {
  readonly header: SnapshotHeader;
  readonly lineage: Lineage;
  /** The timelines when the snapshot began. A slow backup must not count as newer than a later fork. */
  readonly timelines: readonly Timeline[];
  readonly takenAt: Date;
  readonly packedFile: string;
  readonly membersHash: Promise<MembersHash>;
};

/** @throws BackupError, client errors and disk errors; in each case, no backup is recorded */
export async function takeBackup(options: TakeOptions): Promise<BackupRecord> {
  const { destination, keys, raftCluster, scratchDirectory, onStep } = options;
  await assertMayWrite(destination, keys);
  // When this function returns, cancel any snapshot or hash that is still running on a member.
  const end = new AbortController();
  try {
    onStep('receiving a snapshot');
    const received = await receive(options, end.signal);
    const { header, lineage, timelines, takenAt, packedFile } = received;
    const { catalog } = await assignTimeline(timelines, { lineage, revision: header.revision });
    const id = backupId(header.revision, takenAt);
    onStep(`uploading revision ${header.revision}`);
    const packed = createReadStream(packedFile, { highWaterMark: 1 << 20 });
    await destination.create(catalog.snapshotName(id), packed, (await stat(packedFile)).size);
    await rm(packedFile);
    try {
      onStep(`verifying revision ${header.revision}`);
      const verified = await verify(catalog, id, received, join(scratchDirectory, 'store'));
      const record = raftCluster === undefined ? verified : { ...verified, raft_cluster: raftCluster };
      await catalog.add(record);
      return record;
    } catch (error) {
      // Remove the unverified snapshot. If that fails, a later `prune` removes it, and without a metadata record it
      // does not count as a backup.
      await catalog.remove(id).catch(() => undefined);
      throw error;
    }
  } finally {
    end.abort();
  }
}

async function receive(
  { client, destination, keys, scratchDirectory }: TakeOptions,
  signal: AbortSignal,
): Promise<Received> {
  const takenAt = new Date();
  const { header, bytes, lineage } = await withHeader(verifiedChunks((await client.snapshot({ signal })).chunks));
  const timelines = await readTimelines(new Catalog(destination, header.clusterId, keys));
  const nextComparison = cooldownEnd(allRecords(timelines), takenAt);
  // Request the hash during the download, because the revision may be compacted later.
  const membersHash =
    nextComparison === null
      ? askMembers(client, header.revision, signal)
      : Promise.resolve({
          unknownBecause: `a comparison makes members read all their data, so the next one is not due before ${nextComparison.toISOString()}`,
        });
  // Buffer locally, so that a slow destination does not make the member hold its snapshot open.
  const packedFile = join(scratchDirectory, 'packed');
  try {
    await pipeline(pack(bytes, keys), createWriteStream(packedFile, { mode: 0o600 }));
  } catch (error) {
    throw ifDiskIsFull(error, noSpaceIn(scratchDirectory));
  }
  return { header, lineage: lineage(), timelines, takenAt, packedFile, membersHash };
}

/** Reads the stored snapshot back, compares its keys with the members', and returns its record. */
async function verify(
  catalog: Catalog,
  id: string,
  { takenAt, membersHash, lineage, timelines }: Received,
  scratchDirectory: string,
): Promise<BackupRecord> {
  const { snapshot, storedBytes, storedSha256, keysHash } = await readBack(readSnapshot(catalog, id), scratchDirectory);
  const { clusterId, revision, index } = snapshot.header;
  return {
    format: RECORD_FORMAT,
    id,
    cluster_id: clusterId,
    revision,
    index,
    taken_at: takenAt.toISOString(),
    size_bytes: snapshot.sizeBytes,
    stored_bytes: storedBytes,
    stored_sha256: storedSha256,
    proof: verificationOf(keysHash, await membersHash),
    encrypted: catalog.keys.length > 0,
    timeline: catalog.timeline,
    sequence: nextSequence(timelines),
    lineage: encodeLineage(lineage),
  };
}

/** Reads the header from the first chunk. `bytes` includes that chunk. Call `lineage` after reading all bytes. */
async function withHeader(chunks: AsyncGenerator<VerifiedChunk, unknown, undefined>): Promise<{
  readonly header: SnapshotHeader;
  readonly bytes: AsyncIterable<Uint8Array>;
  readonly lineage: () => Lineage;
}> {
  const first = await chunks.next();
  if (first.done === true || first.value.content.kind !== 'Header')
    throw new Error('a snapshot must start with its header');
  const { content, bytes } = first.value;
  const { header } = content;
  let row: Buffer | null = null;
  const all = async function* (): AsyncGenerator<Uint8Array, void> {
    yield bytes;
    for await (const chunk of chunks) {
      if (chunk.content.kind === 'Rows')
        row ??= chunk.content.rows.find(({ key }) => key.equals(LINEAGE_ROW))?.value ?? null;
      yield chunk.bytes;
    }
  };
  return { header, bytes: all(), lineage: () => lineageInRow(row, header.clusterId, header.index) };
}
