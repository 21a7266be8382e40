/** Decodes the events of a large revision, which a watch stream sends in encoded form. */
import { ProtoReader } from '../../../node/etcd/proto/reader.ts';
import type { KeyValue, WatchedEvent } from '../../../node/store/types.ts';

const EMPTY = Buffer.alloc(0);

export function decodeJoinedEvents(chunks: readonly Buffer[]): WatchedEvent[] {
  const reader = new ProtoReader(Buffer.concat(chunks));
  const events: WatchedEvent[] = [];
  while (reader.tag() !== 0) events.push(reader.nested(readEvent));
  return events;
}

function readEvent(reader: ProtoReader): WatchedEvent {
  let kind: WatchedEvent['kind'] = 'Put';
  let item: KeyValue | null = null;
  let previous: KeyValue | null = null;
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    if (tag === 8) kind = reader.bool() ? 'Delete' : 'Put';
    else if (tag === 18) item = reader.nested(readKeyValue);
    else previous = reader.nested(readKeyValue);
  }
  return { kind, item: item!, previous };
}

function readKeyValue(reader: ProtoReader): KeyValue {
  const item = {
    key: EMPTY as Buffer,
    value: EMPTY as Buffer,
    createRevision: 0,
    modRevision: 0,
    version: 0,
    lease: 0n,
  };
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    if (tag === 10) item.key = reader.bytes();
    else if (tag === 16) item.createRevision = reader.integer();
    else if (tag === 24) item.modRevision = reader.integer();
    else if (tag === 32) item.version = reader.integer();
    else if (tag === 42) item.value = reader.bytes();
    else item.lease = reader.bigint();
  }
  return item;
}
