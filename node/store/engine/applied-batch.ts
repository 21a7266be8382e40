/** What a batch of entries has changed, and the interface of the state that follows these changes. */

import type { CommittedEntry } from '../commands/types.ts';
import type { EngineOperation } from './engine.ts';
import type { UnlistedChanges } from './large-deletes/unlisted-changes.ts';
import type { Meta } from './layout/meta.ts';
import type { StoredEvent, Version } from './layout/row-values.ts';
import type { LeaseChanges } from './leases/lease-changes.ts';

/** An event with additional fields that are kept only in memory. */
export type AppliedEvent = {
  readonly event: StoredEvent;
  /** The key as a latin1 string, for use as a map key. */
  readonly keyText: string;
  readonly previous: Version | null;
};

/** The newest version of a key, or null if it is deleted. `keyText` is the key as a latin1 string. */
export type NewestVersion = { readonly keyText: string; readonly version: Version | null };

export type AppliedBatch = {
  readonly entries: readonly CommittedEntry[];
  /** The metadata after the batch. */
  readonly meta: Meta;
  readonly events: readonly AppliedEvent[];
  /** The final version of each key in `events`, and whether the key existed before the batch. */
  readonly versions: readonly (NewestVersion & { readonly wasStored: boolean })[];
  /** The changes of the last entry that were too large for `events`, if any. A cache must then start again. */
  readonly unlisted: UnlistedChanges | null;
  readonly leases: LeaseChanges;
  /** The rows of new idempotent results, by row key. */
  readonly storedResults: ReadonlyMap<string, Buffer>;
  /** All writes except the rows of `versions`, which a later batch may overwrite before they reach the engine. */
  readonly operations: readonly EngineOperation[];
  readonly deletedKeys: number;
  /** Whether a `RaiseRevision` took effect. */
  readonly hasRaisedRevision: boolean;
};

/** State that follows the applied entries. All of it changes in the synchronous step that makes a batch visible. */
export type DerivedState = { applied(batch: AppliedBatch): void };
