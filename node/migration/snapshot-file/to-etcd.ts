/**
 * Exports the store as an etcd snapshot, with keys, revisions, history, leases, users and roles. Both `etcdutl` and
 * `quorate snapshot restore` can restore it.
 */
import { createHash } from 'node:crypto';
import { ProtoWriter } from '../../etcd/proto/writer.ts';
import {
  decodeEvent,
  decodeLease,
  type EngineReader,
  historyKey,
  leaseOfKey,
  leaseTable,
  positionOfHistory,
  readMeta,
  SMALL_ROWS_FROM,
} from '../../store/engine/index.ts';
import type { Entry } from './bolt-pages.ts';
import { type Bucket, boltFile } from './bolt-writer.ts';
import { encodeEtcdEvent, encodePosition } from './etcd-events.ts';
import { encodeEtcdLease } from './etcd-leases.ts';
import { encodeNumber } from './etcd-number.ts';
import { roleEntries, settingEntries, userEntries } from './etcd-users.ts';

/** The same batch size that members use to read history for watches. */
const PAGE = { pageRows: 1000, pageBytes: 1 << 20, avoidsReadAhead: true };

/** The revision of an empty etcd. */
const INITIAL_REVISION = 1;

/**
 * Yields the file in chunks. The first chunks may be empty.
 *
 * @param rows an immutable view of the store
 */
export async function* etcdSnapshotOf(rows: EngineReader): AsyncGenerator<Buffer, void, undefined> {
  const hash = createHash('sha256');
  for await (const piece of boltFile(await bucketsOf(rows))) {
    hash.update(piece);
    yield piece;
  }
  yield hash.digest();
}

async function bucketsOf(rows: EngineReader): Promise<readonly Bucket[]> {
  const { applied, auth } = await readMeta(rows);
  return [
    bucketOf('alarm', []),
    bucketOf('auth', settingEntries(auth)),
    bucketOf('authRoles', roleEntries(auth)),
    bucketOf('authUsers', userEntries(auth)),
    bucketOf('cluster', []),
    { name: 'key', entries: () => eventEntries(rows, applied.revision) },
    { name: 'lease', entries: () => leaseEntries(rows) },
    bucketOf('members', []),
    bucketOf('members_removed', []),
    bucketOf('meta', [
      { key: Buffer.from('consistent_index'), value: encodeNumber(applied.index) },
      // At startup, etcd removes any remaining history before this revision.
      { key: Buffer.from('scheduledCompactRev'), value: encodePosition(applied.compactedRevision, 0) },
      { key: Buffer.from('term'), value: encodeNumber(applied.term) },
    ]),
  ];
}

async function* eventEntries(rows: EngineReader, revision: number): AsyncGenerator<readonly Entry[]> {
  const writer = new ProtoWriter();
  let last = INITIAL_REVISION;
  for await (const page of rows.pages({ from: historyKey(0, 0), to: SMALL_ROWS_FROM }, PAGE)) {
    yield page.map(({ key, value }) => encodeEtcdEvent(writer, decodeEvent(positionOfHistory(key), value)));
    last = positionOfHistory(page.at(-1)!.key).revision;
  }
  // A restore bumps the store's revision above that of its last event. Older etcd versions take their revision from the
  // last event, and would reuse revision numbers. To prevent that, add the empty event that `etcdutl snapshot restore
  // --bump-revision` writes.
  if (last < revision) yield [{ key: encodePosition(revision, 0), value: Buffer.alloc(0) }];
}

async function* leaseEntries(rows: EngineReader): AsyncGenerator<readonly Entry[]> {
  const writer = new ProtoWriter();
  for await (const page of rows.pages(leaseTable(), { ...PAGE, hasSmallValues: true })) {
    yield page.map(({ key, value }) => encodeEtcdLease(writer, decodeLease(leaseOfKey(key), value)));
  }
}

function bucketOf(name: string, entries: readonly Entry[]): Bucket {
  return {
    name,
    async *entries() {
      yield entries;
    },
  };
}
