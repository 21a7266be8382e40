/** The client: one method for each call of the HTTP API. */
import { checkArgument, checkOptions, flag, seconds, textOrBytes, timeOfDay, wholeNumber } from './arguments.ts';
import { type Bytes, keyPath, setParameter, toBytes } from './bytes.ts';
import { type Caller, type CallOptions, callOptions, type Request } from './caller.ts';
import { createCaller } from './create-caller.ts';
import { QuorateError } from './errors.ts';
import { type FollowOptions, follow } from './follow.ts';
import { type HistoryOptions, historyOptions, type KeyChange, keyChange } from './history.ts';
import { KeyValue } from './key-value.ts';
import { HeldLease } from './lease.ts';
import {
  type ClientOptions,
  type DeleteOptions,
  deleteOptions,
  type GetOptions,
  getOptions,
  type PutOptions,
  putOptions,
  type RangeOptions,
  rangeOptions,
  type SnapshotOptions,
  snapshotOptions,
  type WriteOptions,
  writeOptions,
} from './options.ts';
import { conditions, leasePath, memberPath, rangeQuery, readRequest, setReadOptions } from './requests.ts';
import { type LogStream, readLog, readSnapshot, type Snapshot } from './streams.ts';
import {
  type DeleteAnswer,
  deleteAnswer,
  type PutAnswer,
  putAnswer,
  type RangePage,
  rangePage,
  type TxnAnswer,
  txnAnswer,
} from './transaction.ts';
import {
  type ApiAddMember,
  type ApiAddMemberAnswer,
  type ApiBootstrap,
  type ApiCluster,
  type ApiCompactAnswer,
  type ApiConfigAnswer,
  type ApiDeleteAnswer,
  type ApiExpected,
  type ApiFollow,
  type ApiFollowed,
  type ApiHash,
  type ApiHistory,
  type ApiJoin,
  type ApiKeepAliveAnswer,
  type ApiLeaseAnswer,
  type ApiLeaseRevokeAnswer,
  type ApiLeaseStatus,
  type ApiLeases,
  type ApiLimitAnswer,
  type ApiLimitedPrefix,
  type ApiLimitedPrefixes,
  type ApiPrefixLimits,
  type ApiPutAnswer,
  type ApiRangeAnswer,
  type ApiReadiness,
  type ApiRecover,
  type ApiReplaceVoters,
  type ApiReplayAnswer,
  type ApiReplicationChange,
  type ApiRevisionAt,
  type ApiStatus,
  type ApiTransfer,
  type ApiTransferAnswer,
  type ApiTxn,
  type ApiTxnAnswer,
  type ApiVersion,
  apiHeaders,
} from './types.ts';
import { type Change, update } from './update.ts';
import { Watch, type WatchOptions } from './watch.ts';

/** The status of one member, or why it does not answer. */
export type EndpointStatus = { readonly endpoint: string } & (
  | { readonly status: ApiStatus }
  | { readonly error: QuorateError }
);

/**
 * Makes a client. It connects to nothing yet, and there is nothing to close either.
 *
 * @throws {QuorateError} `invalid_request` for options that cannot work
 */
export function createClient(options: ClientOptions): Client {
  return new Client(options);
}

const KEYS_HASH_TIMEOUT_MS = 900_000;
/** Members forget an idempotency key after ten minutes: sent again later, a write would undo what others wrote meanwhile. */
const LONGEST_WRITE_MS = 540_000;

/**
 * A cluster as a program sees it. Any member takes any call; one that fails is tried again at the next endpoint as
 * long as that is safe and `timeoutMs` lasts. Reads are linearizable unless asked otherwise. A write is answered when a
 * quorum has it on disk, and happens once however often it is retried.
 *
 * Methods reject with a `QuorateError`, whose `code` says why, or with the reason of an aborted `signal`. After
 * `timeout`, `outcome_unknown`, `unreachable`, `invalid_answer`, `internal` or an abort, a write may have happened
 * or may still happen; after any other code it has not.
 */
export class Client {
  /** The endpoints as given, without a slash at the end. */
  readonly endpoints: readonly string[];
  readonly #options: ClientOptions;
  #caller: Caller;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#caller = createCaller(options);
    this.endpoints = this.#caller.endpoints;
  }

  /** A client with the same options that speaks to this one member only. */
  at(endpoint: string): Client {
    const client = new Client({ ...this.#options, endpoints: [endpoint] });
    // The two share their token, so that a user is logged in once.
    client.#caller = this.#caller.at(client.endpoints);
    return client;
  }

  /**
   * Reads a key; null when there is no such key.
   *
   * @throws {CompactedError} when history at `revision` is gone; {QuorateError} `future_revision`
   */
  async get(key: Bytes, options: GetOptions = {}): Promise<KeyValue | null> {
    const { path, query } = keyPath(key);
    setReadOptions(query, options);
    try {
      return await this.#caller.call(readRequest(path, query), options, (response) => readKeyValue(key, response));
    } catch (error) {
      if (error instanceof QuorateError && error.code === 'key_not_found') return null;
      throw error;
    }
  }

  /**
   * Sets a key. Without `lease`, a key that was bound to a lease no longer is.
   *
   * @throws {QuorateError} `precondition_failed` for `ifRevision` or `ifAbsent`, `lease_not_found`, `too_large`,
   *   `no_space`
   */
  async put(key: Bytes, value: Bytes, options: PutOptions = {}): Promise<PutAnswer> {
    const { path, query } = keyPath(key);
    checkArgument('value', value, textOrBytes);
    if (options.lease !== undefined) query.set('lease', options.lease);
    if (options.prev === true) query.set('prev', 'true');
    const headers = conditions(options);
    const request = { method: 'PUT', path, query, headers, body: toBytes(value), takes: putOptions } as const;
    return putAnswer(await this.#write<ApiPutAnswer>(request, options));
  }

  /**
   * Deletes a key. Answers `deleted: 0` when there was no such key.
   *
   * @throws {QuorateError} `precondition_failed` for `ifRevision`
   */
  async delete(key: Bytes, options: DeleteOptions = {}): Promise<DeleteAnswer> {
    const { path, query } = keyPath(key);
    if (options.prev === true) query.set('prev', 'true');
    const headers = conditions(options);
    const request = { method: 'DELETE', path, query, headers, takes: deleteOptions } as const;
    return deleteAnswer(await this.#write<ApiDeleteAnswer>(request, options));
  }

  /**
   * Changes a key by what it holds: `change` is given the value, null when there is no such key, and answers with the new
   * one, or with `undefined` to leave the key as it is. When somebody else has written meanwhile, it is called again with
   * what the key holds then. A lease that the key is bound to stays.
   *
   *     await client.update('visits', (visits) => String(Number(visits ?? 0) + 1));
   *
   * @returns the key as it is after that
   */
  update(key: Bytes, change: Change, options: CallOptions = {}): Promise<KeyValue | null> {
    return update(this, key, change, options);
  }

  /** Deletes all keys that start with `prefix`, which must not be empty, in one revision. */
  async deletePrefix(
    prefix: Bytes,
    options: WriteOptions & { readonly prev?: boolean | undefined } = {},
  ): Promise<DeleteAnswer> {
    const query = new URLSearchParams();
    setParameter(query, 'prefix', prefix);
    if (options.prev === true) query.set('prev', 'true');
    const request = { method: 'DELETE', path: '/v1/kv', query, takes: { ...writeOptions, prev: flag } } as const;
    return deleteAnswer(await this.#write<ApiDeleteAnswer>(request, options));
  }

  /** Deletes every key there is, in one revision. */
  async deleteAll(options: WriteOptions = {}): Promise<DeleteAnswer> {
    const query = new URLSearchParams({ all: 'true' });
    return deleteAnswer(await this.#write<ApiDeleteAnswer>({ method: 'DELETE', path: '/v1/kv', query }, options));
  }

  /**
   * Reads keys page by page, in order, all as of the revision at which the first page was read, however long the
   * reading takes.
   */
  async *pages(options: RangeOptions = {}): AsyncGenerator<RangePage, void, void> {
    const query = rangeQuery(options);
    for (let pageOptions = options; ; ) {
      const answer = await this.#read<ApiRangeAnswer>('/v1/kv', query, pageOptions, rangeOptions);
      yield rangePage(answer);
      if (!answer.more || answer.cursor === undefined) return;
      query.set('cursor', answer.cursor);
      // The cursor carries the revision of the first page, so the parameter is not sent again.
      query.delete('revision');
      pageOptions = { ...options, revision: undefined };
    }
  }

  /** The items of all `pages`, one by one. */
  async *range(options: RangeOptions = {}): AsyncGenerator<KeyValue, void, void> {
    for await (const page of this.pages(options)) yield* page.items;
  }

  async count(options: RangeOptions = {}): Promise<number> {
    const query = rangeQuery(options);
    query.set('count_only', 'true');
    return (await this.#read<ApiRangeAnswer>('/v1/kv', query, options, rangeOptions)).count;
  }

  /**
   * What was done to a key, by whom and when: newest first, as far as history goes back.
   *
   *     for await (const { user, time, item } of client.history('config/colour')) console.log(user, time, item.value);
   */
  async *history(key: Bytes, options: HistoryOptions = {}): AsyncGenerator<KeyChange, void, void> {
    const query = new URLSearchParams();
    setParameter(query, 'key', key);
    if (options.limit !== undefined) query.set('limit', String(options.limit));
    for (;;) {
      const { changes, cursor } = await this.#read<ApiHistory>('/v1/history', query, options, historyOptions);
      for (const change of changes) yield keyChange(change);
      if (cursor === undefined) return;
      query.set('cursor', cursor);
    }
  }

  /**
   * The revision that the store had at a time, to within ten seconds of writing before it.
   *
   * @param time a text is one of RFC 3339, such as `2026-12-18T14:05:00Z`
   * @throws {CompactedError} before history begins; {QuorateError} `future_revision`
   */
  async revisionAt(time: Date | string, options: CallOptions = {}): Promise<ApiRevisionAt> {
    checkArgument('the time', time, timeOfDay);
    const at = typeof time === 'string' ? time : time.toISOString();
    return this.#read('/v1/revision', new URLSearchParams({ at }), options);
  }

  /**
   * Compares, then carries out `then` or `else`: all of it or nothing, in one revision. Build it with `compare` and
   * `operation`, or write it plainly.
   *
   * @throws {QuorateError} `duplicate_key` when one branch writes a key twice
   */
  async txn(transaction: ApiTxn, options: WriteOptions = {}): Promise<TxnAnswer> {
    return txnAnswer(await this.#write<ApiTxnAnswer>({ method: 'POST', path: '/v1/txn', body: transaction }, options));
  }

  /** Watches changes as they happen, or from a past revision on: iterate the answer. It connects when that begins. */
  watch(options: WatchOptions): Watch {
    return new Watch(this.#caller, options);
  }

  /**
   * Reads a key, then goes on with each change: null while there is no such key. No change falls between the two, nor is
   * one missed when members are away, but several may come as one. To see each: `watch`.
   */
  follow(options: { readonly key: Bytes } & FollowOptions): AsyncGenerator<KeyValue | null, void, void>;
  /**
   * The same with all keys that start with a prefix, by their keys. It is one map, which is brought up to date between two
   * steps: copy what you want to keep.
   */
  follow(
    options: { readonly prefix: Bytes } & FollowOptions,
  ): AsyncGenerator<ReadonlyMap<string, KeyValue>, void, void>;
  follow(options: ({ readonly key: Bytes } | { readonly prefix: Bytes }) & FollowOptions): AsyncGenerator {
    return follow(this, options);
  }

  /**
   * Grants a lease: keys bound to it are deleted when it is not kept alive for `ttlSeconds`. The member raises a very
   * short one; the answer has what holds. To have it renewed: `holdLease`.
   *
   * @throws {QuorateError} `lease_exists` for an `id` that is in use
   */
  async grantLease(
    ttlSeconds: number,
    options: WriteOptions & { readonly id?: string | undefined } = {},
  ): Promise<{ id: string; ttlSeconds: number }> {
    checkArgument('ttlSeconds', ttlSeconds, seconds);
    const body = { ttl_seconds: ttlSeconds, ...(options.id === undefined ? {} : { id: String(options.id) }) };
    const takes = { ...writeOptions, id: wholeNumber };
    const answer = await this.#write<ApiLeaseAnswer>({ method: 'POST', path: '/v1/leases', body, takes }, options);
    return { id: answer.id, ttlSeconds: answer.ttl_seconds };
  }

  /** Starts the lease's time anew. @throws {QuorateError} `lease_not_found` */
  async keepAlive(id: string, options: CallOptions = {}): Promise<{ ttlSeconds: number }> {
    const request: Request = { method: 'POST', path: `${leasePath(id)}/keepalive`, isRepeatable: true, mayWait: true };
    return { ttlSeconds: (await this.#caller.json<ApiKeepAliveAnswer>(request, options)).ttl_seconds };
  }

  /** Ends a lease and deletes the keys bound to it, in one revision. @throws {QuorateError} `lease_not_found` */
  async revokeLease(id: string, options: WriteOptions = {}): Promise<ApiLeaseRevokeAnswer> {
    return this.#write({ method: 'DELETE', path: leasePath(id) }, options);
  }

  /** How much time a lease has left and, on request, its keys. @throws {QuorateError} `lease_not_found` */
  async lease(
    id: string,
    options: CallOptions & { readonly keys?: boolean | undefined } = {},
  ): Promise<ApiLeaseStatus> {
    const query = new URLSearchParams(options.keys === true ? { keys: 'true' } : {});
    return this.#read(leasePath(id), query, options, { ...getOptions, keys: flag });
  }

  async leases(options: CallOptions = {}): Promise<ApiLeases['leases']> {
    return (await this.#read<ApiLeases>('/v1/leases', new URLSearchParams(), options)).leases;
  }

  /** Grants a lease and renews it until it is released. */
  async holdLease(ttlSeconds: number, options: CallOptions = {}): Promise<HeldLease> {
    let sentAtMs = performance.now();
    const granted = await this.grantLease(ttlSeconds, options);
    if (performance.now() - sentAtMs > granted.ttlSeconds * 500) {
      // The first attempt may have granted it, and the answer came after an outage: by then it could be running out.
      sentAtMs = performance.now();
      await this.keepAlive(granted.id, options);
    }
    return new HeldLease(this, granted.id, granted.ttlSeconds, sentAtMs);
  }

  /**
   * Forgets what was overwritten or deleted before `revision`, which stays readable.
   *
   * @throws {CompactedError} when that has been done; {QuorateError} `future_revision`
   */
  async compact(revision: number, options: WriteOptions = {}): Promise<ApiCompactAnswer> {
    checkArgument('the revision', revision, wholeNumber);
    return this.#write({ method: 'POST', path: '/v1/compact', body: { revision } }, options);
  }

  /** The status of the first member that answers, as it sees itself; `at` names one. */
  status(options: CallOptions = {}): Promise<ApiStatus> {
    return this.#local('/v1/status', options);
  }

  /** The status of every endpoint as it sees itself, in their order. All are asked at once, without retries. */
  async statuses(options: CallOptions = {}): Promise<EndpointStatus[]> {
    checkOptions(options, callOptions);
    return Promise.all(
      this.endpoints.map(async (endpoint) => {
        try {
          return {
            endpoint,
            status: await this.at(endpoint).status({ ...options, timeoutMs: options.timeoutMs ?? 3_000 }),
          };
        } catch (error) {
          if (error instanceof QuorateError) return { endpoint, error };
          throw error;
        }
      }),
    );
  }

  /** The membership, read linearizably. */
  cluster(options: CallOptions = {}): Promise<ApiCluster> {
    return this.#read('/v1/cluster', new URLSearchParams(), options);
  }

  /** Gives an empty member the record that its cluster is founded with; idempotent. */
  bootstrap(record: ApiBootstrap, options: CallOptions = {}): Promise<ApiBootstrap> {
    return this.#caller.json({ method: 'POST', path: '/v1/bootstrap', body: record, isRepeatable: true }, options);
  }

  /** Tells an empty member the cluster that has added it; idempotent. */
  async join(record: ApiJoin, options: CallOptions = {}): Promise<void> {
    await this.#caller.json({ method: 'POST', path: '/v1/join', body: record, isRepeatable: true }, options);
  }

  /**
   * Adds a member as a learner; `joinCluster` does all that it takes to make it a voter.
   *
   * @throws {QuorateError} `member_exists` when name, address or incarnation is taken, `config_index_mismatch` when the
   *   membership has changed since `expected_config_index`
   */
  addMember(member: ApiAddMember, options: CallOptions = {}): Promise<ApiAddMemberAnswer> {
    return this.#administer('POST', '/v1/cluster/members', member, options);
  }

  /** Gives a learner its vote. @throws {QuorateError} `learner_not_in_sync` until it has caught up, `not_a_learner` */
  async promoteMember(id: number, expected: ApiExpected = {}, options: CallOptions = {}): Promise<ApiConfigAnswer> {
    return this.#administer('POST', `${memberPath(id)}/promote`, expected, options);
  }

  /**
   * Removes a member for good: its id is never used again. A leader hands leadership over first.
   *
   * @throws {QuorateError} `quorum_at_risk` when those that stay could not reach a quorum now, `last_voter`
   */
  async removeMember(id: number, expected: ApiExpected = {}, options: CallOptions = {}): Promise<ApiConfigAnswer> {
    return this.#administer('DELETE', memberPath(id), expected, options);
  }

  /** Makes exactly these members the voters, in one joint change; voters that are left out leave the cluster. */
  replaceVoters(target: ApiReplaceVoters, options: CallOptions = {}): Promise<ApiConfigAnswer> {
    return this.#administer('PUT', '/v1/cluster/members', target, options);
  }

  /** Hands leadership to `to`, or to the most caught-up voter. @throws {QuorateError} `transfer_failed` */
  transferLeader(to: ApiTransfer = {}, options: CallOptions = {}): Promise<ApiTransferAnswer> {
    return this.#administer('POST', '/v1/cluster/transfer-leader', to, options);
  }

  /**
   * After the loss of a quorum, and only then: makes the member at this client's only endpoint the one voter of a new
   * cluster. The processes of all others must have been stopped for good before (docs/internals/operator-contract.md, "Quorum recovery").
   */
  async recover(record: ApiRecover, options: CallOptions = {}): Promise<void> {
    this.#onlyEndpoint('recover', ', the surviving member');
    await this.#caller.json({ method: 'POST', path: '/v1/recover', body: record, isRepeatable: true }, options);
  }

  /**
   * Tells the member at this client's only endpoint that all members are about to be stopped: for a minute its preStop
   * hook does not wait for the others.
   */
  async stopTogether(options: CallOptions = {}): Promise<void> {
    this.#onlyEndpoint('stopTogether');
    await this.#caller.json({ method: 'POST', path: '/v1/stop-together', isRepeatable: true }, options);
  }

  /** Reads a consistent backup as a stream. `timeoutMs` is for its beginning; bound the whole by `signal`. */
  snapshot(options: SnapshotOptions = {}): Promise<Snapshot> {
    const { consistency, format } = options;
    const query = new URLSearchParams({ ...(consistency && { consistency }), ...(format && { format }) });
    const takes = snapshotOptions;
    const request: Request = { method: 'GET', path: '/v1/snapshot', query, isRepeatable: true, takes };
    return this.#caller.call(request, options, (response, endpoint) =>
      readSnapshot(response, () => this.#caller.isAlive(endpoint), options.signal),
    );
  }

  /**
   * Reads the log from an index on, and goes on as entries are committed. `timeoutMs` is for its beginning.
   *
   * @throws {QuorateError} `entries_gone` when the member that answers has it no longer; another one may
   */
  async log(from: number, options: CallOptions = {}): Promise<LogStream> {
    checkArgument('the index', from, wholeNumber);
    const query = new URLSearchParams({ from: String(from) });
    const request: Request = { method: 'GET', path: '/v1/log', query, isRepeatable: true };
    return this.#caller.call(request, options, (response, endpoint) =>
      readLog(response, () => this.#caller.isAlive(endpoint), options.signal),
    );
  }

  /**
   * The hash of all keys at a revision that a quorum of the members has. Each of them reads its whole store for it, so
   * `timeoutMs` is a quarter of an hour by default.
   *
   * @throws {CompactedError} when history at `revision` is gone; {QuorateError} `future_revision`, and `corrupt` when no
   *   quorum has the same keys
   */
  async keysHash(revision: number, options: CallOptions = {}): Promise<string> {
    checkOptions(options, callOptions);
    checkArgument('the revision', revision, wholeNumber);
    const { timeoutMs = KEYS_HASH_TIMEOUT_MS } = options;
    const query = new URLSearchParams({ revision: String(revision) });
    const request: Request = {
      method: 'GET',
      path: '/v1/hash',
      query,
      isRepeatable: true,
      attemptTimeoutMs: timeoutMs,
    };
    return (await this.#caller.json<ApiHash>(request, { ...options, timeoutMs })).hash;
  }

  /** Which other cluster this one follows, and how far it has come, read linearizably. */
  followed(options: CallOptions = {}): Promise<ApiFollowed> {
    return this.#caller.json({ method: 'GET', path: '/v1/follow', isRepeatable: true, mayWait: true }, options);
  }

  /**
   * Has this cluster follow another one, or go on by itself: `quorate follow` does the rest.
   *
   * @throws {QuorateError} `revision_mismatch` when the store is not at the revision that is named
   */
  followCluster(body: ApiFollow, options: CallOptions = {}): Promise<ApiFollowed> {
    const request = { method: 'POST', path: '/v1/follow', body, isRepeatable: true, mayWait: true } as const;
    return this.#caller.json(request, options);
  }

  /**
   * Changes the cluster's replication state. This is the low-level call behind `quorate follow`.
   *
   * @throws {QuorateError} `follower` or `revision_mismatch` if the change is not valid in the current state
   */
  changeReplication(body: ApiReplicationChange, options: CallOptions = {}): Promise<ApiFollowed> {
    const request = { method: 'POST', path: '/v1/replication', body, isRepeatable: true, mayWait: true } as const;
    return this.#caller.json(request, options);
  }

  /** Tells a cluster that follows what the other one has done. What it knows already does no harm. */
  replay(revisions: Uint8Array, options: CallOptions = {}): Promise<ApiReplayAnswer> {
    checkArgument('the revisions', revisions, textOrBytes);
    const body = toBytes(revisions);
    return this.#caller.json({ method: 'POST', path: '/v1/replay', body, isRepeatable: true, mayWait: true }, options);
  }

  /** The prefixes that have limits, with what there is below them. */
  async limits(options: CallOptions = {}): Promise<ApiLimitedPrefix[]> {
    return (await this.#read<ApiLimitedPrefixes>('/v1/limits', new URLSearchParams(), options)).limits;
  }

  /**
   * Limits all keys that start with `prefix`, in the place of the limits that they have.
   *
   * @throws {QuorateError} `invalid_request` where another limited prefix has some of these keys
   */
  async setLimit(prefix: Bytes, limits: ApiPrefixLimits, options: WriteOptions = {}): Promise<void> {
    const query = new URLSearchParams();
    setParameter(query, 'prefix', prefix);
    await this.#write({ method: 'PUT', path: '/v1/limits', query, body: limits }, options);
  }

  /** Takes the limits of a prefix away. False where it had none. */
  async removeLimit(prefix: Bytes, options: WriteOptions = {}): Promise<boolean> {
    const query = new URLSearchParams();
    setParameter(query, 'prefix', prefix);
    const request = { method: 'DELETE', path: '/v1/limits', query } as const;
    return (await this.#write<ApiLimitAnswer>(request, options)).had_limit;
  }

  /** The versions of the first member that answers. */
  version(options: CallOptions = {}): Promise<ApiVersion> {
    return this.#local('/version', options);
  }

  /** Whether the member at this client's only endpoint is ready, and which checks fail. */
  async readiness(options: CallOptions = {}): Promise<ApiReadiness> {
    checkOptions(options, callOptions);
    const endpoint = this.#onlyEndpoint('readiness');
    const answer = await (this.#options.fetch ?? globalThis.fetch)(`${endpoint}/readyz?verbose`, {
      headers: { accept: 'application/json' },
      signal: options.signal ?? null,
    });
    return (await answer.json()) as ApiReadiness;
  }

  /** @param which tells which endpoint to name when there are several */
  #onlyEndpoint(call: string, which = ''): string {
    const [endpoint, another] = this.endpoints;
    if (endpoint !== undefined && another === undefined) return endpoint;
    throw new QuorateError('invalid_request', `${call}: specify exactly one endpoint${which}`);
  }

  #read<T>(
    path: string,
    query: URLSearchParams,
    options: GetOptions,
    takes: Request['takes'] = getOptions,
  ): Promise<T> {
    setReadOptions(query, options);
    return this.#caller.json({ ...readRequest(path, query), takes }, options);
  }

  #local<T>(path: string, options: CallOptions): Promise<T> {
    return this.#caller.json({ method: 'GET', path, isRepeatable: true }, options);
  }

  /** Makes a write. All attempts carry one key: whichever of them are carried out, the write happens once. */
  #write<T>(request: Omit<Request, 'isRepeatable'>, options: WriteOptions): Promise<T> {
    const { idempotencyKey: key = randomKey() } = options;
    const isRepeatable = key !== null;
    const headers = { ...request.headers, ...(isRepeatable ? { 'idempotency-key': key } : {}) };
    const sent = { takes: writeOptions, ...request, headers, isRepeatable, mayWait: true };
    const { timeoutMs } = options;
    const isTooLong = isRepeatable && typeof timeoutMs === 'number' && timeoutMs > LONGEST_WRITE_MS;
    return this.#caller.json(sent, isTooLong ? { ...options, timeoutMs: LONGEST_WRITE_MS } : options);
  }

  /** Changes the cluster. These calls carry no key: after an unknown outcome only the caller can see what to do. */
  #administer<T>(method: 'POST' | 'PUT' | 'DELETE', path: string, body: object, options: CallOptions): Promise<T> {
    return this.#caller.json({ method, path, body, isRepeatable: false, mayWait: true }, options);
  }
}

async function readKeyValue(key: Bytes, response: Response): Promise<KeyValue> {
  const { headers } = response;
  return new KeyValue(key, new Uint8Array(await response.arrayBuffer()), {
    createRevision: Number(headers.get(apiHeaders.createRevision)),
    modRevision: revisionOf(headers.get('etag')),
    version: Number(headers.get(apiHeaders.version)),
    lease: headers.get(apiHeaders.lease),
  });
}

/**
 * The revision in an ETag. Proxies that compress make `W/"81"` or `"81-gzip"` of `"81"`. NaN where one has removed it:
 * the value is still worth having.
 */
function revisionOf(etag: string | null): number {
  return Number(/^(?:W\/)?"(\d+)/.exec(etag ?? '')?.[1]);
}

/** A random key, made by hand: browsers give randomUUID to secure pages only, Node before 19 has no global crypto. */
function randomKey(): string {
  if (globalThis.crypto?.randomUUID !== undefined) return globalThis.crypto.randomUUID();
  return Array.from({ length: 4 }, () => Math.random().toString(36).slice(2)).join('');
}
