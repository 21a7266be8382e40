/** Builds a plain range read: complete, sorted by key and unfiltered. Other reads override its fields. */
import type { Keys } from '../keys/types.ts';
import type { Range } from './types.ts';

/** A read of all keys in a range, in key order. */
export type PlainRange = Range & {
  readonly sort: null;
  readonly minModRevision: 0;
  readonly maxModRevision: null;
  readonly minCreateRevision: 0;
  readonly maxCreateRevision: null;
};

/** @param revision the revision to read at; 0 means the newest */
export function rangeOf({ key, rangeEnd }: Keys, revision = 0): PlainRange {
  return {
    kind: 'Range',
    key,
    rangeEnd,
    revision,
    limit: null,
    sort: null,
    keysOnly: false,
    countOnly: false,
    minModRevision: 0,
    maxModRevision: null,
    minCreateRevision: 0,
    maxCreateRevision: null,
  };
}
