/** Carries out one behavior, and checks the errors that it receives. */
import { once } from 'node:events';
import { setImmediate as yieldToIo } from 'node:timers/promises';
import { Random } from '../../simulation/random.ts';
import { PASSWORD, type User } from '../dataset.ts';
import { type Behavior, describeBehavior } from '../episode.ts';
import type { Finding } from '../finding.ts';
import { Draw, type StoreState } from '../requests/draw.ts';
import type { Request } from '../requests/http-request.ts';
import { rpcRequest } from '../requests/operations.ts';
import type { QueryParameters } from '../requests/query-parameters.ts';
import { rpcs } from '../requests/rpcs.ts';
import { type CallOptions, type Connection, Http1Connection, Http2Connection } from './connection.ts';
import { blamesRequest, type Outcome } from './outcome.ts';

export type Target = {
  readonly ports: readonly number[];
  readonly localAddress: string;
  readonly tokens: Readonly<Record<User, string>>;
  readonly parameters: QueryParameters;
  readonly store: StoreState;
};

type Tally = { readonly outcome: Outcome; readonly firstRequest: Request; count: number };

const LOGIN = '/etcdserverpb.Auth/Authenticate';
/** With a million keys, one behavior can send more than a member's memory. */
const SENT_BYTES_PER_KEY = 600;
/** Larger requests are encoded once for each shape, which keeps the generator light. */
const REUSE_ABOVE_BYTES = 4096;
const RESEND_TIMEOUT_MS = 10_000;

export class CarelessClient {
  readonly #behavior: Behavior;
  readonly #target: Target;
  readonly #random: Random;
  readonly #connections = new Set<Connection>();
  readonly #requestsByShape = new Map<number, Request>();
  readonly #tallies = new Map<string, Tally>();
  #calls = 0;
  #sentBytes = 0;

  constructor(behavior: Behavior, target: Target) {
    this.#behavior = behavior;
    this.#target = target;
    this.#random = new Random(behavior.seed);
  }

  get calls(): number {
    return this.#calls;
  }

  /** Resolves when all calls have ended or the signal aborts. All connections are then dropped. */
  async run(signal: AbortSignal): Promise<void> {
    const work = Array.from({ length: this.#behavior.connections }, () => this.#runConnection(signal));
    await Promise.race([Promise.all(work), once(signal, 'abort')]);
    for (const connection of this.#connections) connection.destroy();
  }

  /**
   * Reports internal errors, and permanent errors for valid requests. A request counts as valid if the member accepts
   * it when it is sent again alone, so call this method once the load has ended.
   */
  async checkErrors(): Promise<Finding[]> {
    const findings: Finding[] = [];
    for (const { outcome, firstRequest, count } of this.#tallies.values()) {
      const isWrong = outcome.kind === 'Internal' || (blamesRequest(outcome) && (await this.#succeeds(firstRequest)));
      if (!isWrong) continue;
      const what = outcome.kind === 'Internal' ? 'an internal error' : 'a permanent error, but succeeds without load';
      const detail = `${describeRequest(firstRequest).slice(0, 500)} got ${what}: ${outcome.text} (${count} times)`;
      findings.push({ kind: 'WrongResponse', detail });
    }
    return findings;
  }

  /** The behavior, its outcomes, and one request of each shape. */
  describe(maxShapes: number): string[] {
    return [
      describeBehavior(this.#behavior),
      ...[...this.#tallies.values()].map(({ outcome, count }) => `  ${count} x ${outcome.text}`),
      ...[...this.#requestsByShape.values()].slice(0, maxShapes).map((request) => `  > ${describeRequest(request)}`),
    ];
  }

  async #runConnection(signal: AbortSignal): Promise<void> {
    const { operation, conduct, logsIn, rounds, callsPerConnection } = this.#behavior;
    const staysOpen = operation.streamsRequests && operation.api === 'Grpc' && conduct !== 'Churns';
    const options = { ...this.#politeOptions(), conduct, staysOpen };
    const maySend = (): boolean => !signal.aborted && this.#sentBytes < SENT_BYTES_PER_KEY * this.#target.store.keys;
    let connection = this.#connect();
    if (logsIn) await this.#call(connection, this.#loginRequest(), this.#politeOptions());
    for (let round = 0; round < rounds && maySend(); round++) {
      if (conduct === 'Churns' && round > 0) {
        connection.destroy();
        this.#connections.delete(connection);
        connection = this.#connect();
      }
      const calls: Promise<void>[] = [];
      while (calls.length < callsPerConnection && maySend())
        calls.push(this.#call(connection, this.#nextRequest(), options));
      await Promise.all(calls);
      await yieldToIo();
    }
  }

  #connect(): Connection {
    const { ports, localAddress } = this.#target;
    const endpoints = { port: ports[this.#behavior.memberIndex]!, localAddress };
    const connection = this.#behavior.usesHttp2 ? new Http2Connection(endpoints) : new Http1Connection(endpoints);
    this.#connections.add(connection);
    return connection;
  }

  #politeOptions(): CallOptions {
    return { token: this.#target.tokens[this.#behavior.operation.user], conduct: 'Reads', staysOpen: false };
  }

  #loginRequest(): Request {
    const { usesHttp2, operation } = this.#behavior;
    const type = rpcs.get(LOGIN)!.resolvedRequestType!;
    const messages = [{ name: operation.user, password: PASSWORD }];
    return usesHttp2
      ? rpcRequest('Grpc', LOGIN, type, messages)
      : rpcRequest('Gateway', '/v3/auth/authenticate', type, messages);
  }

  #nextRequest(): Request {
    const { operation, shapes, messagesPerCall } = this.#behavior;
    const { store, parameters } = this.#target;
    const index = this.#calls++;
    const shape = index % shapes;
    const earlier = this.#requestsByShape.get(shape);
    if (earlier !== undefined && earlier.body.length > REUSE_ABOVE_BYTES) return earlier;
    const detail = this.#random.fork(`call ${index}`);
    const draws = Array.from(
      { length: messagesPerCall },
      (_, at) => new Draw(this.#random.fork((shape + at) % shapes), detail, store),
    );
    const request = operation.draw(draws, parameters.get(operation.name) ?? []);
    this.#requestsByShape.set(shape, request);
    return request;
  }

  async #call(connection: Connection, request: Request, options: CallOptions): Promise<void> {
    this.#sentBytes += request.body.length;
    const outcome = await connection.call(request, options);
    // A truncated request is not the request that was drawn, so the member may call it malformed.
    if (outcome.kind !== 'Ok' && (options.conduct === 'StopsSending' || options.conduct === 'Cancels')) return;
    const key = outcome.text.replaceAll(/\w*\d\w*/g, 'N');
    this.#tallies.getOrInsert(key, { outcome, firstRequest: request, count: 0 }).count += 1;
  }

  async #succeeds(request: Request): Promise<boolean> {
    const connection = this.#connect();
    const timer = setTimeout(() => connection.destroy(), RESEND_TIMEOUT_MS);
    const { kind } = await connection.call(request, this.#politeOptions());
    clearTimeout(timer);
    connection.destroy();
    return kind === 'Ok';
  }
}

function describeRequest({ method, path, headers, content }: Request): string {
  const { 'content-type': _type, te: _te, ...drawnHeaders } = headers;
  const suffix = Object.keys(drawnHeaders).length === 0 ? '' : ` ${JSON.stringify(drawnHeaders)}`;
  return `${method} ${path.slice(0, 300)}${suffix} ${JSON.stringify(abbreviated(content))}`;
}

function abbreviated(value: unknown): unknown {
  if (Buffer.isBuffer(value) || typeof value === 'string')
    return value.length > 40 ? `<${value.length} bytes>` : value.toString();
  if (Array.isArray(value)) return value.map(abbreviated);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, abbreviated(field)]));
}
