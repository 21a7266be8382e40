/** Converts a store's history to the `Replay` commands that reproduce it on a standby. */
import { positionOfHistory } from '../engine/layout/row-keys.ts';
import { decodeEvent, type StoredEvent } from '../engine/layout/row-values.ts';
import type { Store } from '../store.ts';
import type { LeaseId, Replay } from '../types.ts';
import type { MemoryEngine } from './memory-engine.ts';

const TTL_SECONDS = 60;

/** All events that remain in a store's history, oldest first. */
export async function historyOf(store: Store, engine: MemoryEngine): Promise<StoredEvent[]> {
  await store.settle();
  await store.writeBack();
  return engine.rows
    .filter(({ key }) => key[0] === 0x68)
    .map(({ key, value }) => decodeEvent(positionOfHistory(key), value));
}

/** @param source the cluster ID of the source */
export async function replaysOf(source: string, store: Store, engine: MemoryEngine): Promise<Replay[]> {
  const byRevision = Map.groupBy(await historyOf(store, engine), ({ item }) => item.modRevision);
  let previous = 1;
  const replays = [...byRevision].map(([revision, events]): Replay => {
    const ids = new Set(events.map(({ item }) => item.lease).filter((id) => id !== 0n));
    const leases = [...ids].map((id) => ({ id, ttlSeconds: TTL_SECONDS }));
    const { compactedRevision } = store;
    const replay = {
      ...replayOf(source, previous, revision),
      compactedRevision,
      events: events.map(({ kind, item }) => ({ kind, item })),
      leases,
    };
    previous = revision;
    return replay;
  });
  // Leases have no revisions, so their final state is sent last.
  const living = [...store.leases()];
  const named = new Set(replays.flatMap(({ leases }) => leases.map(({ id }) => id)));
  const endedLeases: LeaseId[] = [...named].filter((id) => store.lease(id) === null);
  const { compactedRevision } = store;
  return [
    ...replays,
    { ...replayOf(source, previous, store.revision), compactedRevision, leases: living, endedLeases },
  ];
}

export function replayOf(source: string, previous: number, revision: number): Replay {
  return { kind: 'Replay', source, previous, revision, compactedRevision: 0, events: [], leases: [], endedLeases: [] };
}
