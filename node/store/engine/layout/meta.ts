/**
 * The store's metadata rows (RocksDB key-value pairs): one with the cluster's identity, and one with the applied index
 * and counters. The applied-index row is written atomically with the data of every batch.
 */

import { IDENTITY_FORMAT } from '../../../formats/data-formats.ts';
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { readMembership, writeMembership } from '../../codec/membership-codec.ts';
import type { AuthState } from '../../commands/auth-state.ts';
import { DamagedRecord } from '../../commands/errors.ts';
import type { Replication } from '../../commands/replication-state.ts';
import type { Membership, PrefixQuota } from '../../commands/types.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { putAlarm, readAlarms } from './alarms.ts';
import { putAuth, readAuth } from './auth-row.ts';
import { IDENTITY_ROW, putIdentity, withIdentity } from './identity-row.ts';
import { putQuotas, readQuotas } from './quotas-row.ts';
import { putReplication, readReplication } from './replication-rows.ts';
import { newestRecordedTime, type RecordedTime } from './revision-times.ts';
import { metaKey } from './row-keys.ts';

/** The number and size of the idempotent results stored in one retention period (apply/batch/idempotency.ts). */
export type ResultCount = { readonly keys: number; readonly sizeBytes: number };

export type Applied = {
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  readonly compactedRevision: number;
  readonly timeMs: number;
  readonly keyCount: number;
  readonly leaseCount: number;
  /** The retention period that `storedResults[0]` counts. `storedResults[1]` counts the previous period. */
  readonly generation: number;
  readonly storedResults: readonly [ResultCount, ResultCount];
};

export type Cluster = { readonly clusterId: string; readonly format: number; readonly membership: Membership };

export type Meta = {
  readonly applied: Applied;
  readonly cluster: Cluster;
  readonly auth: AuthState;
  /** The sorted IDs of the members that are marked corrupt (see `MarkCorrupt`). */
  readonly corrupt: readonly number[];
  /** The sorted IDs of the members that have the NOSPACE alarm (see `MarkOverQuota`). */
  readonly overQuota: readonly number[];
  readonly replication: Replication;
  /** The last recorded wall-clock time. */
  readonly noted: RecordedTime | null;
  /** Sorted by prefix. */
  readonly limits: readonly PrefixQuota[];
};

const VERSION = 1;
/**
 * The version of the applied-index row while a large delete is in progress. Earlier releases refuse to open a store
 * with this version, which is intended. They would treat deleted keys that still have rows as live
 * (range-tombstones.ts). They would also not roll back a partly written delete (prewritten-rows.ts).
 */
const VERSION_WHILE_DELETING = 2;
/** The version while the rows of live keys are missing, which only `undoPrewrittenRows` of this release restores. */
const VERSION_WHILE_REMOVING = 3;
const APPLIED = metaKey('applied');
const CLUSTER = metaKey('cluster');

export const appliedRowKey: Buffer = APPLIED;

export async function readMeta(engine: EngineReader): Promise<Meta> {
  const [applied, cluster, identity = null] = await engine.getMany([APPLIED, CLUSTER, IDENTITY_ROW]);
  if (!applied || !cluster) throw new DamagedRecord('the store has no metadata: it was never bootstrapped or restored');
  return {
    applied: decodeApplied(applied),
    cluster: decodeCluster(cluster, identity),
    auth: await readAuth(engine),
    ...(await readAlarms(engine)),
    replication: await readReplication(engine),
    noted: await newestRecordedTime(engine),
    limits: await readQuotas(engine),
  };
}

/** The rows that differ, except that of the applied index. */
export function changedMetaRows(
  before: Meta,
  { cluster, auth, corrupt, overQuota, replication, limits }: Meta,
): EngineOperation[] {
  const rows: EngineOperation[] = [];
  if (cluster !== before.cluster) rows.push(...clusterRows(cluster));
  if (auth !== before.auth) rows.push(putAuth(auth));
  if (corrupt !== before.corrupt) rows.push(putAlarm('corrupt', corrupt));
  if (overQuota !== before.overQuota) rows.push(putAlarm('over-quota', overQuota));
  if (replication !== before.replication) rows.push(...putReplication(replication));
  if (limits !== before.limits) rows.push(putQuotas(limits));
  return rows;
}

/** Whether a large delete was in progress when the metadata was written. */
export async function isDeleteInProgress(engine: EngineReader): Promise<boolean> {
  return ((await engine.get(APPLIED))?.[0] ?? VERSION) >= VERSION_WHILE_DELETING;
}

export async function isRemovalInProgress(engine: EngineReader): Promise<boolean> {
  return (await engine.get(APPLIED))?.[0] === VERSION_WHILE_REMOVING;
}

export function putAppliedWhileRemoving(applied: Applied): EngineOperation {
  const operation = putApplied(applied);
  operation.value[0] = VERSION_WHILE_REMOVING;
  return operation;
}

/** @param isDeleting whether a large delete has left rows that earlier releases would misread */
export function putApplied(applied: Applied, isDeleting: boolean = false): EngineOperation & { readonly kind: 'Put' } {
  const writer = new ByteWriter(64);
  writer.u8(isDeleting ? VERSION_WHILE_DELETING : VERSION);
  writer.varint(applied.index);
  writer.varint(applied.term);
  writer.varint(applied.revision);
  writer.varint(applied.compactedRevision);
  writer.varint(applied.timeMs);
  writer.varint(applied.keyCount);
  writer.varint(applied.leaseCount);
  writer.varint(applied.generation);
  for (const count of applied.storedResults) {
    writer.varint(count.keys);
    writer.varint(count.sizeBytes);
  }
  return { kind: 'Put', key: APPLIED, value: writer.finish() };
}

export function clusterRows(cluster: Cluster): EngineOperation[] {
  return cluster.format < IDENTITY_FORMAT
    ? [putCluster(cluster)]
    : [putCluster(cluster), putIdentity(cluster.membership)];
}

/** Sufficient only below `IDENTITY_FORMAT`. See `clusterRows`. */
export function putCluster(cluster: Cluster): EngineOperation {
  const writer = new ByteWriter(256);
  writer.u8(VERSION);
  writer.text(cluster.clusterId);
  writer.varint(cluster.format);
  writeMembership(writer, cluster.membership);
  return { kind: 'Put', key: CLUSTER, value: writer.finish() };
}

export function decodeApplied(row: Buffer): Applied {
  const reader = versioned(row, VERSION_WHILE_REMOVING);
  const applied: Applied = {
    index: reader.varint(),
    term: reader.varint(),
    revision: reader.varint(),
    compactedRevision: reader.varint(),
    timeMs: reader.varint(),
    keyCount: reader.varint(),
    leaseCount: reader.varint(),
    generation: reader.varint(),
    storedResults: [readCount(reader), readCount(reader)],
  };
  reader.end();
  return applied;
}

function decodeCluster(row: Buffer, identity: Buffer | null): Cluster {
  const reader = versioned(row, VERSION);
  const cluster = {
    clusterId: reader.text(),
    format: reader.varint(),
    membership: withIdentity(readMembership(reader), identity),
  };
  reader.end();
  return cluster;
}

function readCount(reader: ByteReader): ResultCount {
  return { keys: reader.varint(), sizeBytes: reader.varint() };
}

function versioned(row: Buffer, newest: number): ByteReader {
  const reader = new ByteReader(row);
  const version = reader.u8();
  if (version > newest)
    throw new DamagedRecord(`a metadata row has version ${version}, but this build supports up to ${newest}`);
  return reader;
}
