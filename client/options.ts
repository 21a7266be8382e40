/** The option types of a client and its calls, each followed by its run-time validators. */
import {
  callback,
  duration,
  flag,
  integer,
  type Kind,
  type Kinds,
  text,
  textOrBytes,
  ttl,
  wholeNumber,
} from './arguments.ts';
import type { Bytes } from './bytes.ts';
import { type CallOptions, callOptions } from './calls/caller.ts';
import type { QuorateError } from './errors.ts';

/** A secret, or a function that returns its current value. */
export type Secret = string | (() => string | Promise<string>);

const secret: Kind = {
  isMet: (value) => typeof value === 'string' || typeof value === 'function',
  wanted: 'a string or a function that returns one',
};

export type ClientOptions = {
  /**
   * The client URLs of members, as `http://HOST:PORT`. Any member accepts any call, and the client fails over to the
   * next. If the list also has the members of a standby, the client uses whichever cluster is the primary.
   */
  readonly endpoints: readonly string[];
  /**
   * A bearer token, or a function that returns one. The function is called before the first request, and again when a
   * member rejects the token.
   */
  readonly token?: Secret | undefined;
  /**
   * The user who makes the calls, also if `fetch` presents a client certificate. The client logs in automatically, and
   * again when its token becomes invalid. Excludes `token`.
   */
  readonly user?: string | undefined;
  /** The user's password, or a function that returns it. The function is called for each login. */
  readonly password?: Secret | undefined;
  /**
   * The timeout of a call, including retries. The default and maximum is 60,000 ms. A single call may set a longer
   * one. If this option is not set and no member responds at all, a call fails after only 10,000 ms.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Makes a `timeoutMs` or `attemptTimeoutMs` that you set behave like the default: it does not end a transfer that
   * makes progress. Use this to fail quickly during an outage, but not on a slow link.
   */
  readonly timeoutExcludesTransfers?: boolean | undefined;
  /**
   * The timeout of one attempt at one member. Default: 5,000 ms without progress. For a retryable request, this is
   * at most `timeoutMs` divided by the number of endpoints, so that one hung member cannot use up the call's timeout.
   */
  readonly attemptTimeoutMs?: number | undefined;
  /** @internal `attemptTimeoutMs` is a program's default and not its user's choice, so it does not end a transfer. */
  readonly isAttemptTimeoutDefault?: boolean | undefined;
  /**
   * Lets a standby or a fenced cluster serve linearizable reads and watches, whose data may then be outdated without a
   * bound. By default, only the primary serves them.
   */
  readonly allowStandby?: boolean | undefined;
  /** @internal Lets another cluster serve reads if no primary responds. Called with its endpoint for each such read. */
  readonly onStandbyRead?: ((endpoint: string) => void) | undefined;
  /** How long this client's lock calls tolerate failing requests. See `LockOptions`. Default: no limit. */
  readonly lockOutageTimeoutMs?: number | undefined;
  /**
   * Replaces the global `fetch`, for example to save CPU time on Node.js (`quorate/client/node`), or to add certificates
   * (`quorate/client/tls`), a proxy or instrumentation. A function of your own receives each call separately.
   */
  readonly fetch?: typeof globalThis.fetch | undefined;
  /** Called with each error that is about to be retried. */
  readonly onRetry?: ((error: QuorateError) => void) | undefined;
};

export const clientOptions: Kinds<ClientOptions> = {
  endpoints: { isMet: Array.isArray, wanted: "a list of URLs, such as ['http://127.0.0.1:2379']" },
  token: secret,
  user: text,
  password: secret,
  timeoutMs: duration,
  timeoutExcludesTransfers: flag,
  attemptTimeoutMs: duration,
  isAttemptTimeoutDefault: flag,
  allowStandby: flag,
  onStandbyRead: callback,
  lockOutageTimeoutMs: duration,
  fetch: callback,
  onRetry: callback,
};

/**
 * The consistency of a read. The default is `linearizable`. With `serializable`, the member responds immediately from
 * its local state, which may be stale.
 */
export type Consistency = 'linearizable' | 'serializable';

export type GetOptions = CallOptions & {
  readonly consistency?: Consistency | undefined;
  /** Reads the state at this revision of the store. */
  readonly revision?: number | undefined;
};

export const getOptions: Kinds<GetOptions> = { ...callOptions, consistency: text, revision: wholeNumber };

export type SnapshotOptions = CallOptions & {
  /** With `serializable`, the member sends its local state, even if it is partitioned from the cluster. */
  readonly consistency?: Consistency | undefined;
  /** With `etcd`, the snapshot is in etcd's format and `etcdutl` can restore it. Default: Quorate's format. */
  readonly format?: 'etcd' | undefined;
};

export const snapshotOptions: Kinds<SnapshotOptions> = { ...callOptions, consistency: text, format: text };

export type WriteOptions = CallOptions & {
  /**
   * Ensures that a write is applied only once, even if you repeat the whole call with the same key. Every repeated call
   * must end within eight minutes of the first. Default: a new key for each call. Null sends no key, which is slightly
   * cheaper for the cluster, but the client then does not retry after an unknown outcome.
   */
  readonly idempotencyKey?: string | null | undefined;
};

export const writeOptions: Kinds<WriteOptions> = {
  ...callOptions,
  idempotencyKey: { isMet: (value) => value === null || /^(?:string|number)$/.test(typeof value), wanted: 'text' },
};

export type PutOptions = WriteOptions & {
  /** The ID of the lease to attach the key to. Without this option or `ttlSeconds`, the key has no lease. */
  readonly lease?: string | undefined;
  /**
   * Deletes the key after this many seconds, with a lease of its own. A later put with the same TTL and no condition
   * renews that lease. Excludes `lease`. The member raises a very short TTL to its minimum, 2 seconds by default.
   */
  readonly ttlSeconds?: number | undefined;
  /** Whether to return the previous key-value pair. */
  readonly prev?: boolean | undefined;
  /**
   * Writes only if this is the key's modification revision, which is 0 for a missing key. Otherwise the call fails with
   * `precondition_failed`. An explicit `undefined` is rejected, unless `ifAbsent` is true.
   */
  readonly ifRevision?: number;
  /** Writes only if the key does not exist. Otherwise the call fails with `precondition_failed`. */
  readonly ifAbsent?: boolean | undefined;
};

export const putOptions: Kinds<PutOptions> = {
  ...writeOptions,
  lease: wholeNumber,
  ttlSeconds: ttl,
  prev: flag,
  ifRevision: wholeNumber,
  ifAbsent: flag,
};

export type UpdateOptions = CallOptions & {
  /** If the update creates the key, the key is deleted after this many seconds. An existing key keeps its expiry. */
  readonly ttlSeconds?: number | undefined;
};

export const updateOptions: Kinds<UpdateOptions> = { ...callOptions, ttlSeconds: ttl };

export type CounterOptions = {
  /**
   * If the result would be higher, the value stays, and `limited` is true. A negative increment ignores this. An explicit
   * `undefined` is rejected.
   */
  readonly max?: number;
  /** If the key has no lease, it is deleted after this many seconds. An expiry is never extended. */
  readonly ttlSeconds?: number | undefined;
};

export const counterOptions: Kinds<CounterOptions> = { max: integer, ttlSeconds: ttl };

export type IncrementOptions = WriteOptions & CounterOptions;

export const incrementOptions: Kinds<IncrementOptions> = { ...writeOptions, ...counterOptions };

export type DeleteRangeOptions = WriteOptions & {
  /** Whether to return the deleted key-value pairs. */
  readonly prev?: boolean | undefined;
};

export const deleteRangeOptions: Kinds<DeleteRangeOptions> = { ...writeOptions, prev: flag };

export type DeleteOptions = DeleteRangeOptions & {
  /** Deletes only if this is the key's modification revision. An explicit `undefined` is rejected. */
  readonly ifRevision?: number;
};

export const deleteOptions: Kinds<DeleteOptions> = { ...deleteRangeOptions, ifRevision: wholeNumber };

export type RangeOptions = GetOptions & {
  /**
   * Selects the keys with this prefix. If it is empty or omitted, only `from` and `to` limit the range. Without those, an
   * explicit `undefined` is rejected.
   */
  readonly prefix?: Bytes;
  /** The first key of the range, inclusive. It can be combined with `prefix`. */
  readonly from?: Bytes | undefined;
  /** The end of the range, exclusive. */
  readonly to?: Bytes | undefined;
  /** The maximum number of items in each page of `pages`. Default: 1,000. */
  readonly limit?: number | undefined;
  readonly keysOnly?: boolean | undefined;
};

export const rangeOptions: Kinds<RangeOptions> = {
  ...getOptions,
  prefix: textOrBytes,
  from: textOrBytes,
  to: textOrBytes,
  limit: wholeNumber,
  keysOnly: flag,
};

/** The options of the calls that yield items instead of pages. */
export type ItemLimits = {
  /** The maximum number of items in total. Default: all. */
  readonly first?: number | undefined;
  /** The maximum number of items per request, up to 10,000. Default: 1,000. */
  readonly pageSize?: number | undefined;
};

export type ListOptions = Omit<RangeOptions, 'limit'> & ItemLimits;

export type TopOptions = CallOptions & {
  /** How long to measure, from 1 to 60. Default: 2. */
  readonly seconds?: number | undefined;
  /** The maximum length of each list, up to 100. Default: 10. */
  readonly limit?: number | undefined;
  /** The number of path segments in a key prefix. Default: 2. */
  readonly depth?: number | undefined;
};

export const topOptions: Kinds<TopOptions> = {
  ...callOptions,
  seconds: wholeNumber,
  limit: wholeNumber,
  depth: wholeNumber,
};
