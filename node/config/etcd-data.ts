/** Recognizes an etcd data directory, which must not be mistaken for an empty one. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** Makes the member import the data that etcd left in `dataDir`. `quorate etcd` always sets it. */
export type EtcdImport = {
  /** etcd's `--wal-dir`. Null means `member/wal` in the data directory. */
  readonly walDirectory: string | null;
  /** etcd's `--force-new-cluster`: import the data even if the member belongs to a larger cluster. */
  readonly forceNewCluster: boolean;
};

/** The first two are found in etcd's `--data-dir`, the third in its `member` subdirectory. */
const ETCD_FILES = ['member/snap/db', 'member/wal', 'snap/db'];

/** Explains why a new cluster must not start in the directory. Null if it holds no etcd data. */
export function etcdDataProblem(directory: string): string | null {
  const found = ETCD_FILES.find((file) => existsSync(join(directory, file)));
  if (found === undefined) return null;
  return (
    `${directory} holds etcd's data (${found}), which Quorate cannot open. To migrate it, save a snapshot with ` +
    '"etcdctl snapshot save FILE" and run "quorate snapshot restore FILE --data-dir NEW-DIRECTORY". ' +
    'To start without this data, choose another --data-dir'
  );
}
