import type { KeyEvent } from './types.ts';

const EMPTY = Buffer.alloc(0);

/** The watch event for a delete. */
export function deletionOf(key: Buffer, revision: number): KeyEvent {
  return {
    kind: 'Delete',
    item: { key, value: EMPTY, createRevision: 0, modRevision: revision, version: 0, lease: 0n },
  };
}
