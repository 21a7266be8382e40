/** `quorate/client`: the client library for a Quorate cluster. It requires only `fetch`. */

export { type FormOptions, formCluster, foundingRecord, type InitialMember } from './bootstrap.ts';
export type { Bytes } from './bytes.ts';
export type { CallOptions } from './caller.ts';
export { Client, createClient, type EndpointStatus } from './client.ts';
export { campaign } from './election.ts';
export { CompactedError, QuorateError, type QuorateErrorCode } from './errors.ts';
export type { FollowOptions } from './follow.ts';
export type { HistoryOptions, KeyChange } from './history.ts';
export { type JoinOptions, type JoinProgress, joinCluster } from './join.ts';
export { KeyValue } from './key-value.ts';
export type { HeldLease } from './lease.ts';
export { acquireLock, type Lock, type LockOptions, lockHolder, tryLock, withLock } from './lock.ts';
export type {
  ClientOptions,
  Consistency,
  DeleteOptions,
  GetOptions,
  PutOptions,
  RangeOptions,
  SnapshotOptions,
  TopOptions,
  WriteOptions,
} from './options.ts';
export type { LogStream, Snapshot } from './streams.ts';
export {
  type Comparison,
  compare,
  type DeleteResponse,
  operation,
  type PutResponse,
  type RangePage,
  type TxnResponse,
  type TxnResult,
} from './transaction.ts';
export type * from './type-aliases.ts';
export type * from './types.ts';
export { apiHeaders, UPLOAD_HEADER } from './types.ts';
export type { Change } from './update.ts';
export { Watch, type WatchBatch, type WatchEvent, type WatchOptions } from './watch.ts';
