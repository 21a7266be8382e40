/**
 * Applies the WAL entries that etcd's backend lacks. Quorate's store executes them, because it has the same semantics
 * as etcd. One difference remains: etcd checks alarms and permissions at apply time, and Quorate checks them earlier.
 * This file adds those checks.
 */

import { GrpcError } from '../../etcd/grpc/status.ts';
import { MalformedMessage } from '../../etcd/proto/reader.ts';
import { FORMAT, LARGE_TXN_FORMAT } from '../../formats/data-formats.ts';
import { clientIn } from '../../store/cluster/index.ts';
import { requiredFormatOf } from '../../store/commands/index.ts';
import { DEFAULT_TXN_OPERATIONS, txnSize } from '../../store/commands/txn-size.ts';
import { type Engine, putAuth } from '../../store/engine/index.ts';
import { OFFLINE_OPTIONS, Store } from '../../store/store.ts';
import type { Command, StoreErrorCode, TxnOperation } from '../../store/types.ts';
import { type Alarm, AlarmType, type Backend } from './backend.ts';
import { ImportRefused, LET_ETCD_REPLAY, NotReplayable } from './import-refused.ts';
import { type Caller, decodeRaftRequest, type Write } from './raft-request.ts';
import { ReplayedAuth } from './replayed-auth.ts';
import { EntryType, type WalEntry } from './wal.ts';

export type ReplayOptions = {
  readonly backend: Pick<Backend, 'alarms' | 'clusterVersion' | 'passwordlessUsers'>;
  /** etcd raises a shorter TTL to this value. */
  readonly minLeaseTtlSeconds: number;
  readonly signal: AbortSignal;
};

export type Replayed = {
  /** The indexes of the entries that raised the revision, by one each. */
  readonly writeIndexes: readonly number[];
  readonly revision: number;
  readonly keyCount: number;
  readonly leaseCount: number;
  readonly userCount: number;
  readonly alarms: readonly Alarm[];
};

/**
 * Errors with which etcd would have rejected the entry too. Any other error means that etcd applied a write that
 * Quorate's store cannot apply.
 */
const SHARED_FAILURES: readonly StoreErrorCode[] = [
  'compacted',
  'future_revision',
  'key_not_found',
  'lease_not_found',
  'lease_exists',
];

const BATCH_ENTRIES = 1000;
const BATCH_BYTES = 4 << 20;

/**
 * @param engine holds the converted backend
 * @throws ImportRefused
 */
export async function replay(
  engine: Engine,
  entries: AsyncIterable<WalEntry> | Iterable<WalEntry>,
  options: ReplayOptions,
): Promise<Replayed> {
  const store = await Store.open(engine, OFFLINE_OPTIONS);
  try {
    const replayer = new Replayer(store, options);
    for await (const entry of entries) {
      options.signal.throwIfAborted();
      if (entry.type === EntryType.Normal) await replayer.add(entry);
    }
    await replayer.flush();
    await store.settle();
    await store.writeBack();
    const { auth, alarms, writeIndexes } = replayer;
    await engine.write([putAuth(auth.state)]);
    const { keyCount, leaseCount } = store.stats();
    return { writeIndexes, revision: store.revision, keyCount, leaseCount, userCount: auth.state.users.length, alarms };
  } finally {
    store.close();
  }
}

/** The part of `replay` that needs no store. @throws ImportRefused */
export async function assertDecodable(entries: AsyncIterable<WalEntry>): Promise<void> {
  for await (const { index, type, data } of entries) {
    try {
      if (type === EntryType.Normal) decodeRaftRequest(data);
    } catch (error) {
      throw errorOfEntry(index, error);
    }
  }
}

class Replayer {
  readonly auth: ReplayedAuth;
  alarms: readonly Alarm[];
  readonly writeIndexes: number[] = [];
  readonly #store: Store;
  readonly #minLeaseTtlSeconds: number;
  #clusterVersion: string;
  #batch: { readonly walIndex: number; readonly command: Command }[] = [];
  #batchBytes = 0;

  constructor(store: Store, { backend, minLeaseTtlSeconds }: ReplayOptions) {
    this.#store = store;
    this.#minLeaseTtlSeconds = minLeaseTtlSeconds;
    this.#clusterVersion = backend.clusterVersion;
    this.auth = new ReplayedAuth(store.auth, backend.passwordlessUsers);
    this.alarms = backend.alarms;
  }

  async add({ index, data }: WalEntry): Promise<void> {
    try {
      const decoded = decodeRaftRequest(data);
      if (decoded === null) return;
      const { request, caller } = decoded;
      if (request.kind === 'ChangeAuth') {
        if (this.auth.allowsChanges(caller)) this.auth.change(request.change, this.#etcdMinor);
        else this.#assertDenied(caller);
      } else if (request.kind === 'ClusterVersion') this.#clusterVersion = request.version;
      else if (request.kind === 'Alarm') {
        const { alarm, isActive } = request;
        const others = this.alarms.filter(({ memberId, type }) => memberId !== alarm.memberId || type !== alarm.type);
        this.alarms = isActive ? [...others, alarm] : others;
      } else if (await this.#wasAdmitted(request, caller)) {
        for (const command of this.#commandsFor(request)) this.#batch.push({ walIndex: index, command });
      }
    } catch (error) {
      throw errorOfEntry(index, error);
    }
    this.#batchBytes += data.length;
    if (this.#batch.length >= BATCH_ENTRIES || this.#batchBytes >= BATCH_BYTES) await this.flush();
  }

  async flush(): Promise<void> {
    const store = this.#store;
    // The store may apply only the beginning of a batch.
    while (this.#batch.length > 0) {
      let { revision } = store;
      const results = await store.apply(
        this.#batch.map(({ command }, n) => ({
          index: store.appliedIndex + 1 + n,
          term: store.appliedTerm,
          isConfiguration: false,
          proposal: {
            origin: 0,
            sequence: 0,
            timeMs: 0,
            idempotency: null,
            proposer: clientIn(store.auth),
            command,
          },
        })),
      );
      for (const [n, result] of results.entries()) {
        if (result?.kind === 'Failed' && !SHARED_FAILURES.includes(result.code)) {
          throw notReplayable(this.#batch[n]!.walIndex, result.message);
        }
        if (result === null || !('revision' in result) || result.revision <= revision) continue;
        revision = result.revision;
        this.writeIndexes.push(this.#batch[n]!.walIndex);
      }
      this.#batch = this.#batch.slice(results.length);
    }
    this.#batchBytes = 0;
  }

  async #wasAdmitted(write: Write, caller: Caller): Promise<boolean> {
    const isRaised = (wanted: number): boolean => this.alarms.some(({ type }) => type === wanted);
    if (isRaised(AlarmType.Corrupt) || (isRaised(AlarmType.NoSpace) && needsSpace(write))) return false;
    const leaseKeys = async (id: bigint): Promise<readonly Buffer[]> => {
      await this.flush();
      return this.#store.lease(id) === null ? [] : this.#store.reads.leaseKeys(id);
    };
    if (!(await this.auth.allows(write, caller, leaseKeys, this.#etcdMinor))) {
      this.#assertDenied(caller);
      return false;
    }
    if (isRaised(AlarmType.NoSpace) && write.kind === 'Txn' && hasPut(write)) {
      throw new NotReplayable('it has a nested put, which only some etcd releases reject during a NOSPACE alarm');
    }
    return true;
  }

  /**
   * Throws unless etcd has certainly denied the request. After an alarm is activated, etcd 3.5 skips its permission
   * checks until it restarts, so it may have applied the request.
   */
  #assertDenied({ user }: Caller): void {
    if (this.#etcdMinor > 5 || this.alarms.length === 0) return;
    throw new NotReplayable(`user ${user} lacks the permission for it, which etcd 3.5 may ignore during an alarm`);
  }

  /** The minor version of the cluster, or 0 if it is unknown. */
  get #etcdMinor(): number {
    return Number(this.#clusterVersion.split('.')[1] ?? 0);
  }

  #commandsFor(write: Write): Command[] {
    if (write.kind === 'LeaseGrant') {
      return [{ ...write, ttlSeconds: Math.max(write.ttlSeconds, this.#minLeaseTtlSeconds) }];
    }
    if (write.kind === 'Compact' || write.kind === 'LeaseRevoke') return [write];
    const isLarge = write.kind === 'Txn' && txnSize(write) > DEFAULT_TXN_OPERATIONS;
    const required = requiredFormatOf(write);
    const format = required > FORMAT ? required : isLarge ? LARGE_TXN_FORMAT : null;
    return [...(format === null ? [] : [{ kind: 'RaiseFormat', format } as const]), withoutResults(write)];
  }
}

/** Whether a NOSPACE alarm blocks the write in every etcd release. Both branches of a transaction count. */
function needsSpace(write: Write): boolean {
  if (write.kind === 'Txn') return [...write.success, ...write.failure].some(({ kind }) => kind === 'Put');
  return write.kind === 'Put' || write.kind === 'LeaseGrant';
}

function hasPut(operation: TxnOperation): boolean {
  return operation.kind === 'Txn'
    ? [...operation.success, ...operation.failure].some(hasPut)
    : operation.kind === 'Put';
}

/**
 * Rewrites an operation so that it returns no keys or values, because the store limits the size of results and etcd
 * does not. A read is kept with its revision, because a compacted or future revision fails the whole transaction.
 */
function withoutResults(operation: TxnOperation): TxnOperation {
  switch (operation.kind) {
    case 'Txn':
      return {
        ...operation,
        success: operation.success.map(withoutResults),
        failure: operation.failure.map(withoutResults),
      };
    case 'Range':
      return { ...operation, rangeEnd: null, countOnly: true };
    case 'Increment':
      return operation;
    case 'Put':
    case 'DeleteRange':
      return { ...operation, returnPrevious: false };
  }
}

function errorOfEntry(index: number, error: unknown): unknown {
  const isOfEntry = error instanceof NotReplayable || error instanceof MalformedMessage || error instanceof GrpcError;
  return isOfEntry ? notReplayable(index, error.message) : error;
}

function notReplayable(index: number, reason: string): ImportRefused {
  return new ImportRefused(`cannot replay entry ${index} of the write-ahead log: ${reason}. ${LET_ETCD_REPLAY}`);
}
