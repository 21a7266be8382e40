/** Plans what one careless host does for a few seconds. The plan depends only on the seed, its number and the size. */
import { Random } from '../simulation/random.ts';
import { pickWeighted } from './requests/draw.ts';
import { type Operation, operationNamed, operations } from './requests/operations.ts';

const conductWeights = {
  Reads: 6,
  ReadsSlowly: 1,
  /** Leaves responses unread, but keeps the connection alive. */
  StopsReading: 4,
  /** Sends half of each request. */
  StopsSending: 1,
  Cancels: 1,
  /** Stops using its sockets without closing them. */
  Vanishes: 2,
  /** Opens a new connection for each round of requests. */
  Churns: 1,
};

export type Conduct = keyof typeof conductWeights;

export type Behavior = {
  readonly seed: string;
  readonly operation: Operation;
  readonly conduct: Conduct;
  readonly memberIndex: number;
  readonly usesHttp2: boolean;
  readonly connections: number;
  /** Whether each connection starts with a login, as those of etcd's clients do. */
  readonly logsIn: boolean;
  readonly callsPerConnection: number;
  readonly messagesPerCall: number;
  readonly rounds: number;
  /** The number of different combinations of options among the requests. */
  readonly shapes: number;
};

export type Episode = {
  readonly number: number;
  readonly sourceAddress: string;
  readonly scratchKeys: number;
  readonly behaviors: readonly Behavior[];
};

export const MEMBERS = 3;
const DEALT_PER_EPISODE = 2;
/** Any sequence of this many episodes calls every operation. */
export const EPISODES_PER_CYCLE: number = Math.ceil(operations.length / DEALT_PER_EPISODE);

export function planEpisode(seed: number, number: number, keys: number): Episode {
  const random = new Random(`${seed}/${number}`);
  const deck = new Random(String(seed)).shuffled(operations);
  const dealt = Array.from(
    { length: DEALT_PER_EPISODE },
    (_, at) => deck[(number * DEALT_PER_EPISODE + at) % deck.length]!,
  );
  const drawn = pickWeighted(random, operations, ({ weight }) => weight);
  const behaviors = [drawn, ...dealt].map((operation, at) => planBehavior(random.fork(at), operation, keys));
  if (random.chance(0.6)) behaviors.push(planWriter(random.fork('writer')));
  return {
    number,
    sourceAddress: `127.0.1.${1 + (number % 250)}`,
    scratchKeys: random.chance(0.1) ? Math.ceil(keys / 10) : 100,
    behaviors,
  };
}

export function describeBehavior(behavior: Behavior): string {
  const { operation, conduct, memberIndex, connections, callsPerConnection, messagesPerCall, rounds } = behavior;
  return [
    `${operation.name} on m${memberIndex + 1}: ${conduct}`,
    `${connections} ${behavior.usesHttp2 ? 'HTTP/2' : 'HTTP/1.1'} connections${behavior.logsIn ? ' with logins' : ''}`,
    `${rounds} rounds of ${callsPerConnection} calls${messagesPerCall > 1 ? ` of ${messagesPerCall} messages` : ''}`,
  ].join(', ');
}

/** Counts are capped in proportion to the keys, so that a small run is also a light one. */
function planBehavior(random: Random, operation: Operation, keys: number): Behavior {
  const count = (choices: readonly number[], most: number): number => Math.min(random.pick(choices), Math.ceil(most));
  const maxCalls = keys / 200;
  const usesHttp2 = operation.api === 'Grpc' || random.chance(0.3);
  const connections = count(usesHttp2 ? [1, 1, 1, 16, 300] : [1, 16, 300, 2000], maxCalls);
  const callsPerConnection = usesHttp2 ? count([1, 16, 16, 100, 1000], maxCalls / connections) : 1;
  const calls = connections * callsPerConnection;
  const messagesPerCall = operation.streamsRequests ? count([1, 100, 1000, 10_000], (10 * maxCalls) / calls) : 1;
  return {
    seed: random.seed,
    operation,
    conduct: pickWeighted(random, Object.keys(conductWeights) as Conduct[], (conduct) => conductWeights[conduct]),
    memberIndex: random.below(MEMBERS),
    usesHttp2,
    connections,
    logsIn: random.chance(0.2),
    callsPerConnection,
    messagesPerCall,
    rounds: count([1, 10, 1000], (2 * maxCalls) / calls / messagesPerCall),
    shapes: random.pick([1, 4, 32]),
  };
}

/** Keeps the keys changing under the other behaviors. */
function planWriter(random: Random): Behavior {
  return {
    seed: random.seed,
    operation: operationNamed('etcdserverpb.KV/Put'),
    conduct: 'Reads',
    memberIndex: random.below(MEMBERS),
    usesHttp2: true,
    connections: 1,
    logsIn: false,
    callsPerConnection: 50,
    messagesPerCall: 1,
    rounds: 100,
    shapes: 2,
  };
}
