/**
 * A minimal model of the replicated store that keeps every revision in memory. It applies the same committed entries as
 * the production store and defines the expected content of each revision.
 */

import { OLDEST_FORMAT } from '../../../node/formats/data-formats.ts';
import { applyAuthChange } from '../../../node/store/cluster/auth/change.ts';
import { type AuthState, NO_AUTH } from '../../../node/store/commands/auth-state.ts';
import { rangeOf } from '../../../node/store/commands/range-of.ts';
import type {
  Command,
  Compare,
  Increment,
  Keys,
  LeaseId,
  Prescan,
  Proposal,
  Range,
  Replay,
  Txn,
  TxnOperation,
} from '../../../node/store/types.ts';

export type ModelItem = {
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: LeaseId;
};

/** A change of one key; `item` is null for a deletion. */
export type ModelEvent = { readonly revision: number; readonly key: string; readonly item: ModelItem | null };

/** Commands that are rejected while the cluster follows a source. */
const KEYS_AND_LEASES = [
  'Put',
  'Increment',
  'DeleteRange',
  'Txn',
  'LeaseGrant',
  'LeaseRevoke',
  'LeaseExpire',
  'RaiseRevision',
] as const;

type Operation = Exclude<TxnOperation, Txn | Increment>;

type ModelLease = { readonly ttlSeconds: number; readonly epoch: number };

/** The revision gap that the contract guarantees after a recovery or restore. */
const REVISION_GAP = 1_000_000_000_000;

export class ModelStore {
  /** Set by a scenario that raises the alarm itself, and writes no keys during it. */
  expectsCorruptAlarm = false;
  revision = 1;
  compactedRevision = 0;
  readonly leases: Map<LeaseId, ModelLease> = new Map();
  /** The members that have the NOSPACE alarm. */
  readonly overQuota: Set<number> = new Set();
  /** Every state of the users and roles, with the store's revision when it began. */
  readonly authStates: { readonly state: AuthState; readonly afterRevision: number }[] = [
    { state: NO_AUTH, afterRevision: 0 },
  ];
  readonly keysEverPut: string[] = [];
  /** Each key's versions, oldest first. */
  readonly #versions = new Map<string, ModelEvent[]>();
  /** The increment that produced each revision. */
  readonly increments: Map<number, Increment> = new Map();
  readonly #events = new Map<number, ModelEvent[]>();
  /** The revisions that have events, in order. Gaps can have any size. */
  readonly #revisions: number[] = [];
  readonly #completed = new Set<string>();
  /** The ID of the source cluster being followed. */
  #followed: string | null = null;
  /** Whether the current command has changed a key. A transaction creates one revision. */
  #changed = false;
  readonly #maxResultBytes: number;

  constructor(maxResultBytes: number) {
    this.#maxResultBytes = maxResultBytes;
  }

  get auth(): AuthState {
    return this.authStates.at(-1)!.state;
  }

  /** Whether the entry was authorized under other users and roles than the current ones. */
  isOutdated({ proposer }: Proposal): boolean {
    if (!this.auth.isEnabled || proposer.kind === 'Member') return false;
    return proposer.kind === 'Anonymous' || proposer.authRevision !== this.auth.revision;
  }

  apply(index: number, proposal: Proposal): void {
    const { command, idempotency } = proposal;
    if (this.isOutdated(proposal)) return;
    if (idempotency !== null) {
      if (this.#completed.has(idempotency.key)) return;
      if (!this.#isRefused(command)) this.#completed.add(idempotency.key);
    }
    if (this.#isRefused(command)) return;
    this.#changed = false;
    switch (command.kind) {
      case 'Put':
      case 'DeleteRange':
      case 'Txn':
        this.#execute(this.#operationsOf(command), proposal.prescan?.result);
        break;
      case 'Increment':
        this.#increment(command, index);
        break;
      case 'LeaseGrant':
        if (!this.leases.has(command.id)) this.leases.set(command.id, { ttlSeconds: command.ttlSeconds, epoch: index });
        break;
      case 'LeaseRevoke':
        this.#end([command.id]);
        break;
      case 'LeaseExpire':
        this.#end(command.leases.filter(({ id, epoch }) => this.leases.get(id)?.epoch === epoch).map(({ id }) => id));
        break;
      case 'Compact':
        if (command.revision <= this.revision)
          this.compactedRevision = Math.max(this.compactedRevision, command.revision);
        break;
      case 'RaiseRevision':
        if (command.revision > this.revision) this.#raiseTo(command.revision);
        break;
      case 'Follow':
        if (command.source === null && this.#followed === null) break;
        if (command.revision !== null && command.revision !== this.revision) break;
        if (command.source === null && command.mayLack) this.raise();
        this.#followed = command.source;
        break;
      case 'Replay':
        if (command.source === this.#followed && command.previous <= this.revision) this.#replay(command, index);
        break;
      case 'Replicate':
        throw new Error('the member simulation does not model Replicate; test/standby/ covers it');
      case 'Range':
      case 'LeaseCheckpoint':
      case 'ChangeMembership':
      case 'RaiseFormat':
      case 'NoteTime':
      case 'SetLimit':
        break;
      case 'ChangeAuth': {
        // The rules for changing users are production code. The simulation checks how members enforce the result.
        const state = applyAuthChange(this.auth, command.change, OLDEST_FORMAT);
        if (!('kind' in state)) this.authStates.push({ state, afterRevision: this.revision });
        break;
      }
      case 'MarkOverQuota':
        for (const id of command.members) {
          if (command.isOver) this.overQuota.add(id);
          else this.overQuota.delete(id);
        }
        break;
      case 'MarkCorrupt':
        if (this.expectsCorruptAlarm) break;
        throw new Error(`members ${command.members.join(', ')} were wrongly reported as inconsistent`);
    }
    if (this.#changed) this.revision++;
  }

  /** Bumps the revision for a successor cluster, which starts above all previously issued revisions. */
  raise(): void {
    this.#raiseTo(this.revision + REVISION_GAP);
  }

  #raiseTo(revision: number): void {
    this.revision = revision;
    this.compactedRevision = revision;
  }

  /** The key as of a revision; null when it did not exist. */
  at(key: string, revision: number): ModelItem | null {
    return this.#versions.get(key)?.findLast((event) => event.revision <= revision)?.item ?? null;
  }

  /** Keys in the range that existed as of a revision, in order. */
  keysAt(keys: Keys, revision: number): string[] {
    return [...this.#versions.keys()].filter((key) => isIn(keys, key) && this.at(key, revision) !== null).sort();
  }

  events(revision: number): readonly ModelEvent[] {
    return this.#events.get(revision) ?? [];
  }

  /** The events strictly between two revisions, newest revision first. */
  *eventsBetween(after: number, before: number): Generator<ModelEvent, void> {
    for (let at = this.#revisions.length - 1; at >= 0 && this.#revisions[at]! > after; at--) {
      if (this.#revisions[at]! < before) yield* this.events(this.#revisions[at]!);
    }
  }

  /** Whether the compares hold at this revision. */
  holds(compares: readonly Compare[], revision: number): boolean {
    return compares.every((compare) => {
      const keys = compare.rangeEnd === null ? [latin(compare.key)] : this.keysAt(compare, revision);
      if (keys.length === 0) return compareHolds(compare, null);
      return keys.every((key) => compareHolds(compare, this.at(key, revision)));
    });
  }

  /** The operations of the branches that the compares select. */
  #operationsOf(command: TxnOperation): Operation[] {
    if (command.kind === 'Increment') throw new Error("only the store's model has increments in transactions");
    if (command.kind !== 'Txn') return [command];
    const branch = this.holds(command.compares, this.revision) ? command.success : command.failure;
    return branch.flatMap((operation) => this.#operationsOf(operation));
  }

  #execute(operations: readonly Operation[], prescanned: Prescan['result'] = 'Unmeasured'): void {
    if (!operations.every((operation) => this.#isPossible(operation))) return;
    if (this.#resultBytes(operations, prescanned) > this.#maxResultBytes) return;
    for (const operation of operations) this.#run(operation);
  }

  #isPossible(operation: Operation): boolean {
    if (operation.kind === 'Put') {
      return operation.lease === 0n || operation.lease === 'Keep' || this.leases.has(operation.lease);
    }
    if (operation.kind === 'DeleteRange' || operation.revision === 0) return true;
    return operation.revision >= this.compactedRevision && operation.revision <= this.revision;
  }

  /** The size that counts toward the result limit: each read before the command, plus the earlier puts in its range. */
  #resultBytes(operations: readonly Operation[], prescanned: Prescan['result']): number {
    let bytes = 0;
    for (const [at, operation] of operations.entries()) {
      if (operation.kind === 'Put' || (operation.kind === 'Range' ? operation.countOnly : !operation.returnPrevious))
        continue;
      if (operation.rangeEnd === null) bytes += this.#rangeBytes(rangeOf(operation));
      else if (prescanned === 'TooLarge') return Number.POSITIVE_INFINITY;
      else if (prescanned === 'Unmeasured')
        bytes += this.#rangeBytes(operation.kind === 'Range' ? operation : rangeOf(operation));
      for (const put of operations.slice(0, at))
        if (put.kind === 'Put' && isIn(operation, latin(put.key))) bytes += put.key.length + put.value.length;
    }
    return bytes;
  }

  #rangeBytes(range: Range): number {
    const revision = range.revision === 0 ? this.revision : range.revision;
    const keys = range.rangeEnd === null ? [latin(range.key)] : this.keysAt(range, revision);
    if (range.sort?.descending === true) keys.reverse();
    return keys.slice(0, range.limit ?? keys.length).reduce((bytes, key) => {
      const item = this.at(key, revision);
      return item === null ? bytes : bytes + key.length + (range.keysOnly ? 0 : item.value.length);
    }, 0);
  }

  #run(command: Operation): void {
    switch (command.kind) {
      case 'Put': {
        const key = latin(command.key);
        const present = this.at(key, this.revision + 1);
        this.#record(key, {
          value: command.value === 'Keep' ? present!.value : latin(command.value),
          createRevision: present?.createRevision ?? this.revision + 1,
          modRevision: this.revision + 1,
          version: (present?.version ?? 0) + 1,
          lease: command.lease === 'Keep' ? present!.lease : command.lease,
        });
        break;
      }
      case 'DeleteRange':
        for (const key of this.keysAt(command, this.revision + 1)) this.#record(key, null);
        break;
      case 'Range':
        break;
    }
  }

  #increment(increment: Increment, index: number): void {
    const { key, by, max, expiry } = increment;
    const present = this.at(latin(key), this.revision);
    const count = Number(present?.value ?? 0);
    const isLimited = max !== null && by >= 0 && count + by > max;
    const kept = present?.lease ?? 0n;
    const granted = kept === 0n ? expiry : null;
    if (isLimited && (present === null || granted === null)) return;
    if (granted !== null) this.leases.set(granted.id, { ttlSeconds: granted.ttlSeconds, epoch: index });
    const value = Buffer.from(String(isLimited ? count : count + by));
    this.increments.set(this.revision + 1, increment);
    this.#run({ kind: 'Put', key, value, lease: granted?.id ?? kept, returnPrevious: false });
  }

  #isRefused(command: Command): boolean {
    if (this.overQuota.size > 0 && mayAdd(command)) return true;
    return this.#followed !== null && (KEYS_AND_LEASES as readonly string[]).includes(command.kind);
  }

  /** Applies a revision from the source unchanged. */
  #replay({ revision, events, leases, endedLeases, compactedRevision }: Replay, index: number): void {
    for (const { id, ttlSeconds } of leases)
      if (!this.leases.has(id)) this.leases.set(id, { ttlSeconds, epoch: index });
    if (revision > this.revision) {
      this.revision = revision - 1;
      for (const { kind, item } of events) {
        const { createRevision, version } = item;
        const lease = this.leases.has(item.lease) ? item.lease : 0n;
        const put = { value: latin(item.value), createRevision, modRevision: revision, version, lease };
        if (kind === 'Put') this.#record(latin(item.key), put);
        else if (this.at(latin(item.key), revision) !== null) this.#record(latin(item.key), null);
      }
      if (!this.#changed) this.revision = revision;
    }
    const reached = this.revision + (this.#changed ? 1 : 0);
    if (compactedRevision <= reached) this.compactedRevision = Math.max(this.compactedRevision, compactedRevision);
    for (const id of endedLeases) {
      const isUsed = [...this.#versions.keys()].some((key) => this.at(key, reached)?.lease === id);
      if (!isUsed) this.leases.delete(id);
    }
  }

  /** Ends leases and deletes all their keys in one revision, in key order. */
  #end(ids: readonly LeaseId[]): void {
    const ended = ids.filter((id) => this.leases.delete(id));
    for (const key of [...this.#versions.keys()].sort()) {
      const lease = this.at(key, this.revision)?.lease;
      if (lease !== undefined && ended.includes(lease)) this.#record(key, null);
    }
  }

  #record(key: string, item: ModelItem | null): void {
    const revision = this.revision + 1;
    const event = { revision, key, item };
    if (!this.#changed) this.#revisions.push(revision);
    this.#changed = true;
    if (!this.#versions.has(key)) this.keysEverPut.push(key);
    this.#versions.getOrInsert(key, []).push(event);
    this.#events.getOrInsert(revision, []).push(event);
  }
}

export function isIn(keys: Keys, key: string): boolean {
  const from = latin(keys.key);
  if (keys.rangeEnd === null) return key === from;
  const end = latin(keys.rangeEnd);
  return key >= from && (end === '\0' || key < end);
}

export function latin(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
}

function compareHolds(compare: Compare, item: ModelItem | null): boolean {
  if (compare.target === 'Value') return item !== null && ordered(compare, item.value, latin(compare.value));
  if (compare.target === 'Lease') return ordered(compare, item?.lease ?? 0n, compare.lease);
  const number = { Create: item?.createRevision, Mod: item?.modRevision, Version: item?.version }[compare.target] ?? 0;
  return ordered(compare, number, compare.number);
}

function ordered<T extends string | number | bigint>(compare: Compare, actual: T, wanted: T): boolean {
  switch (compare.comparison) {
    case 'Equal':
      return actual === wanted;
    case 'NotEqual':
      return actual !== wanted;
    case 'Greater':
      return actual > wanted;
    case 'Less':
      return actual < wanted;
  }
}

/** Whether any branch of the command adds a key or a lease. */
function mayAdd(command: Command): boolean {
  if (command.kind === 'Txn') return [...command.success, ...command.failure].some(mayAdd);
  if (command.kind === 'Replay') return command.events.some(({ kind }) => kind === 'Put');
  return command.kind === 'Put' || command.kind === 'Increment' || command.kind === 'LeaseGrant';
}
