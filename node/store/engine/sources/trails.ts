/**
 * Finds the version of a key that was current at a past revision.
 *
 * Most keys have not changed since, so their newest version is the result. For a key that has changed, the search walks
 * back through history, in which each event points to the version that it replaced. A sparse index of events
 * (indexed-events.ts) shortens a long walk, and finds the keys that were deleted since.
 */

import { invariant } from '../../commands/errors.ts';
import type { EngineReader, Row } from '../engine.ts';
import { currentKey, historyKey, indexRangeOfKey, indexRangeOfKeyAfter, revisionOfIndex } from '../layout/row-keys.ts';
import {
  decodeCurrent,
  decodeEvent,
  decodeIndex,
  type Position,
  toVersion,
  type Version,
} from '../layout/row-values.ts';

export type KeyAt = { readonly key: Buffer; readonly revision: number };

/** The search for a key that existed at the revision. If `version` is null, it must walk back from `at`. */
export type Trail = KeyAt & { readonly at: Position; readonly version: Version | null };

/** Limits the trails that are followed at once, because each history row can have a value of the maximum size. */
export const HISTORY_READS = 64;
/** A walk that starts at an indexed event ends within this many steps. A longer one looks up such an event. */
const MAX_WALK_STEPS = 5;
/** Passing a larger value costs more than a lookup in the index, which needs an iterator. */
const MAX_PASSED_BYTES = 16 << 10;

/** The version of each key, possibly without its value, or null if the key did not exist. */
export async function readPastVersions(reader: EngineReader, reads: readonly KeyAt[]): Promise<(Version | null)[]> {
  const rows = await reader.getMany(reads.map(({ key }) => currentKey(key)));
  const trails = await Promise.all(
    reads.map((read, n) => trailOfKey(reader, read, rows[n] ? decodeCurrent(read.key, rows[n]) : null)),
  );
  return followTrails(reader, trails);
}

async function trailOfKey(reader: EngineReader, read: KeyAt, newest: Version | null): Promise<Trail | null> {
  const { key, revision } = read;
  const trail = newest && trailFrom(newest, revision);
  if (trail !== null && (trail.version !== null || isShortWalk(newest!, revision))) return trail;
  const indexed = await indexedTrail(reader, key, revision);
  return indexed === undefined ? trail : indexed;
}

/** Assumes that the key's puts are spread evenly over its lifetime. */
function isShortWalk({ createRevision, modRevision, version, valueBytes }: Version, revision: number): boolean {
  const laterPuts = ((version - 1) * (modRevision - revision)) / (modRevision - createRevision);
  return laterPuts <= MAX_WALK_STEPS && valueBytes <= MAX_PASSED_BYTES;
}

/** The trail from the newest version, or null if the key was created after the revision. */
export function trailFrom(newest: Version, revision: number): Trail | null {
  const { key, modRevision, sub, createRevision } = newest;
  if (createRevision > revision) return null;
  return { key, revision, at: { revision: modRevision, sub }, version: modRevision <= revision ? newest : null };
}

/** The trail from the key's first indexed event after the revision, or undefined if it has none. */
export async function indexedTrail(
  reader: EngineReader,
  key: Buffer,
  revision: number,
): Promise<Trail | null | undefined> {
  const [later] = await reader.scan(indexRangeOfKeyAfter(key, revision), { limit: 1, reverse: true });
  if (later === undefined) return undefined;
  if (decodeIndex(later.value).replaced !== null) return trailBefore(key, revision, later, null);
  const [earlier] = await reader.scan(indexRangeOfKey(key, revision), { limit: 1 });
  return trailBefore(key, revision, later, earlier ?? null);
}

/**
 * @param later the first indexed event after the revision
 * @param earlier the preceding indexed event, or null if there is none
 */
export function trailBefore(key: Buffer, revision: number, later: Row, earlier: Row | null): Trail | null {
  const { replaced } = decodeIndex(later.value);
  if (replaced !== null) {
    return replaced.createRevision > revision ? null : { key, revision, at: replaced.at, version: null };
  }
  // The first release wrote index rows without `replaced`, but it indexed every event. `earlier` is therefore the
  // key's last event at or before the revision.
  if (earlier === null) return null;
  const { isDelete, sub } = decodeIndex(earlier.value);
  return isDelete ? null : { key, revision, at: { revision: revisionOfIndex(earlier.key), sub }, version: null };
}

type Walk = { readonly n: number; readonly at: Position; readonly hasUsedIndex: boolean };

/** Follows all trails to their versions, in parallel. */
export async function followTrails(
  reader: EngineReader,
  trails: readonly (Trail | null)[],
): Promise<(Version | null)[]> {
  const versions = trails.map((trail) => trail?.version ?? null);
  let walks: Walk[] = [];
  for (const [n, trail] of trails.entries()) {
    if (trail?.version === null) walks.push({ n, at: trail.at, hasUsedIndex: false });
  }
  for (let steps = 1; walks.length > 0; steps += 1) {
    const rows = await reader.getMany(walks.map(({ at }) => historyKey(at.revision, at.sub)));
    const unfinished: Walk[] = [];
    const lookUps: Promise<Walk | null>[] = [];
    for (const [read, walk] of walks.entries()) {
      const { n, at } = walk;
      const trail = trails[n]!;
      const row = rows[read];
      invariant(row != null, () => `event ${at.revision}.${at.sub}, which a later one names, is not in history`);
      const event = decodeEvent(at, row);
      if (at.revision <= trail.revision) {
        versions[n] = toVersion(event);
        continue;
      }
      const next = event.previous;
      // A standby's first copy of a key can be any of its versions. The earlier ones never arrive.
      invariant(
        next !== null || event.item.version > 1,
        () => `event ${at.revision}.${at.sub} has no previous version`,
      );
      if (!walk.hasUsedIndex && (next === null || steps >= MAX_WALK_STEPS || row.length > MAX_PASSED_BYTES)) {
        lookUps.push(shorten(reader, trail, walk, next));
      } else if (next !== null) {
        unfinished.push({ ...walk, at: next });
      }
    }
    if (lookUps.length > 0) unfinished.push(...(await Promise.all(lookUps)).filter((walk) => walk !== null));
    walks = unfinished;
  }
  return versions;
}

/** Continues a walk where the index points, unless the walk has passed that event. Null if it cannot continue. */
async function shorten(reader: EngineReader, trail: Trail, walk: Walk, next: Position | null): Promise<Walk | null> {
  const shortcut = (await indexedTrail(reader, trail.key, trail.revision))?.at;
  const at = shortcut !== undefined && shortcut.revision < walk.at.revision ? shortcut : next;
  return at && { n: walk.n, at, hasUsedIndex: true };
}
