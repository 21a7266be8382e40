/** Stores the pending range tombstones, so that their conversion resumes after a restart (range-tombstones.ts). */
import { readAuthorship, writeAuthorship } from '../../codec/authorship-codec.ts';
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { partitionPoint } from '../../keys/partition-point.ts';
import { BlockCounts, encodeBlocks, readBlocks } from '../block-counts.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import {
  positionOfRangeTombstone,
  rangeTombstoneKey,
  rangeTombstoneTable,
  tombstoneCountsKey,
  tombstoneCountsTable,
} from '../layout/row-keys.ts';
import type { Position } from '../layout/row-values.ts';
import { PendingTombstones, type RangeTombstone, type TombstoneCounts } from './pending-tombstones.ts';

const PAGE = { pageRows: 1000, pageBytes: 1 << 20 };
/** A flag that is stored in the same integer as `nextSub`, above its 32 bits. */
const HAS_AUTHOR = 2 ** 32;

export function putRangeTombstone({ keys, first, next, nextSub, authorship }: RangeTombstone): EngineOperation {
  const writer = new ByteWriter(32 + keys.key.length + next.length + (keys.rangeEnd?.length ?? 0));
  writer.varint(nextSub + (authorship === null ? 0 : HAS_AUTHOR));
  if (authorship !== null) writeAuthorship(writer, authorship);
  writer.bytes(next);
  writer.bytes(keys.key);
  writer.raw(keys.rangeEnd!);
  return { kind: 'Put', key: rangeTombstoneKey(first), value: writer.finish() };
}

export function putCounts({ first, counts }: TombstoneCounts): EngineOperation {
  const blocks = new Map(counts.blocks.map(({ from, count }) => [from, count]));
  return { kind: 'Put', key: tombstoneCountsKey(first), value: encodeBlocks(blocks) };
}

export async function readRangeTombstones(reader: EngineReader): Promise<PendingTombstones> {
  const all: TombstoneCounts[] = [];
  for await (const rows of reader.pages(tombstoneCountsTable(), PAGE)) {
    for (const { key, value } of rows) {
      const blocks = new Map<string, number>();
      readBlocks(value, blocks);
      const counts = new BlockCounts([...blocks].map(([from, count]) => ({ from, count, last: null })));
      all.push({ first: positionOfRangeTombstone(key), counts });
    }
  }
  const tombstones: RangeTombstone[] = [];
  for await (const rows of reader.pages(rangeTombstoneTable(), PAGE)) {
    for (const { key, value } of rows) {
      const fields = new ByteReader(value);
      const numbered = fields.varint();
      const authorship = numbered < HAS_AUTHOR ? null : readAuthorship(fields);
      const next = fields.bytes();
      const keys = { key: fields.bytes(), rangeEnd: fields.rest() };
      const first = positionOfRangeTombstone(key);
      const counts = all[partitionPoint(all, (one) => !isAfter(one.first, first)) - 1]!;
      tombstones.push({ keys, first, next, nextSub: numbered % HAS_AUTHOR, counts, authorship });
    }
  }
  return new PendingTombstones(tombstones);
}

function isAfter(one: Position, other: Position): boolean {
  return one.revision > other.revision || (one.revision === other.revision && one.sub > other.sub);
}
