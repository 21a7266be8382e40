/** The scenarios that every RPC goes through, on each of its transports. */
import type { Exchange, Headers } from './exchange.ts';
import { type Rpc, rpcs } from './rpcs.ts';
import { samples } from './samples.ts';
import { type Caller, type Scenario, scenario } from './scenario.ts';
import { type Transport, transportsOf } from './transports.ts';

/** Neither protobuf nor JSON. */
const MALFORMED = Buffer.from('\x0f');

function forEveryRpc(scenariosOf: (transport: Transport, rpc: Rpc) => Scenario[]): Scenario[] {
  return rpcs.flatMap((rpc) => transportsOf(rpc).flatMap((transport) => scenariosOf(transport, rpc)));
}

export const rpcScenarios: readonly Scenario[] = forEveryRpc((transport, rpc) => {
  const sample = samples[rpc.name];
  if (sample === undefined) throw new Error(`${rpc.name} has no requests: add them to samples.ts`);
  const { invalid } = sample;
  const isWatch = rpc.name === 'Watch.Watch';
  // etcd does not respond to a watch stream until it has a watch.
  const endOf = (caller: Caller, exchange: Exchange) =>
    isWatch && caller.server.product === 'etcd' ? caller.expectOpen(exchange) : exchange.ended();
  const scenarios = [
    scenario(transport, rpc, 'valid request', (caller) => caller.callValid()),
    scenario(transport, rpc, 'malformed request', (caller) => {
      const exchange = caller.open().send(MALFORMED).halfClose();
      return transport === 'gRPC' ? exchange.ended() : endOf(caller, exchange);
    }),
    scenario(transport, rpc, 'valid request after a cancellation', async (caller) => {
      // A unary call is canceled before its request is complete, because the effect would be a race otherwise.
      const exchange = caller.open();
      if (rpc.streamsResponses)
        await exchange
          .send(await sample.valid(caller.server))
          .halfClose()
          .received(1);
      await caller.expectOpen(exchange);
      return caller.callValid();
    }),
  ];
  if (invalid !== undefined)
    scenarios.push(scenario(transport, rpc, 'invalid request', (caller) => caller.call(invalid)));
  if (transport === 'gRPC' || (transport === 'POST' && rpc.streamsRequests)) {
    scenarios.push(
      scenario(transport, rpc, 'half-close without a request', (caller) => endOf(caller, caller.open().halfClose())),
    );
  }
  for (const path of transport === 'POST' ? rpc.gatewayPaths.slice(1) : []) {
    scenarios.push(scenario(transport, { ...rpc, gatewayPaths: [path] }, path, (caller) => caller.callValid()));
  }
  return scenarios;
});

const tokens: Record<string, (caller: Caller) => Promise<string | null>> = {
  'as root': ({ server }) => server.logIn('root'),
  'as guest': ({ server }) => server.logIn('guest'),
  'invalid token': async () => 'invalid',
  'no token': async () => null,
};

const tokenHeaders: Record<Transport, (token: string) => Headers> = {
  gRPC: (token) => ({ token }),
  POST: (token) => ({ authorization: token }),
  WebSocket: (token) => ({ 'sec-websocket-protocol': `Bearer, ${token}` }),
};

/** These require authentication to be enabled. */
export const rpcAuthScenarios: readonly Scenario[] = Object.entries(tokens).flatMap(([situation, tokenOf]) =>
  forEveryRpc((transport, rpc) => [
    scenario(transport, rpc, situation, async (caller) => {
      const token = await tokenOf(caller);
      return caller.callValid(token === null ? {} : tokenHeaders[transport](token));
    }),
  ]),
);
