/**
 * Reads what is needed to split a range tombstone around many keys. Each key opens a *hole*: its row and some following
 * ones are converted to events. The rows between two holes remain under a smaller tombstone.
 *
 * An event's position follows from the number of rows before it. The tombstone has that number for each block of keys
 * (engine/block-counts.ts), so only the rows from the start of a key's block are read. All blocks are read
 * concurrently, because each round trip to the engine delays later entries by an iteration of the event loop.
 */

import { blockAt } from '../engine/block-counts.ts';
import type { RangeTombstone } from '../engine/large-deletes/pending-tombstones.ts';
import type { Version } from '../engine/layout/row-values.ts';
import { firstPage, type RowSource } from '../engine/sources/row-source.ts';
import { keyAfter } from '../keys/key-range.ts';

/** Consecutive rows to convert. They start at or after `key`, and their events are numbered from `sub`. */
export type Hole = { readonly key: Buffer; readonly sub: number; readonly versions: Version[] };

export type Split = {
  readonly holes: readonly Hole[];
  /** The parts of the tombstone that remain, in key order. */
  readonly remainder: readonly RangeTombstone[];
};

/** The keys that lie in one block, which starts at `from`. */
type Group = { readonly from: Buffer; readonly keys: Buffer[] };

const PAGE = { descending: false, pageRows: 1000 };

/**
 * @param rows the tombstone's own rows
 * @param keys sorted and distinct, at least one, and none before `tombstone.next`
 * @param rowsPerKey how many rows to convert for each key, at least 1
 */
export async function readSplit(
  tombstone: RangeTombstone,
  rows: RowSource,
  keys: readonly Buffer[],
  rowsPerKey: number,
): Promise<Split> {
  const groups = groupByBlock(tombstone, keys);
  const found = await Promise.all(
    groups.map(async (group, n) => {
      const end = groups[n + 1]?.keys[0] ?? tombstone.keys.rangeEnd!;
      const [rowsToBlock, rowsInBlock, holes] = await Promise.all([
        countBetween(rows, groups[n - 1]?.from ?? tombstone.next, group.from),
        countBetween(rows, group.from, group.keys[0]!),
        readHoles(rows, group.keys, end, rowsPerKey),
      ]);
      return { rowsToBlock, rowsInBlock, holes };
    }),
  );
  let blockSub = tombstone.nextSub;
  const holes = found.flatMap(({ rowsToBlock, rowsInBlock, holes }) => {
    blockSub += rowsToBlock;
    return holes.map((hole) => ({ ...hole, sub: blockSub + rowsInBlock + hole.sub }));
  });
  const last = holes.at(-1)!.versions.at(-1);
  const rest = last && (await firstPage(rows, { key: keyAfter(last.key), rangeEnd: tombstone.keys.rangeEnd }, 1));
  return { holes, remainder: partsBetween(tombstone, holes, rest !== undefined && rest.length > 0) };
}

function groupByBlock({ next, counts }: RangeTombstone, keys: readonly Buffer[]): Group[] {
  const { blocks } = counts.counts;
  const byBlock = Map.groupBy(keys, (key) => blockAt(blocks, key.toString('latin1')));
  return [...byBlock].map(([at, keys]) => {
    const from = Buffer.from(blocks[at]!.from, 'latin1');
    return { from: from.compare(next) > 0 ? from : next, keys };
  });
}

async function countBetween(rows: RowSource, key: Buffer, rangeEnd: Buffer): Promise<number> {
  // As the end of a range, the smallest key would mean "all keys".
  return key.equals(rangeEnd) ? 0 : rows.count({ key, rangeEnd });
}

/**
 * The holes for the keys of one block, numbered from 0. The last one also gets the rows that the others leave unused,
 * so that puts in key order find their next keys converted.
 */
async function readHoles(rows: RowSource, keys: readonly Buffer[], end: Buffer, rowsPerKey: number): Promise<Hole[]> {
  const key = keys.at(-1)!;
  const maxRows = rowsPerKey * keys.length;
  const [{ holes, rowCount }, following] = await Promise.all([
    readInnerHoles(rows, keys, rowsPerKey),
    firstPage(rows, { key, rangeEnd: end }, maxRows),
  ]);
  const unused = holes.reduce((left, { versions }) => left - versions.length, maxRows);
  return [...holes, { key, sub: rowCount, versions: following.slice(0, unused) }];
}

/** The holes for all keys but the last, and the number of rows from the first key to the last. Takes one scan. */
async function readInnerHoles(
  rows: RowSource,
  keys: readonly Buffer[],
  rowsPerKey: number,
): Promise<{ readonly holes: Hole[]; readonly rowCount: number }> {
  const holes: Hole[] = [];
  let rowCount = 0;
  if (keys.length === 1) return { holes, rowCount };
  for await (const page of rows.pages({ key: keys[0]!, rangeEnd: keys.at(-1)! }, PAGE)) {
    for (const version of page) {
      while (keys[holes.length]!.compare(version.key) <= 0) {
        holes.push({ key: keys[holes.length]!, sub: rowCount, versions: [] });
      }
      const { versions } = holes.at(-1)!;
      if (versions.length < rowsPerKey) versions.push(version);
      rowCount += 1;
    }
  }
  for (const key of keys.slice(holes.length, -1)) holes.push({ key, sub: rowCount, versions: [] });
  return { holes, rowCount };
}

/**
 * A part without rows gets no tombstone: tombstones are stored by the position of their first event, so an empty one
 * would collide with the next.
 */
function partsBetween(tombstone: RangeTombstone, holes: readonly Hole[], hasRowsAtEnd: boolean): RangeTombstone[] {
  const { keys, first } = tombstone;
  // The first part stays if it has any rows, even converted ones, because only the tombstone hides them.
  const parts = holes[0]!.sub > first.sub ? [{ ...tombstone, keys: { key: keys.key, rangeEnd: holes[0]!.key } }] : [];
  const after = holes.flatMap(({ sub, versions }, n) => {
    const following = holes[n + 1];
    const nextSub = sub + versions.length;
    const last = versions.at(-1);
    if (last === undefined || !(following === undefined ? hasRowsAtEnd : following.sub > nextSub)) return [];
    return [partOf(tombstone, keyAfter(last.key), nextSub, following?.key ?? keys.rangeEnd!)];
  });
  return [...parts, ...after];
}

/** The tombstone for the keys in [next, rangeEnd), which have no events yet. */
export function partOf(tombstone: RangeTombstone, next: Buffer, nextSub: number, rangeEnd: Buffer): RangeTombstone {
  const first = { revision: tombstone.first.revision, sub: nextSub };
  return { ...tombstone, keys: { key: next, rangeEnd }, first, next, nextSub };
}
