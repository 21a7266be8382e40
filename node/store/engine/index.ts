/** The rows in the storage engine, their layout, and the views through which the store reads them. */

export { redactEntry, redactRows } from './backup-redaction.ts';
export type {
  Engine,
  EngineBacklog,
  EngineOperation,
  EngineReader,
  EngineSnapshot,
  KeyRange,
  PageOptions,
  ReclaimOptions,
  RequestLifetime,
  Row,
  ScanOptions,
} from './engine.ts';
export {
  bootstrapRows,
  formatFor,
  keepRevisionsRow,
  raisedRevision,
  recoveryOperations,
  restoredRows,
  standbyRows,
} from './initial-state.ts';
export { readRangeTombstones } from './large-deletes/tombstone-rows.ts';
export { putAuth, readAuth } from './layout/auth-row.ts';
export { isIndexed, SPARSE_INDEX_FORMAT } from './layout/indexed-events.ts';
export { LINEAGE_ROW, lineageInRow } from './layout/lineage-row.ts';
export { type Applied, isDeleteInProgress, putApplied, putCluster, readMeta } from './layout/meta.ts';
export { readReplication } from './layout/replication-rows.ts';
export { newestRecordedTime, type RecordedTime, recordedTimes, SAMPLING_INTERVAL_MS } from './layout/revision-times.ts';
export {
  attachmentKey,
  attachmentTable,
  currentKey,
  currentTable,
  historyKey,
  indexKey,
  keyOfAttachment,
  keyOfCurrent,
  leaseKey,
  leaseOfAttachment,
  leaseOfKey,
  leaseTable,
  metaKey,
  metaTable,
  positionOfHistory,
  SMALL_ROWS_FROM,
  storedResultTable,
} from './layout/row-keys.ts';
export {
  decodeAuthorship,
  decodeCurrent,
  decodeEvent,
  decodeLease,
  encodeCurrent,
  encodeEvent,
  encodeIndex,
  encodeLease,
  type Position,
  putEvent,
  type StoredEvent,
  toVersion,
  type Version,
} from './layout/row-values.ts';
export { THRESHOLDS, type Thresholds } from './thresholds.ts';
export { operationBytes } from './write-buffer.ts';
