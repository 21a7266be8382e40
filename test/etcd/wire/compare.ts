/** Lists the differences between two observations of one scenario. */
import { type Code, codeName } from '../../../node/etcd/grpc/status.ts';
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import type { Observation } from './exchange.ts';
import { resultOf } from './scenario.ts';

/** The values that differ between two etcd servers too. Only their presence and JSON type are compared. */
const VARIABLE =
  /\.(?:date|content-length|sec-websocket-accept|cluster_id|member_id|raft_term|raftTerm|raftIndex|raftAppliedIndex|leader|dbSize|dbSizeInUse|token|hash|blob|(?:member|members\.\d+)\.ID|(?:peer|client)URLs\.\d+)$/;

/**
 * Each difference is `PATH: ETCD -> QUORATE`, with JSON values or `none`, such as `status: 501 -> 405`. If only one
 * server reports an error, that is the only difference, such as `outcome: OK -> PermissionDenied`.
 */
export function differencesOf(etcd: Observation, quorate: Observation): string[] {
  const outcomes = [etcd, quorate].map(outcomeOf);
  if (outcomes[0] !== outcomes[1] && outcomes.includes('OK')) return [`outcome: ${outcomes.join(' -> ')}`];
  const [expected, actual] = [etcd, quorate].map((observation) => new Map(leavesOf(normalize(observation), '')));
  return [...new Set([...expected!.keys(), ...actual!.keys()])]
    .filter((path) => expected!.get(path) !== actual!.get(path))
    .map((path) => `${path.slice(1)}: ${expected!.get(path) ?? 'none'} -> ${actual!.get(path) ?? 'none'}`);
}

function outcomeOf({ status, headers, trailers, messages }: Observation): string {
  const last = messages.at(-1);
  const code = Number(headers['grpc-status'] ?? trailers['grpc-status'] ?? last?.['code'] ?? last?.['error']?.code);
  if (code > 0) return codeName(code as Code);
  return status !== null && status >= 400 ? `HTTP ${status}` : 'OK';
}

function normalize(observation: Observation): Observation {
  const { messages } = observation;
  // The number of a snapshot's messages depends on the size of its file, so only those that report the end count.
  const isSnapshot = messages.some((message) => 'blob' in resultOf(message));
  return {
    ...observation,
    messages: isSnapshot
      ? messages.filter((message) => !resultOf(message)['remaining_bytes'])
      : messages.map(normalizeMessage),
  };
}

function normalizeMessage(message: Message): Message {
  const { members, leases, grantedTTL, TTL } = message;
  // etcd sorts members by their random IDs.
  if (members)
    return {
      ...message,
      members: members.toSorted((a: Message, b: Message) => (a['name'] ?? '').localeCompare(b['name'] ?? '')),
    };
  // etcd sorts leases by their remaining time, which changes during the sort.
  if (leases) return { ...message, leases: leases.toSorted((a: Message, b: Message) => a['ID'] - b['ID']) };
  return grantedTTL ? { ...message, TTL: typeof TTL } : message;
}

function leavesOf(value: unknown, path: string): [path: string, value: string][] {
  if (typeof value !== 'object' || value === null)
    return [[path, VARIABLE.test(path) ? typeof value : JSON.stringify(value)]];
  const entries = Object.entries(value);
  if (entries.length === 0 && path.startsWith('.messages.')) return [[path, JSON.stringify(value)]];
  return entries.flatMap(([name, item]) => leavesOf(item, `${path}.${name}`));
}
