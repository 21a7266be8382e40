/** A well-behaved gRPC connection to one member. */

import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { GrpcConnection, type Method, type Stream } from '../../standby/grpc/grpc-connection.ts';
import { PASSWORD, type User } from './dataset.ts';
import { rpcs } from './requests/rpcs.ts';

export class Session implements Disposable {
  readonly #connection: GrpcConnection;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #timeoutMs: number;

  static async open(url: string, token: string, timeoutMs: number): Promise<Session> {
    return new Session(await GrpcConnection.open(url, {}, { detectsSilence: false }), token, timeoutMs);
  }

  private constructor(connection: GrpcConnection, token: string, timeoutMs: number) {
    this.#connection = connection;
    this.#headers = { authorization: `Bearer ${token}` };
    this.#timeoutMs = timeoutMs;
  }

  /** @param name the service and method, such as `KV/Put` */
  call(name: string, request: Message = {}): Promise<Message> {
    const headers = { ...this.#headers, 'grpc-timeout': `${this.#timeoutMs}m` };
    return this.#connection.call(methodOf(name), request, headers, this.#timeoutMs);
  }

  stream(name: string): Stream<Message, Message> {
    return this.#connection.stream(methodOf(name), this.#headers);
  }

  async logIn(name: User): Promise<string> {
    return (await this.call('Auth/Authenticate', { name, password: PASSWORD }))['token'];
  }

  [Symbol.dispose](): void {
    this.#connection.close();
  }
}

function methodOf(name: string): Method {
  const path = `etcdserverpb.${name}`;
  const { resolvedRequestType, resolvedResponseType } = rpcs.get(`/${path}`)!;
  return { path, request: resolvedRequestType!.fullName, reply: resolvedResponseType!.fullName };
}
