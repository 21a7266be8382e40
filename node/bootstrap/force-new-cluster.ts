/**
 * etcd's `--force-new-cluster`: a quorum recovery at startup, before the member contacts any peer.
 *
 * The flag is often left in a unit file, where it would split the cluster at the next restart. A marker file therefore
 * makes it take effect only once. Starting without the flag deletes the marker.
 */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigError } from '../../platform/process/configuration.ts';
import type { Log } from '../../platform/runtime/log.ts';
import { DataDamaged, GrantConflict, NewerFormat } from '../data-directory/errors.ts';
import { writeRecordFile } from '../data-directory/record-file.ts';
import { systemDisk } from '../data-directory/system-disk.ts';
import type { DataDirectory } from '../data-directory/types.ts';
import { EntryKind } from '../raft/types.ts';
import { ancestryOf } from '../server/forks/ancestry.ts';
import { newerOf } from '../server/state/state-at-start.ts';
import { describeState } from '../server/state/stored-state.ts';

const MARKER = 'force-new-cluster.done';

export type ForceNewClusterOptions = {
  readonly isSet: boolean;
  readonly path: string;
  readonly peerAddress: string;
  readonly open: () => Promise<DataDirectory>;
  readonly log: Log;
};

/** @throws ConfigError if the cluster cannot be recovered from this member's data */
export async function forceNewCluster({ isSet, path, peerAddress, open, log }: ForceNewClusterOptions): Promise<void> {
  const marker = join(path, MARKER);
  if (!isSet) return rm(marker, { force: true });
  if (existsSync(marker)) {
    return log('warn', 'force_new_cluster_ignored', {
      message: `--force-new-cluster has already taken effect: remove the flag. To force again, delete ${marker}`,
    });
  }
  let directory: DataDirectory | null = null;
  try {
    directory = await open();
    await keepOnlySelf(directory, peerAddress, log);
  } catch (error) {
    if (!(error instanceof GrantConflict || error instanceof DataDamaged || error instanceof NewerFormat)) throw error;
    throw new ConfigError([`--force-new-cluster: ${error.message}`]);
  } finally {
    await directory?.close();
  }
  // A crash before the marker is written is harmless: the next start finds a single-member cluster and changes nothing.
  await writeRecordFile(systemDisk, path, MARKER, Buffer.alloc(0));
}

async function keepOnlySelf(directory: DataDirectory, peerAddress: string, log: Log): Promise<void> {
  const { grant } = directory.identity;
  if (grant.kind === 'None') return;
  const id = grant.kind === 'Joiner' ? grant.record.memberId : grant.memberId;
  const applied = directory.engine === null ? null : await describeState(directory.engine);
  const isListed = ({ members }: { members: readonly { id: number }[] }) => members.some((member) => member.id === id);
  if (applied === null || !isListed(applied.membership)) {
    throw new GrantConflict('this member never finished joining, or was removed: choose another surviving member');
  }
  const { configuration, entries } = directory.restored;
  const membership = newerOf(configuration?.membership ?? null, applied.membership)!;
  const { members, configIndex } = membership;
  const tail = entries.filter(({ index }) => index > applied.index);
  const mayChange = tail.some(({ index, kind }) => kind === EntryKind.Configuration && index > configIndex);
  if (members.length === 1 && members[0]!.id === id && !mayChange) return;
  const record = {
    clusterId: randomBytes(8).toString('hex'),
    nonce: randomBytes(8).toString('hex'),
    ancestry: ancestryOf(directory.identity, membership, peerAddress, Date.now()),
  };
  await directory.acceptRecovery(record, id, tail);
  log('warn', 'new_cluster_forced', {
    old_cluster_id: grant.record.clusterId,
    cluster_id: record.clusterId,
    removed: members.filter((member) => member.id !== id).map(({ name }) => name),
  });
}
