/**
 * Uses the archived log to find who changed the selected keys, and when. It loads the preceding backup into a temporary
 * store, replays the log, and reads that store's history, which is never compacted.
 */
import { join } from 'node:path';
import type { KeyChange } from '../../client/keys/history.ts';
import { KeyValue } from '../../client/keys/key-value.ts';
import {
  decodeAuthorship,
  decodeEvent,
  type Engine,
  historyKey,
  positionOfHistory,
  readMeta,
} from '../../node/store/engine/index.ts';
import { changeOf, type KeyChange as StoredChange } from '../../node/store/history/index.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { newestOf, takenBefore } from '../catalog/choose.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { readBackup } from '../snapshots/read-snapshot.ts';
import { withStore } from '../snapshots/scratch-store.ts';
import { replay } from './replay.ts';

const PAGE_ROWS = 1000;
const PAGE_BYTES = 4 << 20;

export type ChangesOptions = {
  readonly catalog: Catalog;
  /** All backups of the catalog's timeline. */
  readonly records: readonly BackupRecord[];
  readonly isWanted: (key: Buffer) => boolean;
  readonly since: Date;
  /** An empty local directory with space for the whole store and all later writes. */
  readonly scratchDirectory: string;
  /** Receives the changes in order, in batches. */
  readonly visit: (changes: readonly KeyChange[]) => void;
  /** Called after each gap in the archived log, with the backup at which the history resumes. */
  readonly unknownBefore: (record: BackupRecord) => void;
};

/** @throws BackupError, NewerFormat */
export async function visitChanges(options: ChangesOptions): Promise<void> {
  const { catalog, records, since, scratchDirectory, unknownBefore } = options;
  const archive = new ArchivedLog(catalog);
  let [record] = takenBefore(records, since);
  if (record === undefined) {
    record = records[0] ?? newestOf(records);
    unknownBefore(record);
  }
  for (;;) {
    const last = await archive.lastAfter(record.index);
    if (last > record.index) {
      await withStore(join(scratchDirectory, record.id), readBackup(catalog, record), async (engine) => {
        const { applied } = await readMeta(engine);
        await replay(engine, archive, {});
        await visitHistory(engine, applied.revision + 1, options);
      });
    }
    const next = records.find(({ index }) => index > last);
    if (next === undefined) return;
    record = next;
    unknownBefore(record);
  }
}

async function visitHistory(engine: Engine, first: number, { isWanted, since, visit }: ChangesOptions): Promise<void> {
  const { revision, timeMs } = (await readMeta(engine)).applied;
  const range = { from: historyKey(first, 0), to: historyKey(revision + 1, 0) };
  for await (const rows of engine.pages(range, { pageRows: PAGE_ROWS, pageBytes: PAGE_BYTES })) {
    const changes: KeyChange[] = [];
    for (const { key, value } of rows) {
      const event = decodeEvent(positionOfHistory(key), value);
      if (!isWanted(event.item.key)) continue;
      const change = await changeOf(engine, event, decodeAuthorship(value), { revision, timeMs, compactedRevision: 0 });
      if (change.time === null || change.time.wallMs >= since.getTime()) changes.push(shown(change));
    }
    visit(changes);
  }
}

function shown({ kind, item, user, isLeaseEnd, time }: StoredChange): KeyChange {
  const lease = item.lease === 0n ? null : String(item.lease);
  return {
    type: kind === 'Put' ? 'put' : 'delete',
    item: new KeyValue(item.key, item.value, { ...item, lease }),
    ...(user === null ? {} : { user }),
    ...(isLeaseEnd ? { lease_ended: true } : {}),
    ...(time === null ? {} : { time: new Date(time.wallMs).toISOString() }),
  };
}
