/** A client's connection to a member, as the etcd API's handlers see it. */

import { EventEmitter } from 'node:events';
import { EtcdContext, type EtcdOptions, fixedLimits } from '../../../node/etcd/context.ts';
import { Call } from '../../../node/etcd/grpc/call.ts';
import { testMover } from '../../../node/http2/testing/test-mover.ts';
import { etcdSnapshotOf } from '../../../node/migration/snapshot-file/to-etcd.ts';
import type { AuthorizedMember } from '../../../node/server/auth/authorized-member.ts';
import { SimpleTokens } from '../../../node/server/auth/user-tokens.ts';
import type { LocalMember } from '../../../node/server/member.ts';
import type { Caller } from '../checkers/permissions.ts';

const REQUEST_TIMEOUT_MS = 3_000;
const contexts = new WeakMap<LocalMember, EtcdContext>();

/** A connection with one call on it. */
export class Connection {
  readonly etcd: EtcdContext;
  readonly call: Call;
  readonly #socket = new Socket();

  /** @param caller the name in the client's certificate */
  constructor(member: LocalMember, caller: Caller) {
    const { admission } = member;
    this.etcd = contexts.getOrInsertComputed(member, () => new EtcdContext(etcdOptions(member)));
    const request = admission.begin(admission.clients.of(this.#socket), 'simulated');
    this.call = new Call(request, {}, this.#socket, null, REQUEST_TIMEOUT_MS);
    Object.defineProperty(this.call, 'certificateName', { value: caller });
  }

  /** The member behind the production permission checks. */
  get member(): AuthorizedMember {
    return this.etcd.memberOf(this.call);
  }

  close(): void {
    this.call.request.end('OK');
    this.#socket.destroy();
  }
}

/** Serves one request on a connection of its own. */
export async function serve<T>(
  member: LocalMember,
  caller: Caller,
  handle: (connection: Connection) => Promise<T>,
): Promise<T> {
  const connection = new Connection(member, caller);
  try {
    return await handle(connection);
  } finally {
    connection.close();
  }
}

class Socket {
  destroyed = false;
  readonly #events = new EventEmitter();

  once(event: 'close', listener: () => void): void {
    this.#events.once(event, listener);
  }

  destroy(): void {
    this.destroyed = true;
    this.#events.emit('close');
  }
}

function etcdOptions(member: LocalMember): EtcdOptions {
  return {
    member,
    mover: testMover(),
    faults: () => member.faults(),
    limits: {
      ...fixedLimits,
      maxRequestBytes: 200,
      maxTxnOperations: 128,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      electionTimeoutMs: 1_000,
      watchProgressIntervalMs: 200,
    },
    policies: { anonymousStatus: false, bcryptCost: 4, grpcGateway: false },
    version: 'simulated',
    peerScheme: 'http',
    etcdSnapshotOf,
    adminCredentialsOf: async () => ({ hasToken: false, check: () => false }),
    tokens: new SimpleTokens(),
    log: () => {},
  };
}
