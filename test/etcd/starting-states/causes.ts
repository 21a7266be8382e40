/**
 * Pure functions that relate the cause in a member's message to what is really wrong in the starting state. They match
 * the wording, so update them if you reword a message of the import.
 */
import { isRestored, type Machine, type State } from './state.ts';

export type Cause =
  | 'NoWal'
  | 'ForeignWal'
  | 'Removed'
  | 'EmptyLog'
  | 'Forced'
  | 'NoMajority'
  | 'OtherData'
  | 'Ahead'
  | 'Moved'
  | 'NoData';

/** The first match counts, because the details and the remedy in a message may mention other causes. */
const CLAIMS: readonly (readonly [RegExp, ...Cause[]])[] = [
  [/waiting for a majority of etcd's voters/, 'NoMajority'],
  [/holds no write-ahead log/, 'NoWal'],
  [/holds a write-ahead log, but|log in \S+ does not belong to/, 'ForeignWal'],
  [/not in its cluster's member list|permanently removed/, 'Removed'],
  [/cluster (?:\w+ )?has no member/, 'Removed', 'Forced'],
  [/never caught up/, 'EmptyLog'],
  [/was started with --force-new-cluster|would split the cluster|a quorum recovery at/, 'Forced'],
  // The fork guard stops a forced member that has imported before the others noticed it.
  [/this member started a new cluster, but cluster \w+ is running/, 'Forced'],
  [/writes that they lack/, 'OtherData', 'Ahead'],
  [/another etcd cluster|same snapshot/, 'OtherData'],
  [/member update/, 'Moved'],
  [/waiting for (?:a member of )?the existing cluster/, 'NoMajority', 'NoData'],
  [/data directory is empty|was imported from etcd/, 'NoData'],
];

/** The causes that a message offers as alternatives. */
export function claimedCauses(message: string): Cause[] {
  const [, ...causes] = CLAIMS.find(([pattern]) => pattern.test(message)) ?? [];
  return causes;
}

/** The reasons for which this machine may refuse or wait. If there is none, it must serve. */
export function trueCauses(state: State, self: Machine): Cause[] {
  const started = state.machines.filter(({ start }) => start !== 'Never');
  const readable = started.filter(hasReadableData);
  const voters = state.machines.filter(({ role }) => role !== 'Removed' && (role !== 'Learner' || isRestored(self)));
  // A member that has moved must say so, instead of blaming the others.
  const allies = readable.filter(
    (other) =>
      voters.includes(other) && originOf(state, other) === originOf(state, self) && (!other.hasMoved || self.hasMoved),
  );
  const lacksMajority = 2 * allies.length <= voters.length;
  const differing = readable.filter((other) => originOf(state, other) !== originOf(state, self));
  const isTrue: Record<Cause, boolean> = {
    NoWal: self.data !== 'Missing' && self.wal === 'Forgotten',
    ForeignWal: self.wal === 'Stale',
    Removed: self.role === 'Removed',
    EmptyLog: self.role === 'Learner' && self.data === 'Behind' && self.forcesNewCluster,
    Forced: started.some(({ forcesNewCluster }) => forcesNewCluster),
    NoMajority: lacksMajority,
    // Members of one cluster cannot tell whose data is right. A member of another cluster must not stop a majority.
    OtherData: differing.some((other) => lacksMajority || hasClusterId(state, other) === hasClusterId(state, self)),
    Ahead: started.some(({ forcesNewCluster, data }) => forcesNewCluster && data !== 'Current' && data !== self.data),
    Moved: self.hasMoved,
    NoData: self.data === 'Missing' && self.role !== 'Unstarted',
  };
  return (Object.keys(isTrue) as Cause[]).filter((cause) => isTrue[cause]);
}

function hasReadableData({ data, wal }: Machine): boolean {
  return data !== 'Missing' && wal !== 'Forgotten' && wal !== 'Stale';
}

/** Machines with the same origin have the same data at the same position of the log. */
function originOf(state: State, machine: Machine): string {
  const { history } = state;
  if (isRestored(machine)) return `${machine.data} ${state.restoreToken}`;
  if (history === 'Diverged' && machine.number === 3) return 'OlderSnapshot Same';
  return history === 'Restored' || history === 'Diverged' ? 'NewerSnapshot Same' : 'Bootstrap';
}

/** Whether the machine has the ID of the cluster that ran. A restore derives the ID from the token and the members. */
function hasClusterId({ history, restoreToken }: State, machine: Machine): boolean {
  return !isRestored(machine) || (restoreToken === 'Same' && !['Learner', 'Grown', 'Replaced'].includes(history));
}
