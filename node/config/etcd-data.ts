/** Recognizes an etcd data directory, which must not be mistaken for an empty one. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Makes the member import the data that etcd left in `dataDir`. `quorate etcd` always sets it. */
export type EtcdImport = {
  /** etcd's `--wal-dir`. Null means `member/wal` in the data directory. */
  readonly walDirectory: string | null;
};

/**
 * Where `quorate etcd` keeps its own files. They are inside etcd's `member` directory, so that deleting or replacing
 * that directory, as etcd's runbooks do, has the same effect as with etcd.
 */
const OWN_DIRECTORY = 'member/quorate';

/** The first two are found in etcd's `--data-dir`, the third in its `member` subdirectory. */
const ETCD_FILES = ['member/snap/db', 'member/wal', 'snap/db'];

/** The directory for the member's own files, given etcd's `--data-dir`. */
export function memberDirectoryIn(dataDirectory: string): string {
  // Do not nest inside a directory with another layout. The member uses a directory of `quorate node` directly, and
  // refuses a directory of `quorate up` or etcd's `member` directory when it starts.
  const isOtherLayout = ['identity', 'cluster.json', 'snap/db'].some((file) => existsSync(join(dataDirectory, file)));
  return isOtherLayout ? dataDirectory : join(dataDirectory, OWN_DIRECTORY);
}

/** Explains why a new cluster must not start in the directory. Null if it holds no data of etcd or `quorate etcd`. */
export function etcdDataProblem(directory: string): string | null {
  if (existsSync(join(directory, OWN_DIRECTORY, 'identity'))) {
    return (
      `${directory} holds the data of "quorate etcd". Start it with that command, or pass ` +
      `${join(directory, OWN_DIRECTORY)} as the member's --data-dir`
    );
  }
  const found = ETCD_FILES.find((file) => existsSync(join(directory, file)));
  if (found === undefined) return null;
  const dataDirectory = found.startsWith('member/') ? directory : dirname(directory);
  return (
    `${directory} holds etcd's data (${found}). To import it, run "quorate etcd --data-dir ${dataDirectory}" with ` +
    'your other etcd flags. Alternatively, save a snapshot with "etcdctl snapshot save FILE" and run ' +
    '"quorate snapshot restore FILE --data-dir NEW-DIRECTORY". To start without this data, choose another --data-dir'
  );
}
