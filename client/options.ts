/** The options of a client and of its calls: their types, and beside each the same for programs that have none. */
import { callback, duration, flag, type Kinds, text, textOrBytes, wholeNumber } from './arguments.ts';
import type { Bytes } from './bytes.ts';
import { type CallOptions, callOptions } from './caller.ts';
import type { QuorateError } from './errors.ts';

export type ClientOptions = {
  /** Client URLs of members, `http://HOST:PORT`; any of them takes any call, the next one takes over when it is away. */
  readonly endpoints: readonly string[];
  /**
   * The token that is sent as a bearer token, or a function that gives it: it is asked before the first call, and again
   * when a member refuses what it gave.
   */
  readonly token?: string | (() => string | Promise<string>) | undefined;
  /** Name and password of a user, in place of a token: the client logs in by itself, and again when its time is over. */
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /**
   * The time for a whole call with its retries. Default and longest 60,000: members forget an idempotency key some time
   * after, and a retry later than that could write twice. Left out, a call to which no member answers anything ends after
   * 10,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * The time for one attempt at one member. Default 5,000. A request that is safe to repeat is given less in a short
   * call: each endpoint gets its share of the whole, so that one frozen member does not fail it.
   */
  readonly attemptTimeoutMs?: number | undefined;
  /** Replaces the global `fetch`: to bring certificates (`quorate/client/tls`), a proxy, or an observer. */
  readonly fetch?: typeof globalThis.fetch | undefined;
  /** Told of each failure that is about to be retried. */
  readonly onRetry?: ((error: QuorateError) => void) | undefined;
};

export const clientOptions: Kinds<ClientOptions> = {
  endpoints: { isMet: Array.isArray, wanted: "a list of URLs, such as ['http://127.0.0.1:2379']" },
  token: {
    isMet: (value) => typeof value === 'string' || typeof value === 'function',
    wanted: 'a string or a function that returns one',
  },
  user: text,
  password: text,
  timeoutMs: duration,
  attemptTimeoutMs: duration,
  fetch: callback,
  onRetry: callback,
};

/**
 * How fresh a read is. `serializable`: the member that is asked answers at once, and may be a little behind. Default:
 * linearizable.
 */
export type Consistency = 'linearizable' | 'serializable';

export type GetOptions = CallOptions & {
  readonly consistency?: Consistency | undefined;
  /** Reads the state as of this revision of the store. */
  readonly revision?: number | undefined;
};

export const getOptions: Kinds<GetOptions> = { ...callOptions, consistency: text, revision: wholeNumber };

export type SnapshotOptions = CallOptions & {
  /** `serializable`: what the member that is asked has, even where that is cut off from the others. */
  readonly consistency?: Consistency | undefined;
  /** `etcd`: a snapshot as an etcd makes them, which `etcdutl` restores. Default: one of Quorate. */
  readonly format?: 'etcd' | undefined;
};

export const snapshotOptions: Kinds<SnapshotOptions> = { ...callOptions, consistency: text, format: text };

export type WriteOptions = CallOptions & {
  /**
   * Makes a write happen once even when the whole call is made again with the same key. Default: a new one for each
   * call. Null sends none: the write is then not retried where it may have happened, and costs the cluster a little
   * less.
   */
  readonly idempotencyKey?: string | null | undefined;
};

export const writeOptions: Kinds<WriteOptions> = {
  ...callOptions,
  idempotencyKey: { isMet: (value) => value === null || /^(?:string|number)$/.test(typeof value), wanted: 'text' },
};

export type PutOptions = WriteOptions & {
  /** Id of the lease to bind the key to; without it the key is bound to none. */
  readonly lease?: string | undefined;
  /** Whether the answer has the pair that was replaced. */
  readonly prev?: boolean | undefined;
  /** Write only if the key's modification revision is this one; else `precondition_failed`. */
  readonly ifRevision?: number | undefined;
  /** Write only if there is no such key; else `precondition_failed`. */
  readonly ifAbsent?: boolean | undefined;
};

export const putOptions: Kinds<PutOptions> = {
  ...writeOptions,
  lease: wholeNumber,
  prev: flag,
  ifRevision: wholeNumber,
  ifAbsent: flag,
};

export type DeleteOptions = WriteOptions & {
  readonly prev?: boolean | undefined;
  readonly ifRevision?: number | undefined;
};

export const deleteOptions: Kinds<DeleteOptions> = { ...writeOptions, prev: flag, ifRevision: wholeNumber };

export type RangeOptions = GetOptions & {
  /** Only keys that start with this. Default, without `from`: all keys. */
  readonly prefix?: Bytes | undefined;
  /** Only keys from this one on; with `prefix`, those of the prefix. */
  readonly from?: Bytes | undefined;
  /** Only keys before this one. */
  readonly to?: Bytes | undefined;
  /** The most items of one page. Default: the member's. */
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
