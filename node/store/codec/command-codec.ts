/** Encodes commands as a kind byte followed by the fields in declaration order. Kind numbers are never reused. */

import { hasDetails } from '../cluster/membership.ts';
import { DamagedRecord, UnknownEntry } from '../commands/errors.ts';
import type {
  Command,
  Compare,
  Comparison,
  DeleteRange,
  Follow,
  Increment,
  MembershipChange,
  Put,
  Range,
  Replay,
  Replicate,
  SortTarget,
  Txn,
  TxnOperation,
} from '../commands/types.ts';
import { deletionOf } from '../keys/key-event.ts';
import type { KeyEvent, Keys, LeaseId } from '../keys/types.ts';
import { decodeAuth, decodeAuthChange, encodeAuthChange } from './auth-codec.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { readDetails, writeDetails } from './membership-codec.ts';
import { readQuota, writeQuota } from './quota-codec.ts';

const Kind = {
  Put: 1,
  DeleteRange: 2,
  Range: 3,
  Txn: 4,
  Compact: 5,
  LeaseGrant: 6,
  LeaseRevoke: 7,
  LeaseExpire: 8,
  LeaseCheckpoint: 9,
  ChangeMembership: 10,
  RaiseFormat: 11,
  ChangeAuth: 12,
  MarkCorrupt: 13,
  NoteTime: 14,
  Replay: 15,
  Follow: 16,
  SetLimit: 17,
  Replicate: 18,
  /** A `Replay` that has the `session` field. Without that field, it keeps the encoding of data format 5. */
  SessionReplay: 19,
  MarkOverQuota: 20,
  RaiseRevision: 21,
  Increment: 22,
} as const;

const COMPARISONS: readonly Comparison[] = ['Equal', 'NotEqual', 'Greater', 'Less'];
const COMPARE_TARGETS: readonly Compare['target'][] = ['Value', 'Create', 'Mod', 'Version', 'Lease'];
const SORT_TARGETS: readonly SortTarget[] = ['Key', 'Version', 'Create', 'Mod', 'Value'];
/** `WithDetails` is a prefix: the member's details follow, and then the change. */
const CHANGES: readonly (MembershipChange['kind'] | 'WithDetails')[] = [
  'AddLearner',
  'Promote',
  'Remove',
  'ReplaceVoters',
  'AddUnclaimed',
  'UpdateAddress',
  'WithDetails',
  'Publish',
];

export function writeCommand(writer: ByteWriter, command: Command): void {
  writer.u8(command.kind === 'Replay' && command.session !== undefined ? Kind.SessionReplay : Kind[command.kind]);
  switch (command.kind) {
    case 'Put':
      writePut(writer, command);
      return;
    case 'Increment':
      writeIncrement(writer, command);
      return;
    case 'DeleteRange':
      writeKeys(writer, command);
      writer.u8(command.returnPrevious ? 1 : 0);
      return;
    case 'Range':
      writeRange(writer, command);
      return;
    case 'Txn':
      writeList(writer, command.compares, writeCompare);
      writeList(writer, command.success, writeCommand);
      writeList(writer, command.failure, writeCommand);
      return;
    case 'Compact':
    case 'RaiseRevision':
      writer.varint(command.revision);
      return;
    case 'LeaseGrant':
      writer.u64(command.id);
      writer.varint(command.ttlSeconds);
      return;
    case 'LeaseRevoke':
      writer.u64(command.id);
      return;
    case 'LeaseExpire':
      writeList(writer, command.leases, (_, lease) => {
        writer.u64(lease.id);
        writer.varint(lease.epoch);
      });
      return;
    case 'LeaseCheckpoint':
      writeList(writer, command.leases, (_, lease) => {
        writer.u64(lease.id);
        writer.varint(lease.remainingSeconds);
      });
      return;
    case 'ChangeMembership':
      writer.varint(command.expectedConfigIndex);
      writeChange(writer, command.change);
      return;
    case 'RaiseFormat':
      writer.varint(command.format);
      return;
    case 'ChangeAuth': {
      const { number, text } = encodeAuthChange(command.change);
      writer.u8(number);
      writer.text(text);
      return;
    }
    case 'MarkCorrupt':
    case 'MarkOverQuota':
      writer.u8((command.kind === 'MarkCorrupt' ? command.isCorrupt : command.isOver) ? 1 : 0);
      writeList(writer, command.members, (_, id) => writer.varint(id));
      return;
    case 'NoteTime':
      writer.varint(command.timeMs);
      writer.varint(command.wallMs);
      return;
    case 'Replay':
      writeReplay(writer, command);
      return;
    case 'Follow':
      writeFollow(writer, command);
      return;
    case 'Replicate':
      writer.varint(command.wallMs);
      writer.text(JSON.stringify(command.change));
      return;
    case 'SetLimit':
      writeQuota(writer, command);
      return;
    default:
      command satisfies never;
  }
}

export function readUnlessKeyOperation(reader: ByteReader): Command | null {
  const kind = reader.u8();
  const namesKeys = kind <= Kind.Txn || kind === Kind.Increment || kind === Kind.Replay || kind === Kind.SessionReplay;
  return namesKeys ? null : readCommand(reader, kind);
}

export function readCommand(reader: ByteReader, kind: number = reader.u8()): Command {
  switch (kind) {
    case Kind.Put:
    case Kind.Increment:
    case Kind.DeleteRange:
    case Kind.Range:
    case Kind.Txn:
      return readOperation(reader, kind);
    case Kind.Compact:
      return { kind: 'Compact', revision: reader.varint() };
    case Kind.LeaseGrant:
      return { kind: 'LeaseGrant', id: reader.u64(), ttlSeconds: reader.varint() };
    case Kind.LeaseRevoke:
      return { kind: 'LeaseRevoke', id: reader.u64() };
    case Kind.LeaseExpire:
      return {
        kind: 'LeaseExpire',
        leases: readList(reader, () => ({ id: reader.u64(), epoch: reader.varint() })),
      };
    case Kind.LeaseCheckpoint:
      return {
        kind: 'LeaseCheckpoint',
        leases: readList(reader, () => ({ id: reader.u64(), remainingSeconds: reader.varint() })),
      };
    case Kind.ChangeMembership:
      return { kind: 'ChangeMembership', expectedConfigIndex: reader.varint(), change: readChange(reader) };
    case Kind.RaiseFormat:
      return { kind: 'RaiseFormat', format: reader.varint() };
    case Kind.ChangeAuth: {
      const number = reader.u8();
      return { kind: 'ChangeAuth', change: decodeAuthChange(number, reader.text()) };
    }
    case Kind.MarkCorrupt: {
      const isCorrupt = readFlags(reader, 1) === 1;
      return { kind: 'MarkCorrupt', isCorrupt, members: readList(reader, () => reader.varint()) };
    }
    case Kind.MarkOverQuota: {
      const isOver = readFlags(reader, 1) === 1;
      return { kind: 'MarkOverQuota', isOver, members: readList(reader, () => reader.varint()) };
    }
    case Kind.NoteTime:
      return { kind: 'NoteTime', timeMs: reader.varint(), wallMs: reader.varint() };
    case Kind.Replay:
      return readReplay(reader);
    case Kind.Follow:
      return readFollow(reader);
    case Kind.SessionReplay:
      return {
        ...readReplay(reader),
        session: { epoch: reader.varint(), hasStagedDeletes: readFlags(reader, 1) === 1 },
      };
    case Kind.Replicate:
      return { kind: 'Replicate', wallMs: reader.varint(), change: readReplicationChange(reader) };
    case Kind.RaiseRevision:
      return { kind: 'RaiseRevision', revision: reader.varint() };
    case Kind.SetLimit:
      return { kind: 'SetLimit', ...readQuota(reader) };
    default:
      throw new UnknownEntry('command kind', kind);
  }
}

function readOperation(reader: ByteReader, kind: number): TxnOperation {
  switch (kind) {
    case Kind.Put:
      return readPut(reader);
    case Kind.Increment:
      return readIncrement(reader);
    case Kind.DeleteRange:
      return readDeleteRange(reader);
    case Kind.Range:
      return readRange(reader);
    case Kind.Txn:
      return readTxn(reader);
    default:
      throw new UnknownEntry('transaction operation', kind);
  }
}

function readTxn(reader: ByteReader): Txn {
  const nextOperation = (): TxnOperation => readOperation(reader, reader.u8());
  return {
    kind: 'Txn',
    compares: readList(reader, readCompare),
    success: readList(reader, nextOperation),
    failure: readList(reader, nextOperation),
  };
}

const PUT_LEASE = 1;
const PUT_RETURN_PREVIOUS = 2;
const PUT_KEEP_VALUE = 4;
const PUT_KEEP_LEASE = 8;
const NO_BYTES = Buffer.alloc(0);

function writePut(writer: ByteWriter, put: Put): void {
  const { key, value, lease, returnPrevious } = put;
  const leaseFlag = lease === 'Keep' ? PUT_KEEP_LEASE : lease === 0n ? 0 : PUT_LEASE;
  writer.u8(leaseFlag | (returnPrevious ? PUT_RETURN_PREVIOUS : 0) | (value === 'Keep' ? PUT_KEEP_VALUE : 0));
  if (lease !== 'Keep' && lease !== 0n) writer.u64(lease);
  writer.bytes(key);
  writer.bytes(value === 'Keep' ? NO_BYTES : value);
}

function readPut(reader: ByteReader): Put {
  const flags = readFlags(reader, 15);
  const lease: LeaseId = (flags & PUT_LEASE) === 0 ? 0n : reader.u64();
  const key = reader.bytes();
  const value = reader.bytes();
  const keepsValue = (flags & PUT_KEEP_VALUE) !== 0;
  const keepsLease = (flags & PUT_KEEP_LEASE) !== 0;
  if ((keepsValue && value.length > 0) || (keepsLease && lease !== 0n)) {
    throw new DamagedRecord("a put both keeps and sets the key's value or lease");
  }
  return {
    kind: 'Put',
    key,
    value: keepsValue ? 'Keep' : value,
    lease: keepsLease ? 'Keep' : lease,
    returnPrevious: (flags & PUT_RETURN_PREVIOUS) !== 0,
  };
}

const INCREMENT_MAX = 1;
const INCREMENT_EXPIRY = 2;

function writeIncrement(writer: ByteWriter, { key, by, max, expiry }: Increment): void {
  writer.u8((max === null ? 0 : INCREMENT_MAX) | (expiry === null ? 0 : INCREMENT_EXPIRY));
  writer.bytes(key);
  writer.signed(by);
  if (max !== null) writer.signed(max);
  if (expiry === null) return;
  writer.u64(expiry.id);
  writer.varint(expiry.ttlSeconds);
}

function readIncrement(reader: ByteReader): Increment {
  const flags = readFlags(reader, 3);
  return {
    kind: 'Increment',
    key: reader.bytes(),
    by: reader.signed(),
    max: (flags & INCREMENT_MAX) === 0 ? null : reader.signed(),
    expiry: (flags & INCREMENT_EXPIRY) === 0 ? null : { id: reader.u64(), ttlSeconds: reader.varint() },
  };
}

function readDeleteRange(reader: ByteReader): DeleteRange {
  return { kind: 'DeleteRange', ...readKeys(reader), returnPrevious: readFlags(reader, 1) === 1 };
}

const RANGE_KEYS_ONLY = 1;
const RANGE_COUNT_ONLY = 2;
const RANGE_SORTED = 4;
const RANGE_DESCENDING = 8;

function writeRange(writer: ByteWriter, range: Range): void {
  writeKeys(writer, range);
  const { sort } = range;
  const flags =
    (range.keysOnly ? RANGE_KEYS_ONLY : 0) |
    (range.countOnly ? RANGE_COUNT_ONLY : 0) |
    (sort === null ? 0 : RANGE_SORTED) |
    (sort?.descending ? RANGE_DESCENDING : 0);
  writer.u8(flags);
  if (sort !== null) writer.u8(SORT_TARGETS.indexOf(sort.target));
  writer.varint(range.revision);
  writer.varint(range.limit ?? 0);
  writer.varint(range.minModRevision);
  writer.varint(range.maxModRevision ?? 0);
  writer.varint(range.minCreateRevision);
  writer.varint(range.maxCreateRevision ?? 0);
}

function readRange(reader: ByteReader): Range {
  const keys = readKeys(reader);
  const flags = readFlags(reader, 15);
  const sort =
    (flags & RANGE_SORTED) === 0
      ? null
      : { target: readChoice(reader, SORT_TARGETS, 'sort target'), descending: (flags & RANGE_DESCENDING) !== 0 };
  return {
    kind: 'Range',
    ...keys,
    revision: reader.varint(),
    limit: reader.varint() || null,
    sort,
    keysOnly: (flags & RANGE_KEYS_ONLY) !== 0,
    countOnly: (flags & RANGE_COUNT_ONLY) !== 0,
    minModRevision: reader.varint(),
    maxModRevision: reader.varint() || null,
    minCreateRevision: reader.varint(),
    maxCreateRevision: reader.varint() || null,
  };
}

function writeCompare(writer: ByteWriter, compare: Compare): void {
  writeKeys(writer, compare);
  writer.u8(COMPARISONS.indexOf(compare.comparison));
  writer.u8(COMPARE_TARGETS.indexOf(compare.target));
  if (compare.target === 'Value') writer.bytes(compare.value);
  else if (compare.target === 'Lease') writer.u64(compare.lease);
  else writer.varint(compare.number);
}

function readCompare(reader: ByteReader): Compare {
  const keys = readKeys(reader);
  const comparison = readChoice(reader, COMPARISONS, 'comparison');
  const target = readChoice(reader, COMPARE_TARGETS, 'compare target');
  if (target === 'Value') return { ...keys, comparison, target, value: reader.bytes() };
  if (target === 'Lease') return { ...keys, comparison, target, lease: reader.u64() };
  return { ...keys, comparison, target, number: reader.varint() };
}

const FOLLOW_SOURCE = 1;
const FOLLOW_MAY_LACK = 2;
const FOLLOW_AT_ANY_REVISION = 4;

function writeFollow(writer: ByteWriter, { source, revision, mayLack, auth }: Follow): void {
  const sourceFlag = source === null ? 0 : FOLLOW_SOURCE;
  writer.u8(sourceFlag | (mayLack ? FOLLOW_MAY_LACK : 0) | (revision === null ? FOLLOW_AT_ANY_REVISION : 0));
  writer.text(source ?? '');
  writer.varint(revision ?? 0);
  writer.text(auth === null ? '' : JSON.stringify(auth));
}

function readFollow(reader: ByteReader): Follow {
  const flags = readFlags(reader, 7);
  const source = reader.text();
  const revision = reader.varint();
  return {
    kind: 'Follow',
    source: (flags & FOLLOW_SOURCE) === 0 ? null : source,
    revision: (flags & FOLLOW_AT_ANY_REVISION) === 0 ? revision : null,
    mayLack: (flags & FOLLOW_MAY_LACK) !== 0,
    auth: decodeAuth(reader.text()),
  };
}

const EVENT_DELETE = 1;
const EVENT_LEASE = 2;

function writeReplay(writer: ByteWriter, replay: Replay): void {
  writer.text(replay.source);
  writer.varint(replay.previous);
  writer.varint(replay.revision);
  writer.varint(replay.compactedRevision);
  writeList(writer, replay.leases, (_, lease) => {
    writer.u64(lease.id);
    writer.varint(lease.ttlSeconds);
  });
  writeList(writer, replay.endedLeases, (_, id) => writer.u64(id));
  writeList(writer, replay.events, writeReplayedEvent);
  if (replay.session === undefined) return;
  writer.varint(replay.session.epoch);
  writer.u8(replay.session.hasStagedDeletes ? 1 : 0);
}

function readReplicationChange(reader: ByteReader): Replicate['change'] {
  const text = reader.text();
  try {
    return JSON.parse(text) as Replicate['change'];
  } catch {
    throw new DamagedRecord('a change of the replication state is not JSON');
  }
}

function writeReplayedEvent(writer: ByteWriter, { kind, item }: KeyEvent): void {
  writer.u8(kind === 'Delete' ? EVENT_DELETE : item.lease === 0n ? 0 : EVENT_LEASE);
  writer.bytes(item.key);
  if (kind === 'Delete') return;
  if (item.lease !== 0n) writer.u64(item.lease);
  writer.varint(item.createRevision);
  writer.varint(item.version);
  writer.bytes(item.value);
}

function readReplay(reader: ByteReader): Replay {
  const source = reader.text();
  const previous = reader.varint();
  const revision = reader.varint();
  return {
    kind: 'Replay',
    source,
    previous,
    revision,
    compactedRevision: reader.varint(),
    leases: readList(reader, () => ({ id: reader.u64(), ttlSeconds: reader.varint() })),
    endedLeases: readList(reader, () => reader.u64()),
    events: readList(reader, () => readReplayedEvent(reader, revision)),
  };
}

function readReplayedEvent(reader: ByteReader, modRevision: number): KeyEvent {
  const flags = readFlags(reader, EVENT_LEASE);
  const key = reader.bytes();
  if (flags === EVENT_DELETE) return deletionOf(key, modRevision);
  const lease = flags === EVENT_LEASE ? reader.u64() : 0n;
  const [createRevision, version] = [reader.varint(), reader.varint()];
  return { kind: 'Put', item: { key, value: reader.bytes(), createRevision, modRevision, version, lease } };
}

function writeChange(writer: ByteWriter, change: MembershipChange): void {
  if (hasDetails(change)) {
    writer.u8(CHANGES.indexOf('WithDetails'));
    writeDetails(writer, change);
  }
  writer.u8(CHANGES.indexOf(change.kind));
  switch (change.kind) {
    case 'AddLearner':
      writer.text(change.name);
      writer.text(change.peerAddress);
      writer.text(change.incarnation);
      return;
    case 'Promote':
    case 'Remove':
      writer.varint(change.id);
      return;
    case 'ReplaceVoters':
      writeList(writer, change.voters, (_, id) => writer.varint(id));
      return;
    case 'AddUnclaimed':
      writer.text(change.peerAddress);
      return;
    case 'Publish':
      writer.varint(change.id);
      writer.text(change.name);
      writeList(writer, change.clientUrls, (_, url) => writer.text(url));
      return;
    case 'UpdateAddress':
      writer.varint(change.id);
      writer.text(change.peerAddress);
      return;
  }
}

function readChange(reader: ByteReader): MembershipChange {
  const kind = readChoice(reader, CHANGES, 'membership change');
  switch (kind) {
    case 'AddLearner':
      return { kind, name: reader.text(), peerAddress: reader.text(), incarnation: reader.text() };
    case 'Promote':
    case 'Remove':
      return { kind, id: reader.varint() };
    case 'ReplaceVoters':
      return { kind, voters: readList(reader, () => reader.varint()) };
    case 'AddUnclaimed':
      return { kind, peerAddress: reader.text() };
    case 'UpdateAddress':
      return { kind, id: reader.varint(), peerAddress: reader.text() };
    case 'Publish':
      return { kind, id: reader.varint(), name: reader.text(), clientUrls: readList(reader, () => reader.text()) };
    case 'WithDetails':
      return { ...readDetails(reader), ...readChange(reader) };
  }
}

/** Writes a byte that is 0 for one key and 1 for a range, then the key or the bounds. */
function writeKeys(writer: ByteWriter, keys: Keys): void {
  writer.u8(keys.rangeEnd === null ? 0 : 1);
  writer.bytes(keys.key);
  if (keys.rangeEnd !== null) writer.bytes(keys.rangeEnd);
}

function readKeys(reader: ByteReader): Keys {
  const isRange = readFlags(reader, 1) === 1;
  return { key: reader.bytes(), rangeEnd: isRange ? reader.bytes() : null };
}

function writeList<T>(writer: ByteWriter, items: readonly T[], write: (writer: ByteWriter, item: T) => void): void {
  writer.varint(items.length);
  for (const item of items) write(writer, item);
}

function readList<T>(reader: ByteReader, read: (reader: ByteReader) => T): T[] {
  const count = reader.listLength();
  const items: T[] = [];
  for (let n = 0; n < count; n += 1) items.push(read(reader));
  return items;
}

function readFlags(reader: ByteReader, mask: number): number {
  const flags = reader.u8();
  if (flags > mask) throw new UnknownEntry('flags', flags);
  return flags;
}

function readChoice<T>(reader: ByteReader, choices: readonly T[], what: string): T {
  const number = reader.u8();
  const choice = choices[number];
  if (choice === undefined) throw new UnknownEntry(what, number);
  return choice;
}
