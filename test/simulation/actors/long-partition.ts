/**
 * Cuts a follower off until it needs a snapshot, and then delays that snapshot under continued writes. The random faults
 * are too short to reach the bound of checkers/ready-members.ts.
 */
import { BY_MEMBER } from '../../../node/store/cluster/auth/proposer.ts';
import { maxStandstillMs } from '../checkers/ready-members.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import { call } from './calls.ts';
import { putOf } from './writer.ts';

const CHANCE = 0.15;
const VALUE_BYTES = 1_000;
/** A larger log would take too many writes. */
const MAX_LOG_BYTES = 20_000;
const MAX_PARTITION_MS = 5_000;

/** Acts only in some runs, on one of the `candidates`. */
export function runLongPartition(cluster: Cluster, candidates: readonly Machine[]): void {
  const { world, plan, network, machines } = cluster;
  const random = cluster.random.fork('long partition');
  const followers = candidates.filter(({ member }) => member?.readiness().ready && !member.replica!.leader.isSelf);
  if (followers.length === 0 || plan.maxLogBytes > MAX_LOG_BYTES || !random.chance(CHANCE)) return;
  const { name, address, member } = random.pick(followers);
  const { raft } = member!.replica!;
  const others = machines.filter((machine) => machine.address !== address);
  const needsSnapshot = (): boolean =>
    listLeaders(cluster).some(
      (leader) => leader.member!.replica!.raft.status().firstIndex > raft.status().lastIndex + 1,
    );

  world.trace.add(`long partition of ${name}`);
  for (const other of others) network.cut(address, other.address);
  writeUntil(cluster, 30, MAX_PARTITION_MS, needsSnapshot);
  for (const other of others) {
    network.unblock(address, other.address);
    network.unblock(other.address, address);
  }
  if (!needsSnapshot()) return;
  world.count('delayed snapshots');
  network.heldSnapshotReceivers.add(address);
  writeUntil(cluster, plan.electionTimeoutMs / 2, 1.3 * maxStandstillMs(plan), () => false);
  network.heldSnapshotReceivers.delete(address);
}

function writeUntil(cluster: Cluster, intervalMs: number, limitMs: number, isDone: () => boolean): void {
  const { world } = cluster;
  const options = { timeoutMs: 1_000, proposer: BY_MEMBER };
  for (const endMs = world.nowMs + limitMs; world.nowMs < endMs && world.failure === null && !isDone();) {
    for (const leader of listLeaders(cluster)) {
      const put = putOf('k-filler', `${leader.name} ${world.nowMs}`.padEnd(VALUE_BYTES), 0n);
      void call(world, leader, options.timeoutMs, (member) => member.propose(put, options));
    }
    cluster.run(world.nowMs + intervalMs, () => false);
  }
}

/** Includes former leaders that do not know of their successors. */
function listLeaders({ machines }: Cluster): Machine[] {
  return machines.filter(({ member }) => member?.replica?.leader.isSelf);
}
