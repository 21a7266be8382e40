/**
 * Interprets etcd's WAL as a Raft log. The WAL is append-only, so etcd truncates its Raft log by appending: an entry
 * replaces all earlier entries with the same or a higher index. A first pass finds these replacements, which lets a
 * second pass stream the surviving entries.
 */
import type { LogPosition } from '../../data-directory/types.ts';
import { ImportRefused, REPLACE_OR_RESTORE } from './import-refused.ts';
import { ProtoFields, repeatedIds } from './proto-fields.ts';
import { RecordType, readRecords, type Segment, type WalRecord } from './wal-records.ts';

export type WalEntry = { readonly index: number; readonly type: number; readonly data: Buffer };

export const EntryType = { Normal: 0, ConfChange: 1 } as const;

/** A Raft snapshot with its configuration. The voters are empty at index 0, and in the WAL of etcd 3.4. */
export type WalSnapshot = LogPosition & { readonly voters: readonly string[]; readonly learners: readonly string[] };

export type Wal = {
  readonly segments: readonly Segment[];
  readonly memberId: string;
  readonly clusterId: string;
  readonly term: number;
  /** The recorded commit index. It can lag, because etcd does not sync the WAL for a new commit index alone. */
  readonly commitIndex: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** The newest committed snapshot in these segments. */
  readonly snapshot: WalSnapshot | null;
  /** The surviving entries that are not of type `Normal`. */
  readonly confChanges: readonly WalEntry[];
  /** By member ID, the JSON with the name and client URLs that the member last published through the v2 API. */
  readonly publications: ReadonlyMap<string, Pick<WalEntry, 'index' | 'data'>>;
  /** The indexes of the entries that set a key of the v2 API. */
  readonly v2Writes: readonly number[];
  /** The indexes of the entries that replaced earlier ones, in WAL order. */
  readonly replacements: readonly number[];
  /** The size of the entries after the index given to `scanWal`. */
  readonly tailBytes: number;
  readonly lastRecord: Pick<WalRecord, 'start' | 'end'>;
};

/**
 * Verifies and summarizes the segments that can hold entries after `afterIndex`.
 *
 * @throws ImportRefused, MalformedMessage
 */
export async function scanWal(all: readonly Segment[], afterIndex: number): Promise<Wal> {
  const first = all.findLastIndex(({ firstIndex }) => firstIndex <= afterIndex + 1);
  const segments = all.slice(Math.max(0, first));
  let metadata: ProtoFields | null = null;
  let hardState = new ProtoFields(Buffer.alloc(0));
  let lastRecord = { start: 0, end: 0 };
  let lastIndex = 0;
  let lastTerm = 0;
  let tailBytes = 0;
  let confChanges: WalEntry[] = [];
  const publications = new Map<string, Pick<WalEntry, 'index' | 'data'>>();
  const v2Writes: number[] = [];
  const replacements: number[] = [];
  const snapshots: WalSnapshot[] = [];
  for await (const { type, data, start, end } of readRecords(segments)) {
    lastRecord = { start, end };
    if (type === RecordType.Entry) {
      const fields = new ProtoFields(data);
      const entry = decodeEntry(fields);
      if (entry.index <= lastIndex) {
        replacements.push(entry.index);
        confChanges = confChanges.filter(({ index }) => index < entry.index);
      }
      if (entry.type !== EntryType.Normal) confChanges.push({ ...entry, data: Buffer.from(entry.data) });
      const write = decodeV2Write(entry);
      const publisher = write && /^\/0\/members\/([0-9a-f]+)\/attributes$/.exec(write.path)?.[1];
      if (publisher) publications.set(publisher, { index: entry.index, data: Buffer.from(write.value) });
      if (write?.path.startsWith('/1/')) v2Writes.push(entry.index);
      if (entry.index > afterIndex) tailBytes += data.length;
      lastIndex = entry.index;
      lastTerm = fields.number(2);
    } else if (type === RecordType.HardState) hardState = new ProtoFields(data);
    else if (type === RecordType.Metadata) metadata = new ProtoFields(data);
    else if (type === RecordType.Snapshot) snapshots.push(decodeSnapshot(new ProtoFields(data)));
    else if (type !== RecordType.Checksum) throw unusable(segments, `has a record of the unknown type ${type}`);
  }
  if (metadata === null) throw unusable(segments, 'does not name its member');
  const commitIndex = hardState.number(3);
  return {
    segments,
    memberId: metadata.id(1),
    clusterId: metadata.id(2),
    term: hardState.number(1),
    commitIndex,
    lastIndex,
    lastTerm,
    snapshot: snapshots.sort((a, b) => a.index - b.index).findLast(({ index }) => index <= commitIndex) ?? null,
    confChanges,
    publications,
    v2Writes,
    replacements,
    tailBytes,
    lastRecord,
  };
}

/**
 * Yields the surviving entries with indexes in (`after`, `through`].
 *
 * @throws ImportRefused if one is missing
 */
export async function* readEntries(
  wal: Wal,
  after: number,
  through: number,
): AsyncGenerator<WalEntry, void, undefined> {
  if (through <= after) return;
  let next = after + 1;
  let previous = 0;
  let ahead = wal.replacements;
  let replacedFrom = lowest(ahead);
  for await (const { type, data } of readRecords(wal.segments)) {
    if (type !== RecordType.Entry) continue;
    const entry = decodeEntry(new ProtoFields(data));
    if (entry.index <= previous) {
      ahead = ahead.slice(1);
      replacedFrom = lowest(ahead);
    }
    previous = entry.index;
    if (entry.index <= after || entry.index >= replacedFrom) continue;
    if (entry.index !== next) break;
    yield entry;
    if (next === through) return;
    next += 1;
  }
  throw unusable(wal.segments, `lacks entry ${next}, which is not in etcd's database either`);
}

function lowest(indexes: readonly number[]): number {
  return indexes.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
}

function decodeSnapshot(fields: ProtoFields): WalSnapshot {
  const configuration = fields.bytes(3);
  const [voters, learners] = [repeatedIds(configuration, 1), repeatedIds(configuration, 2)];
  return { index: fields.number(1), term: fields.number(2), voters, learners };
}

function decodeEntry(fields: ProtoFields): WalEntry {
  return { type: fields.number(1), index: fields.number(3), data: fields.bytes(4) };
}

/** The v2 store has etcd's own records under /0, and the clients' keys under /1. */
function decodeV2Write({ type, data }: WalEntry): { readonly path: string; readonly value: Buffer } | null {
  // Only a v2 request begins with field 1, so other entries need no decoding.
  if (type !== EntryType.Normal || data[0] !== 1 << 3) return null;
  const request = new ProtoFields(data);
  return ['PUT', 'POST'].includes(request.text(2)) ? { path: request.text(3), value: request.bytes(4) } : null;
}

function unusable(segments: readonly Segment[], what: string): ImportRefused {
  return new ImportRefused(
    `the write-ahead log that ends with ${segments.at(-1)!.path} ${what}. Check --wal-dir. ${REPLACE_OR_RESTORE}`,
  );
}
