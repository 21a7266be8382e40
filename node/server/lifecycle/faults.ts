/** Collects the findings of a member's detectors. health/policy.ts says what each fault does. */
import { successorOf } from '../../store/cluster/index.ts';
import { isIncomplete } from '../../store/commands/index.ts';
import { DIRECTORY_DELETED } from '../disk/space-guard.ts';
import type { Fault } from '../health/policy.ts';
import { describeHungWrite } from '../replica/hung-write.ts';
import type { Replica } from '../replica/replica.ts';
import type { Phase } from './phase.ts';

export const DRAINING: Fault = { kind: 'Draining', message: 'this member is shutting down' };
const REMOVED: Fault = { kind: 'Removed', message: 'it was removed from its cluster' };

const JOINING = 'waiting for its first snapshot, or for log entries that it had acknowledged';
const CATCHING_UP = 'catching up on the entries that were committed before it started';
const NO_PROGRESS = "it is not applying its leader's entries, for example because it is waiting for a snapshot";
const KEYS_DIFFER = 'its keys differ from those of a quorum (alarm CORRUPT)';
const INCOMPLETE_COPY = 'the standby has no complete copy of its source';

/** All faults except `Draining`, which is a state of the process and can precede the member. */
export function listFaults(phase: Phase): Fault[] {
  if (phase.state === 'Parked') {
    const parked: Fault = { kind: 'Parked', message: `${phase.reason}: ${phase.message}` };
    return phase.reason === 'Removed' ? [REMOVED, parked] : [parked];
  }
  const { replica } = phase;
  const faults: Fault[] = [];
  if (replica.wasRemoved) faults.push(REMOVED);
  if (phase.state === 'Joining') faults.push({ kind: 'Joining', message: JOINING });
  else if (!replica.hasCaughtUp) faults.push({ kind: 'CatchingUp', message: CATCHING_UP });
  const progressFault = findProgressFault(replica);
  if (progressFault !== null) faults.push(progressFault);
  addDiskFaults(faults, replica);
  addReplicatedFaults(faults, replica);
  return faults;
}

function findProgressFault({ progress, leader, connections }: Replica): Fault | null {
  const { outage } = progress;
  if (outage === null) return progress.lacksProgress ? { kind: 'Reconnected', message: NO_PROGRESS } : null;
  const ms = Math.round(progress.withoutLeaderMs);
  const seconds = Math.round(ms / 1000);
  const { message, why } = {
    NoLeader: { message: `no leader known for ${ms} ms`, why: `has had no leader for ${seconds} s` },
    LeaderUnreachable: {
      message: `no connection to the leader, member ${leader.id}, for ${ms} ms`,
      why: `has been unable to reach its leader for ${seconds} s`,
    },
    StorageStalled: { message: NO_PROGRESS, why: 'cannot follow its leader because its storage has stalled' },
    NoProgress: { message: NO_PROGRESS, why: 'is behind its leader and applies no entries' },
  }[outage];
  const refusal = `this member ${why}, so its data may be stale: use another member`;
  const cause = outage === 'NoLeader' ? connections.incompatibility : null;
  return cause === null
    ? { kind: outage, message, refusal }
    : { kind: outage, message: `${message}: ${cause}`, refusal, cause };
}

function addDiskFaults(faults: Fault[], { log, state, space }: Replica): void {
  const hungWrite = describeHungWrite(log, state);
  if (hungWrite !== null) faults.push({ kind: 'WriteHung', message: hungWrite });
  if (space.isDirectoryDeleted) faults.push({ kind: 'DirectoryDeleted', message: DIRECTORY_DELETED });
  if (space.isGrowthRefused) faults.push({ kind: 'DiskAlarm', message: 'ALARM NOSPACE' });
  if (space.isLow) faults.push({ kind: 'LowSpace', message: 'its disk is almost full' });
}

function addReplicatedFaults(faults: Fault[], { id, state: { store } }: Replica): void {
  if (store === null) return;
  if (isIncomplete(store.replication)) faults.push({ kind: 'IncompleteCopy', message: INCOMPLETE_COPY });
  const successor = successorOf(store);
  if (successor !== null)
    faults.push({ kind: 'Replaced', message: `the cluster was replaced by cluster ${successor}` });
  if (store.corrupt.includes(id)) faults.push({ kind: 'Corrupt', message: KEYS_DIFFER });
  if (store.corrupt.length > 0) faults.push({ kind: 'CorruptAlarm', message: 'ALARM CORRUPT' });
  if (store.overQuota.length > 0) faults.push({ kind: 'QuotaAlarm', message: 'ALARM NOSPACE' });
}
