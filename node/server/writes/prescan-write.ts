/** Does a write's long scans in its client's turns, before the write enters the log (store/execute/prescan.ts). */

import type { ClientRequest } from '../../admission/client-request.ts';
import type { Draft } from '../../store/execute/draft.ts';
import { mayMeasureLong, prescanComparisons, prescanResult, previousValuesFit } from '../../store/execute/prescan.ts';
import { MAX_WRITE_RESULT_BYTES } from '../../store/reads/result-budget.ts';
import type { Prescan, Txn } from '../../store/types.ts';
import { RequestError } from '../request-error.ts';
import type { WriteOptions } from '../types.ts';

/** A scan of up to this many slices, or about 10,000 keys, is repeated when the entry is applied. It needs no new format. */
const MAX_SHORT_SCAN_SLICES = 12;
/** The cost (write-cost.ts) of scanning one slice while an entry is applied. */
const SLICE_COST = 256 << 10;
/** Each further round reads only the changes since the previous one. */
const MAX_ROUNDS = 5;

export type PrescanDependencies = {
  readonly request: ClientRequest;
  /** Runs a paced read on a snapshot of the store. */
  readonly dryRun: <T>(read: (draft: Draft) => Promise<T>) => Promise<T>;
  /** Adopts the data format for prescans. Rejects with `invalid_request` if a member does not support it. */
  readonly raiseFormat: () => Promise<void>;
};

export async function prescanWrite(
  txn: Txn,
  isResultStored: boolean,
  { request, dryRun, raiseFormat }: PrescanDependencies,
): Promise<Pick<WriteOptions, 'prescan' | 'scanCost'>> {
  const counted = async <T>(read: () => Promise<T>): Promise<[result: T, slices: number]> => {
    const before = request.slices;
    return [await read(), request.slices - before];
  };
  const [{ compared, resultBytes, resultSlices, needsVerdict }, allSlices] = await counted(() =>
    dryRun(async (draft) => {
      const { path, ...compared } = await prescanComparisons(draft, txn);
      const [resultBytes, resultSlices] = await counted(() => prescanResult(draft, path, isResultStored));
      // A concurrent write can select another branch. A mere risk does not justify losing the stored result, though,
      // or deleting values that the response cannot return.
      const needsVerdict =
        resultSlices > MAX_SHORT_SCAN_SLICES ||
        (!isResultStored && mayMeasureLong(draft, txn) && (await previousValuesFit(draft, txn)));
      return { compared, resultBytes, resultSlices, needsVerdict };
    }),
  );
  const storedBytes = isResultStored ? resultBytes : 0;
  if ((allSlices <= MAX_SHORT_SCAN_SLICES && !needsVerdict) || !(await isSupported(raiseFormat()))) {
    return { scanCost: allSlices * SLICE_COST + storedBytes };
  }
  const verdict = resultBytes > MAX_WRITE_RESULT_BYTES ? 'TooLarge' : 'Fits';
  const result = needsVerdict ? verdict : 'Unmeasured';
  let prescan: Prescan = { ...compared, result };
  let slices = allSlices;
  for (let round = 1; round < MAX_ROUNDS && slices > MAX_SHORT_SCAN_SLICES; round += 1) {
    [prescan, slices] = await counted(() =>
      dryRun(async (draft): Promise<Prescan> => {
        draft.prescan = prescan;
        const { revision, firstFailures } = await prescanComparisons(draft, txn);
        return { revision, firstFailures, result };
      }),
    );
  }
  return {
    prescan,
    scanCost: slices * SLICE_COST + (result === 'Unmeasured' ? resultSlices * SLICE_COST + storedBytes : 0),
  };
}

async function isSupported(raising: Promise<void>): Promise<boolean> {
  try {
    await raising;
    return true;
  } catch (error) {
    if (error instanceof RequestError && error.code === 'invalid_request') return false;
    throw error;
  }
}
