/**
 * Fills in a command's defaults on the member that receives the request, so that the entry is the same for all members.
 */
import type { Command, LeaseId } from '../../store/types.ts';

/** @param random a source of uniform random numbers in [0, 1) */
export function withDefaults(command: Command, electionTimeoutMs: number, random: () => number): Command {
  if (command.kind !== 'LeaseGrant') return command;
  // As in etcd, a lease must outlast one election, during which it cannot be renewed.
  const minimumSeconds = Math.ceil((1.5 * electionTimeoutMs) / 1000);
  const id = command.id === 0n ? drawLeaseId(random) : command.id;
  return { ...command, id, ttlSeconds: Math.max(command.ttlSeconds, minimumSeconds) };
}

/** A random positive lease ID, small enough for programs such as jq that parse JSON numbers as doubles. */
function drawLeaseId(random: () => number): LeaseId {
  return BigInt(1 + Math.floor(random() * Number.MAX_SAFE_INTEGER));
}
