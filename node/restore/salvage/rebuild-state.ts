/**
 * Builds a consistent state, without history, from the readable rows of a damaged one. The newest version of a key has
 * a current row and a history row (store/engine/layout/row-keys.ts), so one damaged block often loses nothing.
 */
import {
  attachmentKey,
  currentKey,
  currentTable,
  decodeCurrent,
  decodeEvent,
  type Engine,
  type EngineOperation,
  type EngineReader,
  encodeCurrent,
  encodeEvent,
  historyKey,
  type KeyRange,
  keyOfCurrent,
  leaseKey,
  leaseTable,
  metaKey,
  metaTable,
  positionOfHistory,
  putApplied,
  putEvent,
  readMeta,
  readRangeTombstones,
  storedResultTable,
  toVersion,
  type Version,
} from '../../store/engine/index.ts';
import { readableRows, unlessDamaged } from './readable-rows.ts';

export type Loss =
  | { readonly kind: 'Value'; readonly key: Buffer }
  /** The key is kept without a lease. */
  | { readonly kind: 'Lease'; readonly key: Buffer }
  /** Keys from `from` until `to` (empty for no limit) may be missing or outdated, or may have been deleted. */
  | { readonly kind: 'Range'; readonly from: Buffer; readonly to: Buffer }
  /** The writes after this revision are lost. */
  | { readonly kind: 'Log'; readonly revision: number };

/** Small, because each key can have a value of megabytes. */
const KEYS_PER_BATCH = 32;

/** @throws DataDamaged if the metadata is unreadable. It includes the users, so it cannot be left out. */
export async function rebuildState(damaged: EngineReader, target: Engine, onLoss: (loss: Loss) => void): Promise<void> {
  for await (const page of damaged.pages(metaTable(), { pageRows: 1 })) {
    await target.write(page.map((row) => ({ kind: 'Put', ...row })));
  }
  const { applied } = await readMeta(target);
  const deleted = (await readRangeTombstones(damaged)).keys;
  await copyTable(damaged, target, storedResultTable());
  const { rowCount: leaseCount } = await copyTable(damaged, target, leaseTable());
  const { gaps } = await copyTable(damaged, target, currentTable());
  if (gaps.length > 0 && !(await fillFromHistory(damaged, target, gaps, applied.revision))) {
    const userKey = (row: Uint8Array): Buffer => keyOfCurrent(Buffer.from(row));
    for (const { from, to } of gaps) onLoss({ kind: 'Range', from: userKey(from), to: userKey(to) });
  }
  let keyCount = 0;
  for await (const page of target.pages(currentTable(), { pageRows: KEYS_PER_BATCH })) {
    const versions = page.map(({ key, value }) => decodeCurrent(keyOfCurrent(key), value));
    const kept = await Promise.all(
      versions.map(async (version) =>
        deleted.includes(version.key) ? null : completed(version, damaged, target, onLoss),
      ),
    );
    keyCount += kept.filter((version) => version !== null).length;
    await target.write(
      kept.flatMap((version, at) => (version === null ? [{ kind: 'Delete', key: page[at]!.key }] : rowsOf(version))),
    );
  }
  await target.write([
    putApplied({ ...applied, keyCount, leaseCount }),
    { kind: 'Delete', key: metaKey('ahead') },
    { kind: 'Delete', key: metaKey('compaction') },
  ]);
}

async function copyTable(damaged: EngineReader, target: Engine, table: KeyRange) {
  const gaps: KeyRange[] = [];
  let rowCount = 0;
  for await (const page of readableRows(damaged, table, (gap) => gaps.push(gap))) {
    await target.write(page.map((row) => ({ kind: 'Put', ...row })));
    rowCount += page.length;
  }
  return { gaps, rowCount };
}

/** Replays the events of the keys in the gaps. Returns whether the history was complete. */
async function fillFromHistory(
  damaged: EngineReader,
  target: Engine,
  gaps: readonly KeyRange[],
  revision: number,
): Promise<boolean> {
  const missing: KeyRange[] = [];
  const history = { from: historyKey(0, 0), to: historyKey(revision + 1, 0) };
  for await (const page of readableRows(damaged, history, (gap) => missing.push(gap))) {
    const operations = page.flatMap((row): EngineOperation[] => {
      const event = decodeEvent(positionOfHistory(row.key), row.value);
      const key = currentKey(event.item.key);
      const isInGap = gaps.some(({ from, to }) => key.compare(from) >= 0 && key.compare(to) < 0);
      // An imported history can have an event without a key.
      if (!isInGap || event.item.key.length === 0) return [];
      return [
        event.kind === 'Put' ? { kind: 'Put', key, value: encodeCurrent(toVersion(event)) } : { kind: 'Delete', key },
      ];
    });
    if (operations.length > 0) await target.write(operations);
  }
  return missing.length === 0;
}

/** Loads the version's value and checks its lease. Returns null if the value is lost. */
async function completed(
  version: Version,
  damaged: EngineReader,
  target: EngineReader,
  onLoss: (loss: Loss) => void,
): Promise<Version | null> {
  const { key, modRevision: revision, sub, lease } = version;
  let { value } = version;
  if (value === null) {
    const row = await unlessDamaged(damaged.get(historyKey(revision, sub)));
    if (row === null) {
      onLoss({ kind: 'Value', key });
      return null;
    }
    value = decodeEvent({ revision, sub }, row).item.value;
  }
  if (lease === 0n || (await target.get(leaseKey(lease))) !== null) return { ...version, value };
  onLoss({ kind: 'Lease', key });
  return { ...version, value, lease: 0n };
}

function rowsOf(version: Version): EngineOperation[] {
  const { key, value, modRevision, sub, lease } = version;
  const rows: EngineOperation[] = [
    { kind: 'Put', key: currentKey(key), value: encodeCurrent(version) },
    { kind: 'Put', key: historyKey(modRevision, sub), value: encodeEvent(putEvent(version, value!, null)) },
  ];
  if (lease !== 0n) rows.push({ kind: 'Put', key: attachmentKey(lease, key), value: Buffer.alloc(0) });
  return rows;
}
