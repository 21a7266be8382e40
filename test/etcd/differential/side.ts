/**
 * One of the two compared systems. Revisions in its requests and responses are relative to the start of the run, so
 * runs are independent of earlier ones.
 */

import { GrpcError } from '../../../node/etcd/grpc/status.ts';
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import { etcdMethod, GrpcConnection, type Stream } from '../../../standby/grpc/grpc-connection.ts';

/** A revision in a request, relative to the first revision of the run. */
export type At = { readonly at: number };

/** A request: its method, such as `KV/Range`, its type and its message. */
export type Request = { readonly path: string; readonly type: string; readonly message: Message };

export type Reply = { readonly error: string } | { readonly message: unknown };

const REVISIONS: ReadonlySet<string> = new Set([
  'revision',
  'create_revision',
  'mod_revision',
  'compact_revision',
  'hash_revision',
]);

/**
 * Fields that are not compared. `authRevision` differs because granting a role twice is a change in Quorate but not in
 * etcd.
 */
const NAMELESS: ReadonlySet<string> = new Set(['cluster_id', 'member_id', 'raft_term', 'authRevision']);

/** Only ends a call that hangs. */
const TIMEOUT_MS = 300_000;

export class Side {
  readonly #connection: GrpcConnection;
  base = 0n;

  static async connect(url: string): Promise<Side> {
    return new Side(await GrpcConnection.open(url, {}, { detectsSilence: false }));
  }

  private constructor(connection: GrpcConnection) {
    this.#connection = connection;
  }

  close(): void {
    this.#connection.close();
  }

  async ask({ path, type, message }: Request, token?: string): Promise<Reply> {
    const reply = await this.#call(path, type, this.absolute(message), token);
    return typeof reply === 'string' ? { error: reply } : { message: this.relative(reply) };
  }

  /** Sends a request and returns the unmodified response. @throws Error if the request fails */
  async raw(path: string, type: string, message: Message, token?: string): Promise<Message> {
    const reply = await this.#call(path, type, message, token);
    if (typeof reply === 'string') throw new Error(`${path}: ${reply}`);
    return reply;
  }

  watch(token?: string): Stream<Message, Message> {
    return this.#connection.stream(etcdMethod('Watch/Watch', 'Watch'), token === undefined ? {} : { token });
  }

  /** The response, or the error as `CODE MESSAGE`. */
  async #call(path: string, type: string, message: Message, token?: string): Promise<Message | string> {
    const method = etcdMethod(path, type.replace(/Request$/, ''));
    try {
      return await this.#connection.call<Message, Message>(
        method,
        message,
        token === undefined ? {} : { token },
        TIMEOUT_MS,
      );
    } catch (error) {
      if (error instanceof GrpcError) return `${error.code} ${error.message}`;
      throw error;
    }
  }

  absolute(message: Message): Message {
    return mapped(message, (_name, value) => (isAt(value) ? this.base + BigInt(value.at) : undefined)) as Message;
  }

  relative(message: unknown): unknown {
    return mapped(message, (name, value) => {
      if (Buffer.isBuffer(value)) return value.toString('latin1');
      if (NAMELESS.has(name)) return value !== 0n;
      if (typeof value !== 'bigint') return undefined;
      return REVISIONS.has(name) && value !== 0n ? `+${value - this.base}` : String(value);
    });
  }
}

function isAt(value: unknown): value is At {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, 'at');
}

/** @param change returns a field's new value, or undefined to recurse into the field or keep it */
function mapped(value: unknown, change: (name: string, value: unknown) => unknown, name = ''): unknown {
  const changed = change(name, value);
  if (changed !== undefined) return changed;
  if (Array.isArray(value)) return value.map((item) => mapped(item, change, name));
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, mapped(item, change, key)]));
}
