/**
 * An etcd v3 client over one connection, for load generators that share CPUs with the members. Unused responses are not
 * decoded.
 */
import { readFileSync } from 'node:fs';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { etcdMethod, GrpcConnection, type Method } from '../../standby/grpc/grpc-connection.ts';
import { type MemberProcess, urlOf } from '../etcd/member-process.ts';

const TIMEOUT_MS = 60_000;
/** A count or a compaction may scan all keys, of which there can be ten million. */
const LONG_TIMEOUT_MS = 60 * TIMEOUT_MS;

export type RangeReply = {
  readonly header: { readonly revision: bigint };
  readonly kvs: readonly {
    readonly key: Buffer;
    readonly value: Buffer;
    readonly version: bigint;
    readonly mod_revision: bigint;
  }[];
  readonly more: boolean;
  /** The number of keys in the range, regardless of `limit`. */
  readonly count: bigint;
};

const PUT = etcdMethod('KV/Put', 'Put');
const TXN = etcdMethod('KV/Txn', 'Txn');
const RANGE = etcdMethod('KV/Range', 'Range');
const DELETE = etcdMethod('KV/DeleteRange', 'DeleteRange');
const COMPACT = etcdMethod('KV/Compact', 'Compaction');
const GRANT = etcdMethod('Lease/LeaseGrant', 'LeaseGrant');
const STATUS = etcdMethod('Maintenance/Status', 'Status');
const COMPARE_MOD_REVISION = 2;

export class EtcdClient {
  readonly connection: GrpcConnection;

  static async connect(member: MemberProcess): Promise<EtcdClient> {
    const { tls } = member;
    const files = tls && {
      ca: readFileSync(tls.caPath),
      cert: readFileSync(tls.certPath),
      key: readFileSync(tls.keyPath),
    };
    return new EtcdClient(await GrpcConnection.open(urlOf(member), files ?? {}, { detectsSilence: false }));
  }

  private constructor(connection: GrpcConnection) {
    this.connection = connection;
  }

  close(): void {
    this.connection.close();
  }

  /** Resolves with the revision of the put. */
  async put(key: string, value: Buffer, lease: bigint = 0n): Promise<bigint> {
    const request = { key: Buffer.from(key), value, lease };
    return (await this.#call<{ header: { revision: bigint } }>(PUT, request)).header.revision;
  }

  /**
   * Sends kube-apiserver's transaction for an update, or for a create if `modRevision` is 0. Resolves with its revision.
   * @throws Error if the key has another revision
   */
  async compareAndPut(keyText: string, modRevision: bigint, value: Buffer, lease: bigint): Promise<bigint> {
    const key = Buffer.from(keyText);
    const { header, succeeded } = await this.#call<{ header: { revision: bigint }; succeeded: boolean }>(TXN, {
      compare: [{ key, target: COMPARE_MOD_REVISION, mod_revision: modRevision }],
      success: [{ request_put: { key, value, lease } }],
      failure: modRevision === 0n ? [] : [{ request_range: { key } }],
    });
    if (!succeeded) throw new Error(`${keyText} is not at revision ${modRevision}`);
    return header.revision;
  }

  /** Puts all items in one transaction. */
  async putAll(items: readonly { readonly key: string | Buffer; readonly value: Buffer }[]): Promise<void> {
    const success = items.map(({ key, value }) => ({ request_put: { key: Buffer.from(key), value } }));
    await this.connection.callUndecoded(TXN, { success }, ...deadline(TIMEOUT_MS));
  }

  /** @param request fields of `RangeRequest`, such as `limit` */
  async range(key: string | Buffer, request: Message = {}): Promise<RangeReply> {
    const asked = { key: Buffer.from(key), ...request };
    return this.#call(RANGE, asked, LONG_TIMEOUT_MS);
  }

  /** Lists a prefix without a limit, and resolves with the size of the response. */
  async listBytes(prefix: string): Promise<number> {
    const request = { key: Buffer.from(prefix), range_end: endOf(prefix) };
    return (await this.connection.callUndecoded(RANGE, request, ...deadline(LONG_TIMEOUT_MS))).length;
  }

  async count(prefix: string, isSerializable: boolean = false): Promise<number> {
    const request = { range_end: endOf(prefix), count_only: true, serializable: isSerializable };
    return Number((await this.range(prefix, request)).count);
  }

  /** Deletes the keys from `key` to the end of the prefix, and resolves with their number. */
  async deleteFrom(key: string, prefix: string): Promise<number> {
    const request = { key: Buffer.from(key), range_end: endOf(prefix) };
    return Number((await this.#call<{ deleted: bigint }>(DELETE, request)).deleted);
  }

  async compact(revision: bigint): Promise<void> {
    await this.#call(COMPACT, { revision, physical: true }, LONG_TIMEOUT_MS);
  }

  async grantLease(seconds: number): Promise<bigint> {
    return (await this.#call<{ ID: bigint }>(GRANT, { TTL: seconds })).ID;
  }

  async isLearner(): Promise<boolean> {
    return (await this.#call<{ isLearner: boolean }>(STATUS, {})).isLearner;
  }

  /** @throws GrpcError with the member's error, or Unavailable if the connection is lost */
  #call<Reply extends object>(method: Method, request: Message, timeoutMs: number = TIMEOUT_MS): Promise<Reply> {
    return this.connection.call(method, request, ...deadline(timeoutMs));
  }
}

/**
 * The timeouts of a call: a `grpc-timeout` header for the member, and a longer timeout for the client, because a
 * stalled member does not enforce the header.
 */
function deadline(timeoutMs: number): [headers: Record<string, string>, timeoutMs: number] {
  return [{ 'grpc-timeout': `${timeoutMs}m` }, 2 * timeoutMs];
}

/** The range end for a prefix. The last byte of the prefix must be below 0xff. */
export function endOf(prefix: string | Buffer): Buffer {
  const end = Buffer.from(prefix);
  end[end.length - 1]! += 1;
  return end;
}
