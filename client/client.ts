/** The public `Client` class, which maps each method to a request of the HTTP API. */

import type {
  ApiCompactResponse,
  ApiDeleteResponse,
  ApiHash,
  ApiHistory,
  ApiPutResponse,
  ApiRangeResponse,
  ApiRevisionAt,
  ApiTxn,
  ApiTxnResponse,
} from './api/keys.ts';
import type {
  ApiKeepAliveResponse,
  ApiLeaseResponse,
  ApiLeaseRevokeResponse,
  ApiLeaseStatus,
  ApiLeases,
} from './api/leases.ts';
import type { ApiDisconnected, ApiTop } from './api/load.ts';
import type {
  ApiAddMember,
  ApiAddMemberResponse,
  ApiBootstrap,
  ApiCluster,
  ApiConfigResponse,
  ApiExpected,
  ApiJoin,
  ApiRecover,
  ApiReplaceVoters,
  ApiTransfer,
  ApiTransferResponse,
} from './api/membership.ts';
import type { ApiLimitedPrefix, ApiLimitedPrefixes, ApiLimitResponse, ApiPrefixLimits } from './api/quotas.ts';
import type { ApiFollow, ApiFollowed, ApiReplayResponse, ApiReplicationChange } from './api/replication.ts';
import type { ApiReadiness, ApiStatus, ApiVersion } from './api/status.ts';
import {
  checkArgument,
  checkOptions,
  flag,
  seconds as secondsKind,
  text,
  textOrBytes,
  timeOfDay,
  wholeNumber,
} from './arguments.ts';
import { type Bytes, keyPath, setParameter, toBytes, toText } from './bytes.ts';
import { detectCacheOption } from './calls/caching.ts';
import { type Caller, type CallOptions, callOptions } from './calls/caller.ts';
import { createCaller } from './calls/create-caller.ts';
import type { Request } from './calls/http-request.ts';
import {
  conditions,
  leasePath,
  measure,
  memberPath,
  postRepeatable,
  read,
  readRequest,
  reconfigure,
  setReadOptions,
  write,
} from './calls/requests.ts';
import { readReadiness } from './cluster/readiness.ts';
import { type LogStream, readLog, readSnapshot, type Snapshot } from './cluster/streams.ts';
import { QuorateError } from './errors.ts';
import { type HistoryOptions, historyOptions, type KeyChange, keyChange } from './keys/history.ts';
import { type KeyValue, readKeyValue } from './keys/key-value.ts';
import { rangeQuery, readPages } from './keys/reads.ts';
import {
  type DeleteResponse,
  deleteResponse,
  type PutResponse,
  putResponse,
  type RangePage,
  type TxnResponse,
  txnResponse,
} from './keys/transaction.ts';
import { type Change, update } from './keys/update.ts';
import { HeldLease } from './leases/lease.ts';
import { getOwnDeletions } from './locks/own-deletions.ts';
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
  type TopOptions,
  topOptions,
  type WriteOptions,
  writeOptions,
} from './options.ts';
import { type FollowOptions, follow } from './watches/follow.ts';
import { Watch, type WatchOptions } from './watches/watch.ts';

const KEYS_HASH_TIMEOUT_MS = 900_000;

/** The status of one member, or the error that prevented reading it. */
export type EndpointStatus = { readonly endpoint: string } & (
  | { readonly status: ApiStatus }
  | { readonly error: QuorateError }
);

/**
 * Creates a client. It connects on the first call and does not need to be closed.
 *
 * @throws {QuorateError} `invalid_request` if the options are invalid
 */
export function createClient(options: ClientOptions): Client {
  return new Client(options);
}

/**
 * A client for a Quorate cluster. Any member accepts any call. The client retries a failed call on the next endpoint
 * while that is safe and `timeoutMs` has not elapsed. Reads are linearizable by default. A write resolves once a quorum
 * has persisted it, and is applied only once even if it is retried.
 *
 * Methods reject with a `QuorateError`, whose `code` identifies the cause, or with the reason of an aborted `signal`.
 * After `timeout`, `outcome_unknown`, `unreachable`, `invalid_answer`, `internal` or an abort, a write may have been
 * applied or may still be. After any other code, it has not been applied.
 */
export class Client {
  /** The configured endpoints, without trailing slashes. */
  readonly endpoints: readonly string[];
  /** The default for the lock option of the same name. */
  readonly lockOutageTimeoutMs?: number | undefined;
  readonly #options: ClientOptions;
  #caller: Caller;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#caller = createCaller(options);
    this.endpoints = this.#caller.endpoints;
    this.lockOutageTimeoutMs = options.lockOutageTimeoutMs;
  }

  /** @internal Whether any endpoint has ever responded to this client. */
  get hasConnected(): boolean {
    return this.#caller.hasConnected;
  }

  /** Returns a client with the same options that uses only this endpoint. */
  at(endpoint: string): Client {
    const client = new Client({ ...this.#options, endpoints: [endpoint] });
    // Both clients share the token, so that the user logs in only once.
    client.#caller = this.#caller.at(client.endpoints);
    return client;
  }

  // Keys and values

  /**
   * Reads a key. Returns null if the key does not exist.
   *
   * @throws {CompactedError} if `revision` has been compacted; {QuorateError} `future_revision`
   */
  async get(key: Bytes, options: GetOptions = {}): Promise<KeyValue | null> {
    const { path, query } = keyPath(key);
    setReadOptions(query, options);
    try {
      return await this.#caller.call(readRequest(path, query), options, (response, _, onData) =>
        readKeyValue(key, response, onData),
      );
    } catch (error) {
      if (error instanceof QuorateError && error.code === 'key_not_found') return null;
      throw error;
    }
  }

  /**
   * Sets a key. Without the `lease` option, this detaches the key from its current lease.
   *
   * @throws {QuorateError} `precondition_failed` if `ifRevision` or `ifAbsent` is not met, `lease_not_found`,
   *   `too_large`, `no_space`
   */
  async put(key: Bytes, value: Bytes, options: PutOptions = {}): Promise<PutResponse> {
    const { path, query } = keyPath(key);
    checkArgument('value', value, textOrBytes);
    if (options.lease !== undefined) query.set('lease', options.lease);
    if (options.prev === true) query.set('prev', 'true');
    const headers = conditions(options);
    const request = { method: 'PUT', path, query, headers, body: toBytes(value), takes: putOptions } as const;
    getOwnDeletions(this).note(toText(key), 'Put');
    return putResponse(await write<ApiPutResponse>(this.#caller, request, options));
  }

  /**
   * Deletes a key. Returns `deleted: 0` if the key did not exist.
   *
   * @throws {QuorateError} `precondition_failed` if `ifRevision` is not met
   */
  async delete(key: Bytes, options: DeleteOptions = {}): Promise<DeleteResponse> {
    const { path, query } = keyPath(key);
    if (options.prev === true) query.set('prev', 'true');
    const headers = conditions(options);
    const request = { method: 'DELETE', path, query, headers, takes: deleteOptions } as const;
    const response = await write<ApiDeleteResponse>(this.#caller, request, options);
    if (response.deleted > 0) getOwnDeletions(this).note(toText(key), 'Delete');
    return deleteResponse(response);
  }

  /**
   * Updates a key with an atomic read-modify-write. `change` receives the current value, or null if the key does not
   * exist. It returns the new value, or `undefined` to leave the key unchanged. After a concurrent write, `change` is
   * called again with the latest value. The key keeps its lease. The option `timeoutMs` limits the whole update,
   * including `change`. Without it, conflicts are retried indefinitely.
   *
   *     await client.update('visits', (visits) => String(Number(visits ?? 0) + 1));
   *
   * @returns the key after the update
   */
  update(key: Bytes, change: Change, options: CallOptions = {}): Promise<KeyValue | null> {
    return update(this, key, change, options);
  }

  /** Deletes all keys that start with `prefix` in one revision. The prefix must not be empty. */
  async deletePrefix(
    prefix: Bytes,
    options: WriteOptions & { readonly prev?: boolean | undefined } = {},
  ): Promise<DeleteResponse> {
    const query = new URLSearchParams();
    setParameter(query, 'prefix', prefix);
    if (options.prev === true) query.set('prev', 'true');
    const request = { method: 'DELETE', path: '/v1/kv', query, takes: { ...writeOptions, prev: flag } } as const;
    return deleteResponse(await write<ApiDeleteResponse>(this.#caller, request, options));
  }

  /** Deletes all keys in one revision. */
  async deleteAll(options: WriteOptions = {}): Promise<DeleteResponse> {
    const query = new URLSearchParams({ all: 'true' });
    return deleteResponse(
      await write<ApiDeleteResponse>(this.#caller, { method: 'DELETE', path: '/v1/kv', query }, options),
    );
  }

  /** Reads a range page by page, in key order. All pages are read at the revision of the first page. */
  pages(options: RangeOptions = {}): AsyncGenerator<RangePage, void, void> {
    return readPages(this.#caller, options);
  }

  /** Like `pages`, but yields the items one at a time. */
  async *range(options: RangeOptions = {}): AsyncGenerator<KeyValue, void, void> {
    for await (const page of this.pages(options)) yield* page.items;
  }

  /** Counts the keys in a range. */
  async count(options: RangeOptions = {}): Promise<number> {
    const query = rangeQuery(options);
    query.set('count_only', 'true');
    return (await read<ApiRangeResponse>(this.#caller, '/v1/kv', query, options, rangeOptions)).count;
  }

  /**
   * Yields the changes of a key with their user and time, newest first, back to the compacted revision.
   *
   *     for await (const { user, time, item } of client.history('config/color')) console.log(user, time, item.value);
   */
  async *history(key: Bytes, options: HistoryOptions = {}): AsyncGenerator<KeyChange, void, void> {
    const query = new URLSearchParams();
    setParameter(query, 'key', key);
    if (options.limit !== undefined) query.set('limit', String(options.limit));
    for (;;) {
      const { changes, cursor } = await read<ApiHistory>(this.#caller, '/v1/history', query, options, historyOptions);
      for (const change of changes) yield keyChange(change);
      if (cursor === undefined) return;
      query.set('cursor', cursor);
    }
  }

  /**
   * Returns the revision of the store at a point in time. The result can be up to ten seconds older than that time.
   *
   * @param time a Date, or an RFC 3339 string such as `2026-12-18T14:05:00Z`
   * @throws {CompactedError} if the time is before the retained history; {QuorateError} `future_revision`
   */
  async revisionAt(time: Date | string, options: CallOptions = {}): Promise<ApiRevisionAt> {
    checkArgument('the time', time, timeOfDay);
    const at = typeof time === 'string' ? time : time.toISOString();
    return read(this.#caller, '/v1/revision', new URLSearchParams({ at }), options);
  }

  /**
   * Runs a transaction: evaluates the comparisons in `if`, then executes `then` or `else` atomically in one revision.
   * Build it with `compare` and `operation`, or pass the plain JSON.
   *
   * @throws {QuorateError} `duplicate_key` if one branch writes a key twice
   */
  async txn(transaction: ApiTxn, options: WriteOptions = {}): Promise<TxnResponse> {
    const request = { method: 'POST', path: '/v1/txn', body: transaction } as const;
    const response = await write<ApiTxnResponse>(this.#caller, request, options);
    getOwnDeletions(this).noteTxn(transaction, response);
    return txnResponse(response);
  }

  // Watches

  /** Watches for changes, from now or from a past revision. The watch connects when you start iterating it. */
  watch(options: WatchOptions): Watch {
    return new Watch(this.#caller, options);
  }

  /**
   * Yields the current state of a key and then its state after each change, or null while the key does not exist. No
   * change is missed, even during an outage, but several changes can be coalesced. Use `watch` to see every event.
   */
  follow(options: { readonly key: Bytes } & FollowOptions): AsyncGenerator<KeyValue | null, void, void>;
  /**
   * Yields a map of all keys with a prefix, first as they are and then after each change. The same map is updated in
   * place between iterations, so copy any data that you want to keep.
   */
  follow(
    options: { readonly prefix: Bytes } & FollowOptions,
  ): AsyncGenerator<ReadonlyMap<string, KeyValue>, void, void>;
  follow(options: ({ readonly key: Bytes } | { readonly prefix: Bytes }) & FollowOptions): AsyncGenerator {
    return follow(this.#caller, options);
  }

  // Leases

  /**
   * Grants a lease. Its keys are deleted if it is not renewed within `ttlSeconds`. The member raises a very short TTL
   * to its minimum, so use the returned one. Use `holdLease` for automatic renewal.
   *
   * @throws {QuorateError} `lease_exists` if `id` is in use
   */
  async grantLease(
    ttlSeconds: number,
    options: WriteOptions & { readonly id?: string | undefined } = {},
  ): Promise<{ id: string; ttlSeconds: number }> {
    checkArgument('ttlSeconds', ttlSeconds, secondsKind);
    const body = { ttl_seconds: ttlSeconds, ...(options.id === undefined ? {} : { id: String(options.id) }) };
    const takes = { ...writeOptions, id: wholeNumber };
    const response = await write<ApiLeaseResponse>(
      this.#caller,
      { method: 'POST', path: '/v1/leases', body, takes },
      options,
    );
    return { id: response.id, ttlSeconds: response.ttl_seconds };
  }

  /** Renews a lease once. @throws {QuorateError} `lease_not_found` */
  async keepAlive(id: string, options: CallOptions = {}): Promise<{ ttlSeconds: number }> {
    const request: Request = { method: 'POST', path: `${leasePath(id)}/keepalive`, isRepeatable: true, mayWait: true };
    // Progress must not extend a renewal, because its timeout is how a holder notices that the lease has expired.
    const read = (response: Response) => response.json() as Promise<ApiKeepAliveResponse>;
    return { ttlSeconds: (await this.#caller.call(request, options, read)).ttl_seconds };
  }

  /** Revokes a lease and deletes its keys in one revision. @throws {QuorateError} `lease_not_found` */
  async revokeLease(id: string, options: WriteOptions = {}): Promise<ApiLeaseRevokeResponse> {
    return write(this.#caller, { method: 'DELETE', path: leasePath(id) }, options);
  }

  /** Returns the remaining TTL of a lease and, with `keys`, its keys. @throws {QuorateError} `lease_not_found` */
  async lease(
    id: string,
    options: CallOptions & { readonly keys?: boolean | undefined } = {},
  ): Promise<ApiLeaseStatus> {
    const query = new URLSearchParams(options.keys === true ? { keys: 'true' } : {});
    return read(this.#caller, leasePath(id), query, options, { ...getOptions, keys: flag });
  }

  /** Lists all leases. */
  async leases(options: CallOptions = {}): Promise<ApiLeases['leases']> {
    return (await read<ApiLeases>(this.#caller, '/v1/leases', new URLSearchParams(), options)).leases;
  }

  /** Grants a lease and renews it automatically until it is released. */
  async holdLease(ttlSeconds: number, options: CallOptions = {}): Promise<HeldLease> {
    let sentAtMs = performance.now();
    const granted = await this.grantLease(ttlSeconds, options);
    if (performance.now() - sentAtMs > granted.ttlSeconds * 500) {
      // The call took more than half of the TTL. An early attempt may have granted the lease, which would then be about
      // to expire, so renew it now.
      sentAtMs = performance.now();
      await this.keepAlive(granted.id, options);
    }
    return new HeldLease(this, granted.id, granted.ttlSeconds, sentAtMs);
  }

  // Status

  /** Returns the local status of the first member that responds. Use `at` to choose the member. */
  status(options: CallOptions = {}): Promise<ApiStatus> {
    return this.#caller.json({ method: 'GET', path: '/v1/status', isRepeatable: true }, options);
  }

  /** Queries all endpoints concurrently, without failover, and returns their local statuses in endpoint order. */
  async statuses(options: CallOptions = {}): Promise<EndpointStatus[]> {
    checkOptions(options, callOptions);
    const timeoutMs = options.timeoutMs ?? 3_000;
    return Promise.all(
      this.endpoints.map(async (endpoint) => {
        try {
          return { endpoint, status: await this.at(endpoint).status({ ...options, timeoutMs }) };
        } catch (error) {
          if (error instanceof QuorateError) return { endpoint, error };
          throw error;
        }
      }),
    );
  }

  /** Measures one member's load by client and key prefix. Use `at` to choose the member. */
  async top(options: TopOptions = {}): Promise<ApiTop> {
    checkOptions(options, topOptions);
    const { seconds = 2, limit = 10, depth = 2, ...rest } = options;
    const query = new URLSearchParams({ seconds: String(seconds), limit: String(limit), depth: String(depth) });
    return measure(this.#caller, { method: 'GET', path: '/v1/top', query }, seconds, rest);
  }

  /** Closes one member's connections from `IP:PORT` or `IP`, and returns their number. */
  async disconnectClient(address: string, options: CallOptions = {}): Promise<number> {
    checkArgument('the address', address, text);
    const query = new URLSearchParams({ client: address });
    const request: Request = { method: 'DELETE', path: '/v1/top', query, isRepeatable: false };
    return (await this.#caller.json<ApiDisconnected>(request, options)).disconnected;
  }

  /** Records a CPU profile of one member. Save it as JSON in a `.cpuprofile` file. */
  async cpuProfile(seconds: number, options: CallOptions = {}): Promise<object> {
    checkOptions(options, callOptions);
    checkArgument('the number of seconds', seconds, wholeNumber);
    const query = new URLSearchParams({ seconds: String(seconds) });
    return measure(this.#caller, { method: 'POST', path: '/v1/profile', query }, seconds, options);
  }

  /** Returns the versions of the first member that responds. */
  version(options: CallOptions = {}): Promise<ApiVersion> {
    return this.#caller.json({ method: 'GET', path: '/version', isRepeatable: true }, options);
  }

  /** Returns whether the member is ready, and which checks fail. The client must have exactly one endpoint. */
  async readiness(options: CallOptions = {}): Promise<ApiReadiness> {
    checkOptions(options, callOptions);
    const endpoint = onlyEndpoint(this.#caller, 'readiness');
    const { fetch = globalThis.fetch } = this.#options;
    // Bypass the retries, because a member that is not ready responds with 503, and that response is the result.
    const response = await fetch(`${endpoint}/readyz?verbose`, {
      headers: { accept: 'application/json' },
      ...detectCacheOption(),
      signal: options.signal ?? null,
    });
    return readReadiness(response, endpoint);
  }

  // Membership

  /** Returns the membership, read linearizably. */
  cluster(options: CallOptions = {}): Promise<ApiCluster> {
    return read(this.#caller, '/v1/cluster', new URLSearchParams(), options);
  }

  /** Sends the bootstrap record of a new cluster to a member without data. Idempotent. See also `formCluster`. */
  bootstrap(record: ApiBootstrap, options: CallOptions = {}): Promise<ApiBootstrap> {
    return this.#caller.json({ method: 'POST', path: '/v1/bootstrap', body: record, isRepeatable: true }, options);
  }

  /**
   * Sends the join record to a member without data. The record names the cluster that has added the member. Idempotent.
   * See also `joinCluster`.
   */
  async join(record: ApiJoin, options: CallOptions = {}): Promise<void> {
    await this.#caller.json({ method: 'POST', path: '/v1/join', body: record, isRepeatable: true }, options);
  }

  /**
   * Adds a member as a learner. `joinCluster` performs all steps up to its promotion to voter.
   *
   * @throws {QuorateError} `member_exists` if the name, address or incarnation (data directory ID) is in use,
   * `config_index_mismatch` if the membership has changed since `expected_config_index`
   */
  addMember(member: ApiAddMember, options: CallOptions = {}): Promise<ApiAddMemberResponse> {
    return reconfigure(this.#caller, 'POST', '/v1/cluster/members', member, options);
  }

  /** Promotes a learner to voter. @throws {QuorateError} `learner_not_in_sync` until it catches up, `not_a_learner` */
  async promoteMember(id: number, expected: ApiExpected = {}, options: CallOptions = {}): Promise<ApiConfigResponse> {
    return reconfigure(this.#caller, 'POST', `${memberPath(id)}/promote`, expected, options);
  }

  /**
   * Removes a member permanently. Its ID is never reused. If it is the leader, it transfers leadership first.
   *
   * @throws {QuorateError} `quorum_at_risk` if too few remaining voters are reachable, `last_voter`
   */
  async removeMember(id: number, expected: ApiExpected = {}, options: CallOptions = {}): Promise<ApiConfigResponse> {
    return reconfigure(this.#caller, 'DELETE', memberPath(id), expected, options);
  }

  /** Replaces the set of voters in one joint consensus change. Voters that are not listed leave the cluster. */
  replaceVoters(target: ApiReplaceVoters, options: CallOptions = {}): Promise<ApiConfigResponse> {
    return reconfigure(this.#caller, 'PUT', '/v1/cluster/members', target, options);
  }

  /** Transfers leadership to `to`, or to the most up-to-date voter. @throws {QuorateError} `transfer_failed` */
  transferLeader(to: ApiTransfer = {}, options: CallOptions = {}): Promise<ApiTransferResponse> {
    return reconfigure(this.#caller, 'POST', '/v1/cluster/transfer-leader', to, options);
  }

  /**
   * Recovers from a permanent loss of quorum: makes the member at this client's only endpoint the sole voter of a new
   * cluster. Stop all other members permanently first. See "Quorum recovery" in docs/internals/operator-contract.md.
   */
  async recover(record: ApiRecover, options: CallOptions = {}): Promise<void> {
    onlyEndpoint(this.#caller, 'recover', ', the surviving member');
    await this.#caller.json({ method: 'POST', path: '/v1/recover', body: record, isRepeatable: true }, options);
  }

  /**
   * Notifies the member at this client's only endpoint that all members are about to stop. For the next minute, its
   * preStop hook does not wait for the other members.
   */
  async stopTogether(options: CallOptions = {}): Promise<void> {
    onlyEndpoint(this.#caller, 'stopTogether');
    await this.#caller.json({ method: 'POST', path: '/v1/stop-together', isRepeatable: true }, options);
  }

  /**
   * Notifies the member at this client's only endpoint that a quorum serves without it. If that member has no leader,
   * it moves its clients to other members for the next ten seconds.
   */
  async quorumElsewhere(options: CallOptions = {}): Promise<void> {
    onlyEndpoint(this.#caller, 'quorumElsewhere');
    await this.#caller.json({ method: 'POST', path: '/v1/quorum-elsewhere', isRepeatable: true }, options);
  }

  // Compaction, backups and quotas

  /**
   * Compacts history: discards the versions that were overwritten or deleted before `revision`, which stays readable.
   *
   * @throws {CompactedError} if `revision` is already compacted; {QuorateError} `future_revision`
   */
  async compact(revision: number, options: WriteOptions = {}): Promise<ApiCompactResponse> {
    checkArgument('the revision', revision, wholeNumber);
    return write(this.#caller, { method: 'POST', path: '/v1/compact', body: { revision } }, options);
  }

  /** Streams a consistent snapshot. `timeoutMs` covers only the start of the stream; use `signal` to limit the rest. */
  snapshot(options: SnapshotOptions = {}): Promise<Snapshot> {
    const { consistency, format } = options;
    const query = new URLSearchParams({ ...(consistency && { consistency }), ...(format && { format }) });
    const request: Request = { method: 'GET', path: '/v1/snapshot', query, isRepeatable: true, takes: snapshotOptions };
    return this.#caller.call(request, options, (response, endpoint) =>
      readSnapshot(response, () => this.#caller.isAlive(endpoint), options.signal),
    );
  }

  /**
   * Streams the Raft log from an index and continues as entries are committed. `timeoutMs` covers only the start.
   *
   * @throws {QuorateError} `entries_gone` if the responding member has truncated that index; another may still have it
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
   * Returns the hash of all keys at a revision, as agreed by a quorum. Each member reads its whole store to compute it,
   * so `timeoutMs` defaults to 15 minutes.
   *
   * @throws {CompactedError} if `revision` has been compacted; {QuorateError} `future_revision`, or `corrupt` if no
   *   quorum has identical keys
   */
  async keysHash(revision: number, options: CallOptions = {}): Promise<string> {
    checkOptions(options, callOptions);
    checkArgument('the revision', revision, wholeNumber);
    const query = new URLSearchParams({ revision: String(revision) });
    const request: Request = {
      method: 'GET',
      path: '/v1/hash',
      query,
      isRepeatable: true,
      workTimeoutMs: KEYS_HASH_TIMEOUT_MS,
    };
    return (await this.#caller.json<ApiHash>(request, options)).hash;
  }

  /** Lists the prefixes that have a quota, with their limits and usage. */
  async limits(options: CallOptions = {}): Promise<ApiLimitedPrefix[]> {
    return (await read<ApiLimitedPrefixes>(this.#caller, '/v1/limits', new URLSearchParams(), options)).limits;
  }

  /**
   * Sets the quota for the keys that start with `prefix`, replacing any previous limits of that prefix.
   *
   * @throws {QuorateError} `invalid_request` if the prefix overlaps another prefix that has a quota
   */
  async setLimit(prefix: Bytes, limits: ApiPrefixLimits, options: WriteOptions = {}): Promise<void> {
    const query = new URLSearchParams();
    setParameter(query, 'prefix', prefix);
    await write(this.#caller, { method: 'PUT', path: '/v1/limits', query, body: limits }, options);
  }

  /** Removes the quota of a prefix. Returns false if it had none. */
  async removeLimit(prefix: Bytes, options: WriteOptions = {}): Promise<boolean> {
    const query = new URLSearchParams();
    setParameter(query, 'prefix', prefix);
    return (await write<ApiLimitResponse>(this.#caller, { method: 'DELETE', path: '/v1/limits', query }, options))
      .had_limit;
  }

  // Replication between clusters

  /** Returns the source that this cluster replicates, if any, and its progress. The read is linearizable. */
  followed(options: CallOptions = {}): Promise<ApiFollowed> {
    return this.#caller.json({ method: 'GET', path: '/v1/follow', isRepeatable: true, mayWait: true }, options);
  }

  /**
   * Makes this cluster a standby of another cluster, or independent again. `quorate follow` performs the replication.
   *
   * @throws {QuorateError} `revision_mismatch` if the store is not at the given revision
   */
  followCluster(body: ApiFollow, options: CallOptions = {}): Promise<ApiFollowed> {
    return postRepeatable(this.#caller, '/v1/follow', body, options);
  }

  /**
   * Changes the cluster's replication state. This is the low-level call behind `quorate follow`.
   *
   * @throws {QuorateError} `follower` or `revision_mismatch` if the change is not valid in the current state
   */
  changeReplication(body: ApiReplicationChange, options: CallOptions = {}): Promise<ApiFollowed> {
    return postRepeatable(this.#caller, '/v1/replication', body, options);
  }

  /** Applies revisions of the source to a standby cluster. Revisions that it already has are ignored. */
  replay(revisions: Uint8Array, options: CallOptions = {}): Promise<ApiReplayResponse> {
    checkArgument('the revisions', revisions, textOrBytes);
    return postRepeatable(this.#caller, '/v1/replay', toBytes(revisions), options);
  }
}

/** @param which text that is appended to the error to say which endpoint is required */
function onlyEndpoint({ endpoints: [endpoint, another] }: Caller, call: string, which = ''): string {
  if (endpoint !== undefined && another === undefined) return endpoint;
  throw new QuorateError('invalid_request', `${call}: specify exactly one endpoint${which}`);
}
