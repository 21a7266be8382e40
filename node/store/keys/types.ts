/** A single key, or the range [key, rangeEnd). A `rangeEnd` of one zero byte means all keys from `key` on. */
export type Keys = { readonly key: Buffer; readonly rangeEnd: Buffer | null };

/** A positive int64, or 0n for no lease. */
export type LeaseId = bigint;

export type KeyValue = {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly createRevision: number;
  readonly modRevision: number;
  /** The number of puts since the key was created, starting at 1. A delete resets it. */
  readonly version: number;
  readonly lease: LeaseId;
};

export type KeyEvent = {
  readonly kind: 'Put' | 'Delete';
  /** The version that was put. For a delete its value is empty, and its version and createRevision are 0. */
  readonly item: KeyValue;
};
