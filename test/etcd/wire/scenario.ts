/** A script that runs against each server, and the steps that scripts share. */
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import type { Exchange, Headers, Observation, Request } from './exchange.ts';
import type { Rpc } from './rpcs.ts';
import { samples } from './samples.ts';
import type { Server } from './server.ts';
import { openExchange, type Transport } from './transports.ts';

export type Scenario = {
  /** `TRANSPORT RPC: SITUATION`, which the accepted differences match. */
  readonly name: string;
  readonly run: (server: Server) => Promise<Observation>;
};

export function scenario(
  transport: Transport,
  rpc: Rpc,
  situation: string,
  script: (caller: Caller) => Promise<Observation>,
): Scenario {
  return {
    name: `${transport} ${rpc.name}: ${situation}`,
    run: (server) => script(new Caller(server, transport, rpc)),
  };
}

/** Removes the envelope of the gateway's streams. */
export const resultOf = (message: Message): Message => message['result'] ?? message;

/** Calls one RPC of one server over one transport. */
export class Caller {
  readonly server: Server;
  readonly #transport: Transport;
  readonly #rpc: Rpc;

  constructor(server: Server, transport: Transport, rpc: Rpc) {
    this.server = server;
    this.#transport = transport;
    this.#rpc = rpc;
  }

  open(headers?: Headers): Exchange {
    return openExchange(this.server, this.#transport, this.#rpc, headers);
  }

  /** Sends one request, and half-closes. Waits for the end, or for the first response if the stream has no end. */
  async call(request: Request, headers?: Headers): Promise<Observation> {
    const exchange = this.open(headers).send(request).halfClose();
    const canHalfClose = this.#transport !== 'WebSocket';
    const isEndless = samples[this.#rpc.name]!.isEndless ?? (this.#rpc.streamsRequests && !canHalfClose);
    if (!isEndless) return exchange.ended();
    const endsIfRefused = canHalfClose && this.server.product === 'Quorate';
    await exchange.until(([first]) => first !== undefined && !(endsIfRefused && resultOf(first)['canceled']));
    return this.expectOpen(exchange);
  }

  async callValid(headers?: Headers): Promise<Observation> {
    const { valid, cleanUp } = samples[this.#rpc.name]!;
    const observation = await this.call(await valid(this.server), headers);
    await cleanUp?.(this.server);
    return observation;
  }

  /**
   * Gives the server a few round trips to end a call that should stay open. A script waits for every end that it
   * expects, so a slow machine cannot fail the test.
   */
  async expectOpen(exchange: Exchange): Promise<Observation> {
    for (let trip = 0; trip < 3; trip += 1) await this.server.call('kv/range', { key: btoa('none') });
    return exchange.close();
  }
}
