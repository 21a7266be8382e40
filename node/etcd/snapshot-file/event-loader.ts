/**
 * Converts etcd's history to rows, the key-value pairs in which the store keeps its data in RocksDB. The row of each
 * event refers to the version of the key that the event replaced. etcd finds that version in an in-memory index. To
 * bound memory, this loader keeps the latest version of each key on disk instead.
 *
 * The history rows that it writes omit their values. Values are most of the data, so they are written only once, into
 * the final snapshot.
 */
import type { Engine, EngineOperation } from '../../store/engine.ts';
import { isIndexed } from '../../store/rows/indexed-events.ts';
import {
  attachmentKey,
  attachmentTable,
  currentKey,
  historyKey,
  indexKey,
  keyOfAttachment,
  leaseKey,
  leaseOfAttachment,
} from '../../store/rows/row-keys.ts';
import {
  decodeCurrent,
  decodeEvent,
  encodeCurrent,
  encodeEvent,
  encodeIndex,
  type StoredEvent,
  toVersion,
  type Version,
} from '../../store/rows/row-values.ts';
import { type EtcdEvent, LAST_LEASE } from './etcd-events.ts';

const EMPTY = Buffer.alloc(0);
const PAGE_ROWS = 1000;

export class EventLoader {
  readonly #engine: Engine;
  readonly #format: number;
  keyCount = 0;
  lastRevision = 0;
  largestValueBytes = 0;

  /** @param format the data format of the new cluster */
  constructor(engine: Engine, format: number) {
    this.#engine = engine;
    this.#format = format;
  }

  /** Loads the next events, which must be in order. */
  async load(events: readonly EtcdEvent[]): Promise<void> {
    const newest = await this.#newestOf(events);
    const operations: EngineOperation[] = [];
    for (const { kind, item, sub } of events) {
      const id = item.key.toString('latin1');
      const replaced = newest.get(id) ?? null;
      const previous = replaced && { revision: replaced.modRevision, sub: replaced.sub };
      const event: StoredEvent = { kind, item, sub, previous };
      operations.push(putHistory(event));
      this.lastRevision = item.modRevision;
      // `etcdutl snapshot restore --bump-revision` writes an event without a key, which only advances the revision.
      if (item.key.length === 0) continue;
      // An index row links an event to the key's previous version. If that version was compacted, a put needs no index
      // row, because reads never look further back. A delete always needs an index row, because watches look up every
      // delete.
      if ((replaced !== null || kind === 'Delete') && isIndexed(event, this.#format)) {
        const key = indexKey(item.key, item.modRevision);
        operations.push({ kind: 'Put', key, value: encodeIndex(event, replaced) });
      }
      if (replaced !== null && replaced.lease !== 0n) {
        operations.push({ kind: 'Delete', key: attachmentKey(replaced.lease, item.key) });
      }
      if (item.lease !== 0n) operations.push({ kind: 'Put', key: attachmentKey(item.lease, item.key), value: EMPTY });
      newest.set(id, kind === 'Delete' ? null : toVersion(event));
      this.keyCount += (kind === 'Delete' ? 0 : 1) - (replaced === null ? 0 : 1);
      this.largestValueBytes = Math.max(this.largestValueBytes, item.value.length);
    }
    for (const [id, version] of newest) {
      const key = currentKey(Buffer.from(id, 'latin1'));
      operations.push(version === null ? { kind: 'Delete', key } : { kind: 'Put', key, value: encodeCurrent(version) });
    }
    await this.#engine.write(operations);
  }

  /**
   * Detaches keys from missing or invalid leases. Call this after all events and leases are loaded.
   *
   * @returns the number of keys detached
   */
  async detachFromGoneLeases(): Promise<number> {
    let keyCount = 0;
    const options = { pageRows: PAGE_ROWS, keysOnly: true };
    for await (const page of this.#engine.pages(attachmentTable(), options)) {
      const leases = await this.#engine.getMany(page.map(({ key }) => leaseKey(leaseOfAttachment(key))));
      const gone = page.filter((_, n) => leases[n] === null);
      if (gone.length > 0) await this.#detach(gone.map(({ key }) => key));
      keyCount += gone.length;
    }
    return keyCount;
  }

  async #detach(attachments: readonly Buffer[]): Promise<void> {
    const keys = attachments.map(keyOfAttachment);
    const rows = await this.#engine.getMany(keys.map(currentKey));
    const versions = rows.map((row, n) => ({ ...decodeCurrent(keys[n]!, row!), lease: 0n }));
    const events = await this.#engine.getMany(versions.map(({ modRevision, sub }) => historyKey(modRevision, sub)));
    const operations = versions.flatMap((version, n): EngineOperation[] => {
      const event = decodeEvent({ revision: version.modRevision, sub: version.sub }, events[n]!);
      // The row of a key's latest version stores only the size of a large value, so a placeholder of that size
      // suffices.
      const value = version.value ?? Buffer.alloc(version.valueBytes);
      return [
        { kind: 'Delete', key: attachments[n]! },
        { kind: 'Put', key: currentKey(version.key), value: encodeCurrent({ ...version, value }) },
        // Update the history row too, because the consistency check between members uses both rows.
        putHistory({ ...event, item: { ...event.item, lease: 0n } }),
      ];
    });
    await this.#engine.write(operations);
  }

  /** The latest version of each key that these events change, by Latin-1 key. Null if the key has none. */
  async #newestOf(events: readonly EtcdEvent[]): Promise<Map<string, Version | null>> {
    const keys = new Map(events.map(({ item: { key } }) => [key.toString('latin1'), key]));
    const rows = await this.#engine.getMany([...keys.values()].map(currentKey));
    return new Map([...keys].map(([id, key], n) => [id, rows[n]! && decodeCurrent(key, rows[n])]));
  }
}

/** Writes an event's history row without the value, which is the last field of the row. */
function putHistory(event: StoredEvent): EngineOperation {
  const { item, sub } = event;
  // History must not contain invalid lease IDs. The row of the key's latest version keeps the invalid ID until
  // `detachFromGoneLeases` runs.
  const lease = item.lease > LAST_LEASE ? 0n : item.lease;
  const value = encodeEvent({ ...event, item: { ...item, lease, value: EMPTY } });
  return { kind: 'Put', key: historyKey(item.modRevision, sub), value };
}
