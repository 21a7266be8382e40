import type { KeySource } from '../../backup/archive/encryption.ts';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { openDestination } from '../../backup/destination/open.ts';
import type { Destination } from '../../backup/destination/types.ts';
import { takeBackup } from '../../backup/snapshots/take.ts';
import type { Client } from '../../client/client.ts';
import { connect } from '../connection.ts';
import { openKeySource } from './key-source.ts';
import type { BackupOptions } from './options.ts';
import { retryForTenMinutes } from './retry-policies.ts';
import { inScratchDirectory } from './scratch-directory.ts';

/** Everything that is needed to take a backup. */
export type PreparedBackup = {
  readonly client: Client;
  readonly destination: Destination;
  readonly readKeys: KeySource;
  readonly take: (onStep: (step: string) => void) => Promise<BackupRecord>;
};

export async function prepareBackup(options: BackupOptions): Promise<PreparedBackup> {
  const client = await connect(options);
  const destination = await openDestination(options.to, { ...options, retryPolicy: retryForTenMinutes });
  const readKeys = await openKeySource(options);
  const take: PreparedBackup['take'] = async (onStep) => {
    const keys = await readKeys();
    return inScratchDirectory((scratchDirectory) =>
      takeBackup({ client, destination, keys, raftCluster: options.raftCluster, scratchDirectory, onStep }),
    );
  };
  return { client, destination, readKeys, take };
}
