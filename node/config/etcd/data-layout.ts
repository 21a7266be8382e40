/** Recognizes an etcd data directory, which must not be mistaken for an empty one. */
import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { NamedAddress } from '../../../platform/text/values.ts';

/** Makes the member import the data that etcd left. `quorate etcd` always sets it. */
export type EtcdImport = {
  /** etcd's `--data-dir`. */
  readonly dataDirectory: string;
  /** The peer addresses of all members. Null means those that etcd has registered. */
  readonly peers: readonly NamedAddress[] | null;
  /** etcd's `--wal-dir`. Null means `member/wal` in the data directory. */
  readonly walDirectory: string | null;
  /** Whether etcd's settings enable the v2 API, so that clients may depend on its keys. */
  readonly servesV2: boolean;
};

/**
 * Where `quorate etcd` keeps its own files. They are inside etcd's `member` directory, so that deleting or replacing
 * that directory, as etcd's runbooks do, has the same effect as with etcd.
 */
const OWN_DIRECTORY = 'member/quorate';

/** The file in the member's own directory that identifies etcd's data. An import writes it first. */
export const FINGERPRINT_NAME = 'imported-from-etcd';

/** What etcd leaves in its `--data-dir`. The database has a second name once Quorate has fenced it. */
const ETCD_FILES = ['member/snap/db', 'member/snap/db.before-quorate', 'member/wal'];
/** The same, seen from the `member` subdirectory. */
const MEMBER_FILES = ['snap/db', 'snap/FENCED.txt'];

/** Where charts and packages put the data directory on a volume: Bitnami's choice, and etcd's default. */
export function nestedDataDirectories(volume: string): readonly string[] {
  return ['data', 'default.etcd'].map((name) => join(volume, name));
}

export function hasEtcdData(dataDirectory: string): boolean {
  return ETCD_FILES.some((file) => holds(dataDirectory, file));
}

/** A `db` that is a directory is the fence, which a member without data has too. */
function holds(directory: string, file: string): boolean {
  const path = join(directory, file);
  return existsSync(path) && !(file.endsWith('/db') && statSync(path).isDirectory());
}

/** The directory for the member's own files, given etcd's `--data-dir`. */
export function memberDirectoryIn(dataDirectory: string): string {
  // Do not nest inside a directory with another layout. The member uses a directory of `quorate node` directly, and
  // refuses a directory of `quorate up` or etcd's `member` directory when it starts.
  const isOtherLayout = ['identity', 'cluster.json', ...MEMBER_FILES].some((file) =>
    existsSync(join(dataDirectory, file)),
  );
  return isOtherLayout ? dataDirectory : join(dataDirectory, OWN_DIRECTORY);
}

/** Explains why a new cluster must not start in the directory. Null if it holds no data of etcd or `quorate etcd`. */
export function etcdDataProblem(directory: string): string | null {
  return [directory, ...nestedDataDirectories(directory)].map(problemIn).find((problem) => problem !== null) ?? null;
}

function problemIn(directory: string): string | null {
  if (existsSync(join(directory, OWN_DIRECTORY, 'identity'))) {
    return (
      `${directory} holds the data of "quorate etcd". Start it with that command, or pass ` +
      `${join(directory, OWN_DIRECTORY)} as the member's --data-dir`
    );
  }
  const found = [...ETCD_FILES, ...MEMBER_FILES].find((file) => holds(directory, file));
  if (found === undefined) return null;
  const dataDirectory = found.startsWith('member/') ? directory : dirname(directory);
  return (
    `${directory} holds etcd's data (${found}). To import it, run "quorate etcd --data-dir ${dataDirectory}" with ` +
    'your other etcd flags. Alternatively, save a snapshot with "etcdctl snapshot save FILE" and run ' +
    '"quorate snapshot restore FILE --data-dir NEW-DIRECTORY". To start without this data, choose another --data-dir'
  );
}
