/** Past revisions: their events, their hashes and their compaction. */

export type { CompactionChecksum } from './compaction.ts';
export { changeOf, type HistoryPage, type KeyChange, type KeyHistory } from './key-history.ts';
export type { RangeHistoryPage } from './range-history.ts';
export { RECORD_BYTES } from './retained-size.ts';
export type { RevisionAt } from './revision-at.ts';
export { KeysDigest } from './state-hash.ts';
