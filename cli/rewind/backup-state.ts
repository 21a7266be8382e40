/** Reads the state that `quorate rewind --from` returns to. */
import { withRestoredKeys } from '../../backup/log/restored-keys.ts';
import type { Client } from '../../client/client.ts';
import type { TimelineOptions } from '../backup/options.ts';
import { withRestoreOptions } from '../backup/restore-options.ts';
import type { Wanted } from '../key-sync/changes.ts';
import type { Scope } from '../key-sync/scope.ts';
import type { Moment } from '../moment.ts';
import { Progress } from '../terminal/output.ts';

export type BackupState = {
  readonly revision: number;
  /** The flags that select this state again. */
  readonly flags: string;
  /** Yields the keys in order. */
  readonly read: () => AsyncIterable<Wanted>;
};

/** The state is readable until `use` returns. */
export async function withBackupState(
  client: Client,
  scope: Scope,
  options: TimelineOptions & { to: Moment | 'latest' },
  use: (state: BackupState) => Promise<void>,
): Promise<void> {
  const clusterId = options.clusterId ?? (await client.status()).cluster_id;
  const progress = new Progress();
  progress.show('loading the backup');
  try {
    await withRestoreOptions({ ...options, ...(clusterId !== undefined && { clusterId }) }, (restoreOptions) =>
      withRestoredKeys(restoreOptions, scope, (read, { record, revision }) => {
        progress.clear();
        const flags = `--cluster-id ${record.cluster_id} --timeline ${restoreOptions.catalog.timeline}`;
        return use({ revision, flags, read });
      }),
    );
  } finally {
    progress.clear();
  }
}
