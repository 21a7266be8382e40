/**
 * Repeats what another store has done, revision by revision and under the same numbers, so that its clients can go on here: a key keeps
 * its versions, and a watch its place.
 */
import { failed } from '../errors.ts';
import { REVISION_GAP } from '../initial-state.ts';
import { currentKey } from '../rows/row-keys.ts';
import type { Failed, Follow, FollowResult, KeyEvent, LeaseId, Replay } from '../types.ts';
import { buffersOf, deleteMany, KEYS_PER_PIECE } from './delete-many.ts';
import type { Draft } from './draft.ts';

/**
 * Whether the command deletes so many keys that their events are not held in memory. All members must come to the same answer, so it
 * depends on the command alone.
 */
export function isLargeDelete({ events }: Replay): boolean {
  return events.length > KEYS_PER_PIECE && events.every(({ kind }) => kind === 'Delete');
}

export function executeFollow(draft: Draft, { source, revision, mayLack, auth }: Follow): FollowResult | Failed {
  // Whoever asks again must hear that it has happened: taken for a refusal, the source would go on beside this store.
  if (source === null && draft.followed === null) return { kind: 'Follow', revision: draft.revision };
  if (revision !== null && revision !== draft.revision) {
    return failed('revision_mismatch', `the store is at revision ${draft.revision}, not at ${revision}`);
  }
  // Users that come late must not have a store follow again that has taken over: its source takes no writes either.
  if (source !== null && auth !== null && revision === null && draft.followed !== source) {
    return failed('follower', `this cluster does not follow cluster ${source}, and takes no users of it`);
  }
  draft.followed = source;
  if (auth !== null) draft.auth = auth;
  if (source === null) {
    // Nobody has counted leases here, and their holders come from another cluster: they need the time to say that they are there.
    draft.leases.renewAll();
    if (mayLack) {
      draft.revision += REVISION_GAP;
      draft.compactedRevision = draft.revision;
    }
  }
  return { kind: 'Follow', revision: draft.revision };
}

export async function executeReplay(draft: Draft, replay: Replay, index: number): Promise<FollowResult | Failed> {
  const { source, previous, revision, compactedRevision, leases, endedLeases } = replay;
  if (draft.followed !== source) {
    const followed = draft.followed === null ? 'no other' : `cluster ${draft.followed}`;
    return failed('follower', `this cluster follows ${followed}, and was told what cluster ${source} did`);
  }
  if (draft.revision < previous) {
    return failed('revision_mismatch', `revision ${previous} comes first: the store is at ${draft.revision}`);
  }
  for (const { id, ttlSeconds } of leases) {
    if (draft.leases.get(id) === null) draft.leases.set({ id, ttlSeconds, remainingSeconds: ttlSeconds, epoch: index });
  }
  if (revision > draft.revision) {
    const foreign = findForeign(draft, replay);
    if (foreign !== null) {
      const key = JSON.stringify(foreign.toString());
      return failed(
        'revision_mismatch',
        `the two have another history: of ${key}, revision ${revision} does not follow`,
      );
    }
    draft.revision = revision - 1;
    if (isLargeDelete(replay)) await deleteLarge(draft, replay);
    else for (const event of replay.events) repeat(draft, event);
    // Where nothing was left to do, the revision is reached all the same.
    if (!draft.hasWritten) draft.revision = revision;
  }
  if (compactedRevision <= draft.readRevision) {
    draft.compactedRevision = Math.max(draft.compactedRevision, compactedRevision);
  }
  for (const id of endedLeases) await endIfUnused(draft, id);
  return { kind: 'Follow', revision: draft.readRevision };
}

/** The first key whose event cannot come after what is known of it: the two stores do not have the same history then. */
function findForeign(draft: Draft, replay: Replay): Buffer | null {
  if (isLargeDelete(replay)) return null;
  // A transaction of etcd may change a key twice.
  const changed = new Set<string>();
  for (const event of replay.events) {
    const { key } = event.item;
    const keyText = key.toString('latin1');
    if (!changed.has(keyText) && !follows(draft, event)) return key;
    changed.add(keyText);
  }
  return null;
}

/** Whether the event can come after what is known of its key. Versions between the two may be compacted there. */
function follows(draft: Draft, { kind, item }: KeyEvent): boolean {
  const present = draft.version(item.key);
  if (present === null || kind === 'Delete') return true;
  return item.createRevision === present.createRevision && item.version > present.version;
}

function repeat(draft: Draft, { kind, item }: KeyEvent): void {
  const { key, value, lease } = item;
  if (kind === 'Put') draft.put(key, value, draft.leases.get(lease) === null ? 0n : lease, item);
  // The version that it deletes may be compacted.
  else if (draft.version(key) !== null) draft.delete(key);
}

async function deleteLarge(draft: Draft, { events }: Replay): Promise<void> {
  const keyTexts = [...new Set(events.map(({ item }) => item.key.toString('latin1')))].sort();
  const present: string[] = [];
  for (let start = 0; start < keyTexts.length; start += KEYS_PER_PIECE) {
    const piece = keyTexts.slice(start, start + KEYS_PER_PIECE);
    const rows = await draft.reader.getMany(buffersOf(piece).map(currentKey));
    for (const keyText of draft.notTombstoned(piece.filter((_, n) => rows[n] !== null))) present.push(keyText);
  }
  if (present.length > 0) await deleteMany(draft, present);
}

/** A key may still be attached where the source has granted the lease anew meanwhile. */
async function endIfUnused(draft: Draft, id: LeaseId): Promise<void> {
  if (draft.leases.get(id) === null) return;
  const attached = draft.notTombstoned(await draft.leases.keyTextsOf([id]));
  if (attached.length === 0) draft.leases.remove(id);
}
