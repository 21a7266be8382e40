/**
 * Fills in a command's defaults on the member that receives the request, so that the entry is the same for all members.
 */
import { incrementsOf } from '../../store/commands/index.ts';
import type { Command, LeaseId, TxnOperation } from '../../store/types.ts';

/** @param random a source of uniform random numbers in [0, 1) */
export function withDefaults(command: Command, electionTimeoutMs: number, random: () => number): Command {
  // As in etcd, a lease must outlast one election, during which it cannot be renewed.
  const minimumSeconds = Math.ceil((1.5 * electionTimeoutMs) / 1000);
  if (command.kind === 'Increment' || command.kind === 'Txn') {
    const isTooShort = incrementsOf(command).some(
      ({ expiry }) => expiry !== null && expiry.ttlSeconds < minimumSeconds,
    );
    return isTooShort ? withMinimumTtl(command, minimumSeconds) : command;
  }
  if (command.kind !== 'LeaseGrant') return command;
  const id = command.id === 0n ? drawLeaseId(random) : command.id;
  return { ...command, id, ttlSeconds: Math.max(command.ttlSeconds, minimumSeconds) };
}

function withMinimumTtl(operation: TxnOperation, seconds: number): TxnOperation {
  if (operation.kind === 'Txn') {
    const raise = (inner: TxnOperation): TxnOperation => withMinimumTtl(inner, seconds);
    return { ...operation, success: operation.success.map(raise), failure: operation.failure.map(raise) };
  }
  if (operation.kind !== 'Increment' || operation.expiry === null) return operation;
  return { ...operation, expiry: { ...operation.expiry, ttlSeconds: Math.max(operation.expiry.ttlSeconds, seconds) } };
}

/** A random positive lease ID, small enough for programs such as jq that parse JSON numbers as doubles. */
function drawLeaseId(random: () => number): LeaseId {
  return BigInt(1 + Math.floor(random() * Number.MAX_SAFE_INTEGER));
}
