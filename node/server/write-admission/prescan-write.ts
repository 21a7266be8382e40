/** Does a write's long scans in its client's turns, before the write enters the log (store/apply/prescan.ts). */

import type { ClientRequest } from '../../admission/client-request.ts';
import {
  mayMeasureLong,
  prescanComparisons,
  prescanResult,
  previousValuesFit,
  type ReadSet,
} from '../../store/apply/index.ts';
import type { Thresholds } from '../../store/engine/index.ts';
import type { Prescan, Txn } from '../../store/types.ts';
import type { WriteOptions } from '../api/types.ts';

/** The cost (write-cost.ts) of scanning one slice while an entry is applied. */
const SLICE_COST = 256 << 10;
/** Each further round reads only the changes since the previous one. */
const MAX_ROUNDS = 5;

export type PrescanDependencies = {
  readonly request: ClientRequest;
  readonly thresholds: Thresholds;
  /** Runs a paced read on a snapshot of the store. */
  readonly dryRun: <T>(read: (readSet: ReadSet) => Promise<T>) => Promise<T>;
};

export async function prescanWrite(
  txn: Txn,
  isResultStored: boolean,
  { request, thresholds: { maxShortScanSlices, maxResultBytes }, dryRun }: PrescanDependencies,
): Promise<Pick<WriteOptions, 'prescan' | 'scanCost'>> {
  const counted = async <T>(read: () => Promise<T>): Promise<[result: T, slices: number]> => {
    const before = request.slices;
    return [await read(), request.slices - before];
  };
  const [{ compared, resultBytes, resultSlices, needsVerdict }, allSlices] = await counted(() =>
    dryRun(async (readSet) => {
      const { path, ...compared } = await prescanComparisons(readSet, txn);
      const [resultBytes, resultSlices] = await counted(() => prescanResult(readSet, txn, path, isResultStored));
      // A concurrent write can select another branch. A mere risk does not justify losing the stored result, though,
      // or deleting values that the response cannot return.
      const needsVerdict =
        resultSlices > maxShortScanSlices ||
        (!isResultStored && mayMeasureLong(readSet, txn) && (await previousValuesFit(readSet, txn)));
      return { compared, resultBytes, resultSlices, needsVerdict };
    }),
  );
  const storedBytes = isResultStored ? resultBytes : 0;
  if (allSlices <= maxShortScanSlices && !needsVerdict) return { scanCost: allSlices * SLICE_COST + storedBytes };
  const verdict = resultBytes > maxResultBytes ? 'TooLarge' : 'Fits';
  const result = needsVerdict ? verdict : 'Unmeasured';
  let prescan: Prescan = { ...compared, result };
  let slices = allSlices;
  for (let round = 1; round < MAX_ROUNDS && slices > maxShortScanSlices; round += 1) {
    [prescan, slices] = await counted(() =>
      dryRun(async (readSet): Promise<Prescan> => {
        readSet.prescan = prescan;
        const { revision, firstFailures } = await prescanComparisons(readSet, txn);
        return { revision, firstFailures, result };
      }),
    );
  }
  return {
    prescan,
    scanCost: slices * SLICE_COST + (result === 'Unmeasured' ? resultSlices * SLICE_COST + storedBytes : 0),
  };
}
