/** Reads the source through the etcd v3 gRPC API, which etcd and Quorate both serve. */

import { randomUUID } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import type { SecureClientSessionOptions } from 'node:http2';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import type { ApiStatus } from '../../client/api/status.ts';
import { Code, GrpcError } from '../../node/etcd/grpc/status.ts';
import type { KeyEvent, KeyValue, LeaseId } from '../../node/store/types.ts';
import type {
  AuthStatus,
  RangeRequest,
  Source,
  SourceBatch,
  SourceConnection,
  SourceRole,
  SourceSnapshot,
} from '../clusters/source.ts';
import { FollowError, SourceCompacted, SourceIncomplete, SourceUnavailable } from '../errors/error.ts';
import { classifyRefusal } from '../errors/refusal-cause.ts';
import { etcdMethod, GrpcConnection, type Method, type Stream } from './grpc-connection.ts';
import { withSnapshotFile } from './snapshot-file.ts';
import { startTimeAt } from './start-time.ts';

export type GrpcSourceOptions = Pick<Source, 'admin' | 'usesClientCertificate'> & {
  readonly endpoints: readonly string[];
  /** Called for each connection, because certificates and tokens are rotated while a standby runs. */
  readonly credentials: () => Promise<SourceCredentials>;
  readonly user: { readonly name: string; readonly password: string } | null;
  /** The directory that holds a snapshot of the source during a copy. */
  readonly directory: string;
  readonly onProgress: (text: string) => void;
};

export type SourceCredentials = {
  readonly tls: SecureClientSessionOptions;
  /** The admin token of a Quorate source. */
  readonly adminToken: string | null;
};

type WireKeyValue = {
  readonly key: Buffer;
  readonly create_revision: bigint;
  readonly mod_revision: bigint;
  readonly version: bigint;
  readonly value: Buffer;
  readonly lease: bigint;
};
type RangeReply = {
  readonly header: { readonly cluster_id: bigint; readonly revision: bigint };
  readonly kvs: readonly WireKeyValue[];
  readonly more: boolean;
};
type AlarmReply = { readonly alarms: readonly { readonly memberID: bigint; readonly alarm: number }[] };
type WatchReply = {
  readonly canceled: boolean;
  readonly compact_revision: bigint;
  readonly cancel_reason: string;
  readonly fragment: boolean;
  readonly events: readonly { readonly type: number; readonly kv: WireKeyValue }[];
};
type Headers = Readonly<Record<string, string>>;

const ZERO = Buffer.from([0]);
const DELETE = 1;
const CORRUPT = 2;
const [ACTIVATE, DEACTIVATE] = [1, 2];
/** How long the source may send nothing while a call waits. */
const TIMEOUT_MS = 5_000;
/** etcd limits a page only by its number of keys. A larger page is abandoned, and requested again with fewer keys. */
const MAX_PAGE_BYTES = 16 << 20;
const PAGE_SHRINK_FACTOR = 8;

const method = (service: string, name: string): Method => etcdMethod(`${service}/${name}`, name);
const RANGE = method('KV', 'Range');
const WATCH = method('Watch', 'Watch');
const SNAPSHOT = method('Maintenance', 'Snapshot');
const ALARM = method('Maintenance', 'Alarm');
const LEASES = method('Lease', 'LeaseLeases');
const KEEP_ALIVE = method('Lease', 'LeaseKeepAlive');
const TIME_TO_LIVE = method('Lease', 'LeaseTimeToLive');
const AUTH_STATUS = method('Auth', 'AuthStatus');
const AUTHENTICATE = method('Auth', 'Authenticate');

export function grpcSource(given: GrpcSourceOptions): Source {
  const options = { ...given, credentials: tolerateRenewals(given.credentials) };
  const { endpoints, admin, usesClientCertificate } = options;
  let preferred = 0;
  const connectTo = async (endpoint: string): Promise<SourceConnection> => {
    const { tls } = await options.credentials();
    const grpc = await GrpcConnection.open(endpoint, tls, { timeouts: 'Idle' }).catch((error: unknown) =>
      Promise.reject(translated(error)),
    );
    const connection = new MemberConnection(endpoint, grpc, options);
    try {
      await connection.position();
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  };
  return {
    admin,
    usesClientCertificate,
    async connect() {
      for (let attempt = 1; ; attempt += 1) {
        try {
          return await connectTo(endpoints[preferred]!);
        } catch (error) {
          if (!(error instanceof SourceUnavailable)) throw error;
          preferred = (preferred + 1) % endpoints.length;
          if (attempt === endpoints.length) throw error;
        }
      }
    },
    async responds() {
      const { tls } = await options.credentials();
      return (await Promise.all(endpoints.map((endpoint) => probe(endpoint, tls)))).includes(true);
    },
  };
}

/** A linearizable read and a login both need a leader, so this sends a serializable read without a token. */
async function probe(endpoint: string, tls: SecureClientSessionOptions): Promise<boolean> {
  try {
    const grpc = await GrpcConnection.open(endpoint, tls);
    await grpc.call(RANGE, { key: ZERO, serializable: true }, {}, TIMEOUT_MS).finally(() => grpc.close());
    return true;
  } catch (error) {
    if (!(error instanceof GrpcError)) throw error;
    // A proxy without a backend also responds with `Unavailable`.
    return !TRANSIENT.has(error.code) || classifyRefusal(error) !== null;
  }
}

/** During a renewal, a file can be missing, or the key can belong to another certificate. */
function tolerateRenewals(read: GrpcSourceOptions['credentials']): GrpcSourceOptions['credentials'] {
  let hasWorked = false;
  return async () => {
    try {
      const credentials = await read();
      createSecureContext(credentials.tls);
      hasWorked = true;
      return credentials;
    } catch (error) {
      if (!hasWorked) throw error;
      throw new SourceUnavailable(`cannot use the credentials for the source: ${(error as Error).message}`);
    }
  };
}

class MemberConnection implements SourceConnection {
  readonly #endpoint: string;
  readonly #grpc: GrpcConnection;
  readonly #options: GrpcSourceOptions;
  /** Shared by concurrent calls, so that an expired token causes one login. */
  #login: Promise<Headers> | null = null;
  #isKnownEtcd = false;

  constructor(endpoint: string, grpc: GrpcConnection, options: GrpcSourceOptions) {
    this.#endpoint = endpoint;
    this.#grpc = grpc;
    this.#options = options;
  }

  async position(): Promise<{ readonly clusterId: string; readonly revision: number }> {
    // Read a single key, because etcd would count all keys of a range.
    const { header } = await this.#call<RangeReply>(RANGE, { key: ZERO });
    return { clusterId: header.cluster_id.toString(16).padStart(16, '0'), revision: Number(header.revision) };
  }

  /**
   * Checks `/version`. An address that serves only gRPC, as with `--listen-client-http-urls`, is followed like an etcd.
   */
  async isQuorate(): Promise<boolean> {
    const isQuorate = (await this.#get('/version'))?.includes('"quorate"');
    this.#isKnownEtcd = isQuorate === false;
    return isQuorate === true;
  }

  async isFenced(): Promise<boolean> {
    if (this.#isKnownEtcd) return false;
    // This renews an expired token.
    await this.position();
    // A fence rejects every renewal. No lease has ID 0, so the call changes nothing. Its other failures must not stop
    // replication, which does not need it.
    return this.#grpc.call(KEEP_ALIVE, { ID: 0n }, await this.#loggedIn(), TIMEOUT_MS).then(
      () => false,
      (error: unknown) => classifyRefusal(error) === 'Fenced',
    );
  }

  async role(): Promise<SourceRole | null> {
    // The token can expire between its renewal and its use.
    const body = (await this.#readStatus()) ?? (await this.#readStatus());
    if (body === null) return null;
    const { following = null, replication } = parseStatus(body);
    return { source: following, ...(replication && { replication }) };
  }

  async startTime(): Promise<string | null> {
    return startTimeAt(this.#endpoint, (await this.#options.credentials()).tls);
  }

  async authStatus(): Promise<AuthStatus> {
    const { authRevision, enabled } = await this.#call<{ authRevision: bigint; enabled: boolean }>(AUTH_STATUS, {});
    return { revision: Number(authRevision), isEnabled: enabled };
  }

  async *watch(fromRevision: number, signal: AbortSignal): AsyncGenerator<SourceBatch, void, undefined> {
    const stream = await this.#open<WatchReply>(WATCH);
    const end = (): void => stream.close();
    signal.addEventListener('abort', end, { once: true });
    try {
      if (signal.aborted) return;
      stream.send({
        create_request: { key: ZERO, range_end: ZERO, start_revision: BigInt(fromRevision), fragment: true },
      });
      for await (const reply of stream.replies) {
        if (reply.compact_revision > 0n) throw new SourceCompacted(fromRevision);
        if (reply.canceled) throw new SourceUnavailable(`the source canceled the watch: ${reply.cancel_reason}`);
        if (reply.events.length > 0) yield { events: reply.events.map(eventOf), isContinued: reply.fragment };
      }
      throw new SourceUnavailable('the source ended the watch');
    } catch (error) {
      if (!signal.aborted) throw translated(error);
    } finally {
      signal.removeEventListener('abort', end);
      stream.close();
    }
  }

  async range({ from, to, revision, limit, keysOnly }: RangeRequest): ReturnType<SourceConnection['range']> {
    const request = {
      key: from,
      range_end: to ?? ZERO,
      revision: BigInt(revision),
      limit: BigInt(limit),
      keys_only: keysOnly,
    };
    try {
      const { kvs, more } = await this.#call<RangeReply>(RANGE, request, limit > 1 ? MAX_PAGE_BYTES : undefined);
      return { items: kvs.map(itemOf), hasMore: more };
    } catch (error) {
      const { cause } = error as Error;
      if (limit > 1 && cause instanceof GrpcError && cause.code === Code.ResourceExhausted)
        return this.range({ from, to, revision, limit: Math.ceil(limit / PAGE_SHRINK_FACTOR), keysOnly });
      throw classifyRefusal(cause) === 'Compacted' ? new SourceCompacted(revision) : error;
    }
  }

  async leases(): Promise<readonly LeaseId[]> {
    return (await this.#call<{ leases: readonly { ID: bigint }[] }>(LEASES, {})).leases.map(({ ID }) => ID);
  }

  async ttlSecondsOf(ID: LeaseId): Promise<number | null> {
    const { grantedTTL, TTL } = await this.#call<{ grantedTTL: bigint; TTL: bigint }>(TIME_TO_LIVE, { ID });
    return TTL === -1n || grantedTTL <= 0n ? null : Number(grantedTTL);
  }

  async withSnapshot<T>(use: (snapshot: SourceSnapshot) => Promise<T>, signal: AbortSignal): Promise<T> {
    const path = join(this.#options.directory, `${randomUUID()}.snapshot`);
    try {
      await this.#saveSnapshot(path, signal);
      return await withSnapshotFile(path, use);
    } finally {
      await rm(path, { force: true });
    }
  }

  async corruptAlarms(): Promise<readonly bigint[]> {
    const { alarms } = await this.#call<AlarmReply>(ALARM, {});
    return alarms.filter(({ alarm }) => alarm === CORRUPT).map(({ memberID }) => memberID);
  }

  async setCorruptAlarm(memberID: bigint, isActive: boolean): Promise<void> {
    await this.#call(ALARM, { action: isActive ? ACTIVATE : DEACTIVATE, memberID, alarm: CORRUPT });
  }

  close(): void {
    this.#grpc.close();
  }

  /** `quorate etcd` shows its status only to users. */
  async #readStatus(): Promise<string | null> {
    // The status is local. After a linearizable read, this member has applied every earlier change. The read also
    // renews an expired token.
    await this.position();
    const { token } = await this.#loggedIn();
    return this.#get('/v1/status', token === undefined ? {} : { authorization: `Bearer ${token}` });
  }

  #get(path: string, credentials: Headers = {}): Promise<string | null> {
    return this.#grpc.get(path, TIMEOUT_MS, credentials).catch((error: unknown) => Promise.reject(translated(error)));
  }

  async #saveSnapshot(path: string, signal: AbortSignal): Promise<void> {
    const { adminToken } = await this.#options.credentials();
    await using file = await open(path, 'wx', 0o600);
    const stream = await this.#open<{ blob: Buffer }>(
      SNAPSHOT,
      adminToken === null ? {} : { authorization: `Bearer ${adminToken}` },
    );
    try {
      stream.send({});
      stream.endRequests();
      let savedBytes = 0;
      for await (const { blob } of stream.replies) {
        signal.throwIfAborted();
        await file.writeFile(blob);
        savedBytes += blob.length;
        this.#options.onProgress(`saved ${Math.round(savedBytes / 2 ** 20)} MiB`);
      }
    } catch (error) {
      throw translated(error);
    } finally {
      stream.close();
    }
  }

  /** Makes an idempotent call. If the source rejects the token, it logs in again and retries once. */
  async #call<Reply extends object>(called: Method, request: object, maxBytes?: number): Promise<Reply> {
    for (let attempt = 1; ; attempt += 1) {
      const login = this.#loggedIn();
      const headers = await login;
      try {
        return await this.#grpc.call<object, Reply>(called, request, headers, TIMEOUT_MS, maxBytes);
      } catch (error) {
        const mayLackToken = attempt === 1 && headers['token'] === undefined;
        if (this.#options.user === null || !needsLogin(error, mayLackToken)) throw translated(error);
        if (attempt === 2) throw new SourceUnavailable(`the source rejected a new token: ${error.message}`);
        if (this.#login === login) this.#login = null;
      }
    }
  }

  async #open<Reply extends object>(called: Method, headers: Headers = {}): Promise<Stream<object, Reply>> {
    // A stream cannot be retried, so first make a unary call, which renews the token if it has expired.
    await this.#call(RANGE, { key: ZERO, serializable: true });
    const token = await this.#loggedIn();
    try {
      return this.#grpc.stream<object, Reply>(called, { ...headers, ...token });
    } catch (error) {
      throw translated(error);
    }
  }

  #loggedIn(): Promise<Headers> {
    this.#login ??= this.#logIn();
    return this.#login;
  }

  async #logIn(): Promise<Headers> {
    const { user } = this.#options;
    if (user === null) return {};
    try {
      const { token } = await this.#grpc.call<object, { token: string }>(AUTHENTICATE, user, {}, TIMEOUT_MS);
      return { token };
    } catch (error) {
      // Continue without a token, as etcd's own client does.
      if (classifyRefusal(error) === 'AuthDisabled') return {};
      throw translated(error);
    }
  }
}

function parseStatus(body: string): ApiStatus {
  try {
    return JSON.parse(body) as ApiStatus;
  } catch {
    throw new SourceUnavailable("the source's response to GET /v1/status is incomplete or not JSON");
  }
}

/**
 * @param mayLackToken whether the source may have enabled authentication since the last login. It then takes the client
 * certificate's name for the user, and denies permission.
 */
function needsLogin(error: unknown, mayLackToken: boolean): error is GrpcError {
  const cause = classifyRefusal(error);
  return cause === 'TokenOutdated' || cause === 'TokenMissing' || (cause === 'PermissionDenied' && mayLackToken);
}

/** Turns a gRPC error into a transient error or into a message for the user. */
function translated(error: unknown): unknown {
  if (!(error instanceof GrpcError)) return error;
  const { code, message } = error;
  const cause = classifyRefusal(error);
  if (cause === 'IncompleteCopy') return new SourceIncomplete();
  if (TRANSIENT.has(code) && cause !== 'WrongPassword') return new SourceUnavailable(message, { cause: error });
  if (cause === 'NoAuthStatusMethod') {
    return new FollowError(
      'the source is an etcd older than 3.5, which cannot be followed: restore a snapshot of it instead',
    );
  }
  if (cause === 'WrongPassword') {
    return new FollowError(
      'the source rejected the user name or password: check --source-user and --source-password-file, or username and password in --source-credentials',
    );
  }
  if (
    code === Code.Unauthenticated ||
    code === Code.PermissionDenied ||
    cause === 'TokenMissing' ||
    cause === 'PermissionDenied'
  ) {
    return new FollowError(
      `the source denied access (${message}): name a user with the root role in --source-user, and pass a Quorate source's admin token in --source-token-file`,
    );
  }
  return new FollowError(`the source returned an error: ${message}`, { cause: error });
}

const TRANSIENT: ReadonlySet<Code> = new Set([
  Code.Unavailable,
  Code.DeadlineExceeded,
  Code.Canceled,
  Code.ResourceExhausted,
]);

function eventOf({ type, kv }: WatchReply['events'][number]): KeyEvent {
  return { kind: type === DELETE ? 'Delete' : 'Put', item: itemOf(kv) };
}

function itemOf({ key, value, create_revision, mod_revision, version, lease }: WireKeyValue): KeyValue {
  return {
    key,
    value,
    createRevision: Number(create_revision),
    modRevision: Number(mod_revision),
    version: Number(version),
    lease,
  };
}
