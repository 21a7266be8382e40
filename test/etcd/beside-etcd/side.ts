/**
 * One of the two compared systems. Revisions in its requests and responses are relative to the start of the run, so
 * runs are independent of earlier ones.
 */
import { GrpcClient, type GrpcStream, type Message } from '../../../node/etcd/testing/grpc-client.ts';

/** A revision in a request, relative to the first revision of the run. */
export type At = { readonly at: number };

/** A request: its method, such as `KV/Range`, its type and its message. */
export type Request = { readonly path: string; readonly type: string; readonly message: Message };

export type Answer = { readonly error: string } | { readonly message: unknown };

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

export class Side {
  readonly client: GrpcClient;
  base = 0n;

  static async connect(url: string): Promise<Side> {
    // Only the test context's `after` is used, and it needs no cleanup: the connection ends when the server process
    // exits.
    const context = { after: () => undefined } as unknown as Parameters<typeof GrpcClient.connect>[0];
    return new Side(await GrpcClient.connect(context, url));
  }

  private constructor(client: GrpcClient) {
    this.client = client;
  }

  close(): void {
    this.client.session.destroy();
  }

  async ask({ path, type, message }: Request, token?: string): Promise<Answer> {
    const outcome = await this.client.outcome(
      `/etcdserverpb.${path}`,
      typesOf(type),
      this.absolute(message),
      token === undefined ? {} : { token },
    );
    if (outcome.code !== 0) return { error: `${outcome.code} ${outcome.message}` };
    return { message: this.relative(outcome.replies[0]) };
  }

  /** Sends a request and returns the unmodified response. @throws Error if the request fails */
  async raw(path: string, type: string, message: Message, token?: string): Promise<Message> {
    const outcome = await this.client.outcome(
      `/etcdserverpb.${path}`,
      typesOf(type),
      message,
      token === undefined ? {} : { token },
    );
    if (outcome.code !== 0) throw new Error(`${path}: ${outcome.code} ${outcome.message}`);
    return outcome.replies[0]!;
  }

  watch(): GrpcStream {
    return this.client.open('/etcdserverpb.Watch/Watch', typesOf('WatchRequest'));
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

function typesOf(type: string): readonly [string, string] {
  return [`etcdserverpb.${type}`, `etcdserverpb.${type.replace(/Request$/, 'Response')}`];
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
