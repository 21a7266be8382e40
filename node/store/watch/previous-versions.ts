/** Looks up the previous versions for a batch of events. The versions can be large even if the events are small. */

import type { WatchBatch } from '../commands/types.ts';
import type { ReadView } from '../engine/store-view.ts';
import { versionsAt } from '../history/history.ts';
import type { KeyValue } from '../keys/types.ts';
import { dataBytesOf, QueuedBatch, type QueuedEvent } from './queued-batch.ts';

/** The sizes of versions are not known in advance, so reads start with one version and grow up to these numbers. */
const MAX_VERSIONS_PER_READ = 16;
const MAX_SMALL_VERSIONS_PER_READ = 128;

export type VersionSource = {
  readonly readView: ReadView;
  readonly compactedRevision: number;
  /** The last revision that may have a value larger than a few KiB. */
  readonly largeValueRevision: number;
  /** True while history cannot be read, because its engine is about to be replaced. */
  readonly isHeld: boolean;
};

/** Previous versions of a compacted revision are gone, so they are not looked up. */
export function needsLookup({ absent, position }: QueuedEvent, store: VersionSource): boolean {
  return absent !== null && position.revision > store.compactedRevision;
}

/**
 * @param maxBytes the total size of previous versions at which the batch ends
 * @returns the batch, and the remainder that did not fit. Null if the store is held.
 */
export async function withPreviousVersions(
  queued: QueuedBatch,
  store: VersionSource,
  maxBytes: number,
): Promise<{ readonly batch: WatchBatch; readonly rest: QueuedBatch | null } | null> {
  if (store.isHeld) return null;
  const wanted = queued.events.filter((event) => needsLookup(event, store));
  const versions = await readVersions(wanted, store, maxBytes);
  const events = queued.events.map((one) =>
    versions.has(one) ? { ...one.event, previous: versions.get(one) ?? null } : one.event,
  );
  const next = wanted[versions.size];
  if (next === undefined) return { batch: { ...queued.batch, events }, rest: null };
  // Split a revision only if the batch has no complete one.
  const revisionStart = queued.events.findIndex(({ position }) => position.revision === next.position.revision);
  const end = revisionStart > 0 ? revisionStart : queued.events.indexOf(next);
  const batch = { revision: events[end - 1]!.item.modRevision, events: events.slice(0, end) };
  const rest = new QueuedBatch(queued.events.slice(end));
  rest.isContinued = queued.isContinued;
  return { batch: revisionStart > 0 ? batch : { ...batch, isContinued: true }, rest };
}

/** Reads the versions in order, until they reach `maxBytes` or a snapshot starts to replace the store. */
async function readVersions(
  wanted: readonly QueuedEvent[],
  store: VersionSource,
  maxBytes: number,
): Promise<ReadonlyMap<QueuedEvent, KeyValue | null>> {
  const versions = new Map<QueuedEvent, KeyValue | null>();
  const areSmall = wanted.every(({ absent }) => absent!.revision > store.largeValueRevision);
  let bytes = 0;
  while (versions.size < wanted.length && !store.isHeld) {
    const count = areSmall ? MAX_SMALL_VERSIONS_PER_READ : Math.min(versions.size + 1, MAX_VERSIONS_PER_READ);
    const events = wanted.slice(versions.size, versions.size + count);
    const found = await store.readView(({ reader }) =>
      versionsAt(
        reader,
        events.map(({ absent }) => absent!),
      ),
    );
    for (const [n, version] of found.entries()) {
      versions.set(events[n]!, version);
      bytes += version === null ? 0 : dataBytesOf(version);
      if (bytes >= maxBytes) return versions;
    }
  }
  return versions;
}
