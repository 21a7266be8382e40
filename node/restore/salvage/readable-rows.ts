/** Reads the rows (RocksDB key-value pairs) of a damaged engine, and skips the blocks that fail their checksums. */
import { DataDamaged } from '../../data-directory/errors.ts';
import type { EngineReader, KeyRange, Row } from '../../store/engine/index.ts';
import { keyAfter } from '../../store/keys/index.ts';

const PAGE_ROWS = 512;
const PAGE_BYTES = 1 << 20;
/** The search for the end of a gap distinguishes keys up to this much longer than the last readable one. */
const EXTRA_KEY_BYTES = 32;

/** Yields pages in key order. `onGap` receives each range whose rows are unknown. */
export async function* readableRows(
  reader: EngineReader,
  { from, to }: KeyRange,
  onGap: (gap: KeyRange) => void,
): AsyncGenerator<Row[]> {
  for (let next = from, limit = PAGE_ROWS; ;) {
    const page = await unlessDamaged(reader.scan({ from: next, to }, { limit, maxBytes: PAGE_BYTES }));
    if (page?.length === 0) return;
    if (page !== null) {
      yield page;
      next = keyAfter(page.at(-1)!.key);
      limit = Math.min(PAGE_ROWS, 2 * limit);
    } else if (limit > 1) limit = 1;
    else {
      const end = await endOfGap(reader, { from: next, to });
      onGap({ from: next, to: end });
      next = end;
    }
  }
}

export function unlessDamaged<T>(read: Promise<T>): Promise<T | null> {
  return read.catch((error: unknown) => {
    if (error instanceof DataDamaged) return null;
    throw error;
  });
}

/** Finds the next key at which a scan can start, by an exponential search over keys as numbers. */
async function endOfGap(reader: EngineReader, { from, to }: KeyRange): Promise<Uint8Array> {
  const digits = 2 * (Math.max(from.length, to.length) + EXTRA_KEY_BYTES);
  const numberOf = (key: Uint8Array): bigint => BigInt(`0x${Buffer.from(key).toString('hex').padEnd(digits, '0')}`);
  const end = numberOf(to);
  const keyOf = (at: bigint) => (at >= end ? to : Buffer.from(at.toString(16).padStart(digits, '0'), 'hex'));
  const isReadable = async (at: bigint): Promise<boolean> =>
    at >= end || (await unlessDamaged(reader.scan({ from: keyOf(at), to }, { limit: 1 }))) !== null;
  let bad = numberOf(from);
  let step = 1n;
  for (; !(await isReadable(bad + step)); step *= 2n) bad += step;
  for (step /= 2n; step > 0n; step /= 2n) if (!(await isReadable(bad + step))) bad += step;
  return keyOf(bad + 1n);
}
