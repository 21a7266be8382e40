/** Executes entries: transactions, leases, large deletes and replication. */

export { keyTextOf, type ReadSet } from './batch/read-set.ts';
export { rangeComparesOf } from './operations/range-comparisons.ts';
export {
  asTxn,
  mayMeasureLong,
  namesRange,
  prescanComparisons,
  prescanRefusal,
  prescanResult,
  previousValuesFit,
} from './prescan.ts';
export type { UnreadResponse, WaitingClients } from './responses.ts';
export { MAX_LEASE_TTL_SECONDS, validate } from './validate.ts';
