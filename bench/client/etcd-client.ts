/**
 * An etcd v3 client over one connection, for load generators that share CPUs with the members. Unused responses are not
 * decoded.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, type IncomingHttpHeaders } from 'node:http2';
import { Code, GrpcError } from '../../node/etcd/grpc/status.ts';
import { reflected } from '../../node/etcd/proto/reflected.ts';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { type MemberProcess, urlOf } from '../etcd/member-process.ts';
import { requestFrame } from './request-frame.ts';

/** The flow control window. With HTTP/2's default of 64 KiB, large pages would stall waiting for the client. */
const WINDOW_BYTES = 16 * 2 ** 20;
const FRAME_HEAD_BYTES = 5;
const TIMEOUT_MS = 60_000;
/** Some members scan all keys for a count or a compaction, and there may be ten million. */
const LONG_TIMEOUT_MS = 60 * TIMEOUT_MS;

export type RangeReply = {
  readonly header: { readonly revision: bigint };
  readonly kvs: readonly { readonly key: Buffer; readonly value: Buffer; readonly version: bigint }[];
  /** The number of keys in the range, regardless of `limit`. */
  readonly count: bigint;
};

const rangeReply = reflected<RangeReply>('etcdserverpb.RangeResponse');
const putReply = reflected<{ header: { revision: bigint } }>('etcdserverpb.PutResponse');
const deleteReply = reflected<{ deleted: bigint }>('etcdserverpb.DeleteRangeResponse');
const grantReply = reflected<{ ID: bigint }>('etcdserverpb.LeaseGrantResponse');
const statusReply = reflected<{ isLearner: boolean }>('etcdserverpb.StatusResponse');

export class EtcdClient {
  readonly #session: ClientHttp2Session;

  static async connect(member: MemberProcess): Promise<EtcdClient> {
    const session = connect(urlOf(member), {
      settings: { initialWindowSize: WINDOW_BYTES },
      ...(member.caPath === null ? {} : { ca: readFileSync(member.caPath) }),
    });
    await once(session, 'connect');
    session.setLocalWindowSize(WINDOW_BYTES);
    // Each call reports a lost connection itself.
    session.on('error', () => {});
    return new EtcdClient(session);
  }

  private constructor(session: ClientHttp2Session) {
    this.#session = session;
  }

  close(): void {
    this.#session.destroy();
  }

  /** Resolves with the revision of the put. */
  async put(key: string, value: Buffer, lease: bigint = 0n): Promise<bigint> {
    const request = { key: Buffer.from(key), value, lease };
    return putReply.decode(await this.#call('KV/Put', 'PutRequest', request)).header.revision;
  }

  /** Puts all items in one transaction. */
  async putAll(items: readonly { readonly key: string | Buffer; readonly value: Buffer }[]): Promise<void> {
    const success = items.map(({ key, value }) => ({ request_put: { key: Buffer.from(key), value } }));
    await this.#call('KV/Txn', 'TxnRequest', { success });
  }

  /** @param request fields of `RangeRequest`, such as `limit` */
  async range(key: string | Buffer, request: Message = {}): Promise<RangeReply> {
    const asked = { key: Buffer.from(key), ...request };
    return rangeReply.decode(await this.#call('KV/Range', 'RangeRequest', asked, LONG_TIMEOUT_MS));
  }

  async count(prefix: string, isSerializable: boolean = false): Promise<number> {
    const request = { range_end: endOf(prefix), count_only: true, serializable: isSerializable };
    return Number((await this.range(prefix, request)).count);
  }

  /** Deletes the keys from `key` to the end of the prefix, and resolves with their number. */
  async deleteFrom(key: string, prefix: string): Promise<number> {
    const request = { key: Buffer.from(key), range_end: endOf(prefix) };
    return Number(deleteReply.decode(await this.#call('KV/DeleteRange', 'DeleteRangeRequest', request)).deleted);
  }

  async compact(revision: bigint): Promise<void> {
    await this.#call('KV/Compact', 'CompactionRequest', { revision, physical: true }, LONG_TIMEOUT_MS);
  }

  async grantLease(seconds: number): Promise<bigint> {
    return grantReply.decode(await this.#call('Lease/LeaseGrant', 'LeaseGrantRequest', { TTL: seconds })).ID;
  }

  async isLearner(): Promise<boolean> {
    return statusReply.decode(await this.#call('Maintenance/Status', 'StatusRequest', {})).isLearner;
  }

  /** Opens a raw stream whose messages the caller reads and writes. */
  open(path: string, timeoutMs: number | null = null): ClientHttp2Stream {
    return this.#session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${path}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(timeoutMs === null ? {} : { 'grpc-timeout': `${timeoutMs}m` }),
    });
  }

  /** @throws GrpcError with the member's error, or Unavailable if the connection is lost */
  #call(path: string, type: string, request: Message, timeoutMs: number = TIMEOUT_MS): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#session.destroyed) throw new GrpcError(Code.Unavailable, 'connection lost');
      const stream = this.open(path, timeoutMs);
      const chunks: Buffer[] = [];
      let end: IncomingHttpHeaders = {};
      const take = (headers: IncomingHttpHeaders): void => {
        if (headers['grpc-status'] !== undefined) end = headers;
      };
      stream.on('response', take);
      stream.on('trailers', take);
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      stream.on('error', () => {});
      stream.on('close', () => {
        const code = Number(end['grpc-status'] ?? Code.Unavailable) as Code;
        if (code === Code.Ok) resolve(Buffer.concat(chunks).subarray(FRAME_HEAD_BYTES));
        else reject(new GrpcError(code, decodeURIComponent(String(end['grpc-message'] ?? 'connection lost'))));
      });
      // A stalled member does not enforce the deadline on its side.
      stream.setTimeout(2 * timeoutMs, () => stream.close());
      stream.end(requestFrame(type, request));
    });
  }
}

/** The range end for a prefix. The last byte of the prefix must be below 0xff. */
export function endOf(prefix: string | Buffer): Buffer {
  const end = Buffer.from(prefix);
  end[end.length - 1]! += 1;
  return end;
}
