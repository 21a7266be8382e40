/** Encodes `mvccpb.KeyValue` and `mvccpb.Event` directly from the store's results. */
import type { KeyValue, WatchedEvent } from '../../store/types.ts';
import type { ProtoWriter } from './writer.ts';

export function encodeKeyValue(writer: ProtoWriter, field: number, item: KeyValue): void {
  const end = writer.position;
  writeKeyValue(writer, item);
  writer.message(field, end);
}

/** Writes the fields of a `mvccpb.KeyValue`. */
export function writeKeyValue(writer: ProtoWriter, item: KeyValue): void {
  writer.bigint(6, item.lease);
  writer.bytes(5, item.value);
  writer.integer(4, item.version);
  writer.integer(3, item.modRevision);
  writer.integer(2, item.createRevision);
  writer.bytes(1, item.key);
}

export function encodeKeyValues(writer: ProtoWriter, field: number, items: readonly KeyValue[]): void {
  for (let n = items.length - 1; n >= 0; n -= 1) encodeKeyValue(writer, field, items[n]!);
}

const DELETE = 1;

export function encodeEvents(writer: ProtoWriter, field: number, events: readonly WatchedEvent[]): void {
  for (let n = events.length - 1; n >= 0; n -= 1) {
    const { kind, item, previous } = events[n]!;
    const end = writer.position;
    if (previous !== null) encodeKeyValue(writer, 3, previous);
    encodeKeyValue(writer, 2, item);
    if (kind === 'Delete') writer.integer(1, DELETE);
    writer.message(field, end);
  }
}
