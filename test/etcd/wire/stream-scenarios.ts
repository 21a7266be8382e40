/** Scenarios with several steps or several clients. */
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import { until } from '../../harness/until.ts';
import type { Observation } from './exchange.ts';
import { rpcNamed } from './rpcs.ts';
import { elect, grantLease, newKey, value } from './samples.ts';
import { type Caller, resultOf, type Scenario, scenario } from './scenario.ts';
import { transportsOf } from './transports.ts';

const WRITERS = 4;
const WRITES_PER_WRITER = 20;
const watch = rpcNamed('Watch.Watch');

function onEveryTransport(
  name: string,
  situation: string,
  script: (caller: Caller) => Promise<Observation>,
): Scenario[] {
  const rpc = rpcNamed(name);
  return transportsOf(rpc).map((transport) => scenario(transport, rpc, situation, script));
}

async function writeConcurrently(write: () => Promise<unknown>): Promise<void> {
  const writer = async () => {
    for (let count = 0; count < WRITES_PER_WRITER; count += 1) await write();
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
}

const eventsOf = (messages: readonly Message[]): Message[] =>
  messages.flatMap((message) => resultOf(message)['events'] ?? []);

/** Starts a call that waits behind the holder of a lock or an election. */
async function enqueue(caller: Caller) {
  const { server } = caller;
  const leader = await elect(server);
  const lease = await grantLease(server);
  const exchange = caller.open().send({ name: leader['name'], lease }).halfClose();
  const isQueued = async () => 'keys' in (await server.call('lease/timetolive', { ID: lease, keys: true }));
  await until(isQueued);
  return { leader, exchange, isQueued };
}

export const streamScenarios: readonly Scenario[] = [
  ...onEveryTransport('Watch.Watch', 'concurrent writers', async (caller) => {
    const key = newKey(caller.server);
    const exchange = caller.open().send({ create_request: { key } }).halfClose();
    await exchange.received(1);
    await writeConcurrently(() => caller.server.call('kv/put', { key, value }));
    await exchange.until((messages) => eventsOf(messages).length >= WRITERS * WRITES_PER_WRITER);
    const observation = await caller.expectOpen(exchange);
    // The number of revisions in a message depends on timing.
    return { ...observation, messages: eventsOf(observation.messages) };
  }),
  ...onEveryTransport('Election.Observe', 'concurrent writers', async (caller) => {
    const leader = await elect(caller.server);
    const exchange = caller.open().send({ name: leader['name'] }).halfClose();
    await exchange.received(1);
    await writeConcurrently(() => caller.server.call('election/proclaim', { leader, value }));
    await exchange.received(1 + WRITERS * WRITES_PER_WRITER);
    const observation = await caller.expectOpen(exchange);
    return { ...observation, messages: observation.messages.map((message) => resultOf(message)['kv']) };
  }),
  ...onEveryTransport('Watch.Watch', 'large event', async (caller) => {
    const key = newKey(caller.server);
    const exchange = caller.open().send({ create_request: { key } }).halfClose();
    await exchange.received(1);
    await caller.server.call('kv/put', { key, value: btoa('v'.repeat(1 << 20)) });
    await exchange.received(2);
    const observation = await caller.expectOpen(exchange);
    await caller.server.call('kv/deleterange', { key });
    return observation;
  }),
  ...onEveryTransport('Watch.Watch', 'compacted revision', async (caller) => {
    const { header } = await caller.server.call('kv/put', { key: value });
    await caller.server.call('kv/compaction', { revision: header.revision });
    const exchange = caller.open().send({ create_request: { key: value, start_revision: 1 } });
    // Whether a stream ends depends on whether it has a watch at the half-close, so it gets a second one.
    await exchange
      .send({ create_request: { key: value } })
      .halfClose()
      .received(3);
    const observation = await caller.expectOpen(exchange);
    return { ...observation, messages: observation.messages.filter((message) => !resultOf(message)['watch_id']) };
  }),
  ...transportsOf(watch).map((transport) =>
    scenario(transport, watch, 'last watch canceled', async (caller) => {
      const exchange = caller.open().send({ create_request: { key: value } });
      await exchange.send({ cancel_request: {} }).halfClose().received(2);
      return transport === 'POST' && caller.server.product === 'Quorate'
        ? exchange.ended()
        : caller.expectOpen(exchange);
    }),
  ),
  ...(['gRPC', 'WebSocket'] as const).flatMap((transport) => [
    scenario(transport, watch, 'progress request', async (caller) => {
      const exchange = caller.open();
      await exchange.send({ create_request: { key: value } }).received(1);
      await caller.server.call('kv/put', { key: newKey(caller.server) });
      await exchange.send({ progress_request: {} }).received(2);
      return caller.expectOpen(exchange);
    }),
    scenario(transport, rpcNamed('Lease.LeaseKeepAlive'), 'lease revoked', async (caller) => {
      const ID = await grantLease(caller.server);
      const exchange = caller.open();
      await exchange.send({ ID }).received(1);
      await caller.server.call('lease/revoke', { ID });
      await exchange.send({ ID }).received(2);
      return caller.expectOpen(exchange);
    }),
  ]),
  scenario('WebSocket', watch, 'text heartbeat', async (caller) => {
    const exchange = caller.open();
    await exchange.send({ create_request: { key: value } }).received(1);
    exchange.send(Buffer.from('ping'));
    return caller.server.product === 'Quorate' ? exchange.ended() : caller.expectOpen(exchange);
  }),
  scenario('WebSocket', watch, 'document in two messages', async (caller) => {
    const exchange = caller.open().send(Buffer.from('{"create_request":'));
    await exchange.send(Buffer.from(`{"key":"${value}"}}`)).received(1);
    return caller.expectOpen(exchange);
  }),
  ...['Lock.Lock', 'Election.Campaign'].flatMap((name) => [
    ...onEveryTransport(name, 'predecessor leaves', async (caller) => {
      const { leader, exchange } = await enqueue(caller);
      await caller.server.call('election/resign', { leader });
      return exchange.ended();
    }),
    ...onEveryTransport(name, 'canceled while waiting', async (caller) => {
      const { exchange, isQueued } = await enqueue(caller);
      const observation = await caller.expectOpen(exchange);
      await until(async () => !(await isQueued()));
      return observation;
    }),
  ]),
];

/** Leaves the cluster with two voters. */
export const promotion: Scenario = scenario(
  'gRPC',
  rpcNamed('Cluster.MemberPromote'),
  'running learner',
  async (caller) => {
    const { server } = caller;
    const ID = await server.addLearner({ isRunning: true });
    const findMember = async () =>
      (await server.call('cluster/member/list'))['members'].find((member: Message) => member['ID'] === ID);
    await until('the learner to publish its URLs', async () => (await findMember()).clientURLs);
    return until('the learner to catch up', async () => {
      const observation = await caller.call({ ID });
      return !(await findMember()).isLearner && observation;
    });
  },
);
