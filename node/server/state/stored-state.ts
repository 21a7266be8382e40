/**
 * Initializes and inspects the state in a data directory, on behalf of the storage layer. That layer holds the rows
 * (RocksDB key-value pairs), but only the store can interpret them.
 */

import type { StateOrigin } from '../../data-directory/data-directory.ts';
import type { BootstrapRecord, LogPosition, SnapshotHeader } from '../../data-directory/types.ts';
import { INITIAL_FORMAT } from '../../formats/data-formats.ts';
import { type Entry, EntryKind } from '../../raft/types.ts';
import { decodeProposal } from '../../store/codec/index.ts';
import {
  bootstrapRows,
  type Engine,
  type EngineReader,
  formatFor,
  isDeleteInProgress,
  readMeta,
  recoveryOperations,
  restoredRows,
  standbyRows,
} from '../../store/engine/index.ts';
import { OFFLINE_OPTIONS, Store } from '../../store/store.ts';
import type { Membership } from '../../store/types.ts';

const TAIL_BATCH_ENTRIES = 1000;

/** Turns the engine's existing rows, if any, into the initial state of a cluster. */
export async function initializeState(engine: Engine, origin: StateOrigin): Promise<void> {
  if (origin.kind === 'Recovery') {
    const { clusterId } = origin.record;
    await applyTail(engine, origin.tail);
    await engine.write(await recoveryOperations(engine, { clusterId, survivorId: origin.memberId }));
    return;
  }
  const { record } = origin;
  const membership = initialMembership(record);
  const { clusterId, restoredAtMs } = record;
  const format = formatFor(membership, INITIAL_FORMAT);
  if (record.snapshotPath !== null)
    await engine.write(await restoredRows(engine, { clusterId, membership }, restoredAtMs));
  else if (record.isStandby) await engine.write(standbyRows({ clusterId, membership }));
  else await engine.write(bootstrapRows({ clusterId, membership, format }));
}

export async function describeState(reader: EngineReader): Promise<LogPosition & { readonly membership: Membership }> {
  const { applied, cluster } = await readMeta(reader);
  return { index: applied.index, term: applied.term, membership: cluster.membership };
}

/**
 * The snapshot header for this state. Null while a large delete is still creating its per-key events, because a
 * snapshot must contain them all.
 */
export async function snapshotHeaderOf(reader: EngineReader): Promise<SnapshotHeader | null> {
  if (await isDeleteInProgress(reader)) return null;
  const { applied, cluster } = await readMeta(reader);
  const { format, clusterId, membership } = cluster;
  return { format, clusterId, index: applied.index, term: applied.term, membership, revision: applied.revision };
}

/**
 * For a quorum recovery or a salvage: applies the unapplied entries of the old log. Membership changes are
 * skipped, because the new cluster has its own members.
 */
export async function applyTail(engine: Engine, tail: readonly Entry[]): Promise<void> {
  const store = await Store.open(engine, OFFLINE_OPTIONS);
  for (let from = 0; from < tail.length;) {
    const batch = tail.slice(from, from + TAIL_BATCH_ENTRIES);
    const results = await store.apply(
      batch.map(({ index, term, kind, data }) => {
        const isVoid = kind === EntryKind.Configuration || data.length === 0;
        return { index, term, isConfiguration: false, proposal: isVoid ? null : decodeProposal(data) };
      }),
    );
    // The store may end a large batch early.
    from += results.length;
  }
  await store.settle();
  await store.writeBack();
  store.close();
}

function initialMembership({ founders, learnerIds = [], etcdCluster }: BootstrapRecord): Membership {
  const members = [...founders].sort((a, b) => a.id - b.id);
  const ids = members.map(({ id }) => id);
  return {
    configIndex: 1,
    lastMemberId: Math.max(...ids),
    members,
    voters: ids.filter((id) => !learnerIds.includes(id)),
    leaving: null,
    ...(etcdCluster && { etcdCluster }),
  };
}
