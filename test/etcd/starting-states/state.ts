/** A starting state: what each machine of a stopped etcd cluster holds, and how it is started. A seed determines it. */
import { Random } from '../../simulation/random.ts';

/** An `Unstarted` member was added as a voter, and has never run. */
export type Role = 'Voter' | 'Learner' | 'Unstarted' | 'Removed';

/** What happened to the cluster before it stopped, and the resulting roles of m1, m2 and so on (histories.ts). */
export const HISTORIES = {
  Plain: ['Voter', 'Voter', 'Voter'],
  Single: ['Voter'],
  /** Each member has two peer URLs, and the first is unreachable. */
  SecondUrl: ['Voter', 'Voter', 'Voter'],
  Learner: ['Voter', 'Voter', 'Voter', 'Learner'],
  Grown: ['Voter', 'Voter', 'Voter', 'Unstarted'],
  /** m4 and m5 replaced m1 and m2 while m3 was down. */
  Replaced: ['Removed', 'Removed', 'Voter', 'Voter', 'Voter'],
  /** All members were restored from the newer snapshot, and etcd has run since. */
  Restored: ['Voter', 'Voter', 'Voter'],
  /** Like `Restored`, but m3 was restored from the older snapshot, which etcd does not notice. m3 has the longest log. */
  Diverged: ['Voter', 'Voter', 'Voter'],
} as const satisfies Record<string, readonly Role[]>;

export type History = keyof typeof HISTORIES;

export type Machine = {
  /** 1 for m1. */
  readonly number: number;
  readonly role: Role;
  /** A learner that is `Behind` has an empty log. The snapshots are restored, and etcd has not run on the result. */
  readonly data: 'Current' | 'Behind' | 'Missing' | 'NewerSnapshot' | 'OlderSnapshot';
  /**
   * - `Separate`: the WAL is in `--wal-dir`.
   * - `Forgotten`: it is there too, but the flag is missing.
   * - `Stale`: `--wal-dir` holds the WAL from when the member was `Behind`.
   */
  readonly wal: 'Inside' | 'Separate' | 'Forgotten' | 'Stale';
  /** Whether the peer URL has changed without `etcdctl member update`. */
  readonly hasMoved: boolean;
  readonly forcesNewCluster: boolean;
  readonly clusterState: 'new' | 'existing';
  /** `Own` lists only this member. */
  readonly initialCluster: 'All' | 'Own';
  /**
   * `Second` members start after the `First` have settled. A `Returning` member starts with the `First`, is down when
   * the `Second` start, and starts again after they have settled.
   */
  readonly start: 'First' | 'Second' | 'Returning' | 'Never';
};

export type State = {
  readonly history: History;
  /** A restore with the cluster's own token yields the same cluster ID and member IDs. */
  readonly restoreToken: 'Same' | 'New';
  readonly machines: readonly Machine[];
};

type Mishap = {
  readonly change: Partial<Machine>;
  readonly machineCount: number;
  readonly ofOthers?: Partial<Machine>;
};

const MISHAPS: readonly Mishap[] = [
  { change: {}, machineCount: 0 },
  { change: { forcesNewCluster: true, start: 'First' }, machineCount: 1 },
  { change: { data: 'Behind' }, machineCount: 1 },
  { change: { data: 'Missing' }, machineCount: 1 },
  { change: { wal: 'Forgotten' }, machineCount: 1 },
  { change: { data: 'NewerSnapshot' }, machineCount: 1 },
  { change: { data: 'OlderSnapshot' }, machineCount: 1 },
  { change: { data: 'NewerSnapshot', wal: 'Stale' }, machineCount: 1 },
  { change: { wal: 'Stale' }, machineCount: 1 },
  { change: { data: 'Missing', clusterState: 'new', start: 'Second' }, machineCount: 2 },
  { change: { hasMoved: true }, machineCount: 1 },
  { change: { forcesNewCluster: true, start: 'Second' }, machineCount: 1 },
  { change: { start: 'Never' }, machineCount: 1 },
  { change: { start: 'Returning' }, machineCount: 1 },
  { change: { forcesNewCluster: true, start: 'Returning' }, machineCount: 1, ofOthers: { start: 'Second' } },
];

/** The seeds below this have only one mishap, which no other can hide. */
const SIMPLE_SEEDS = 30;

/** The member whose lag makes a history special. */
const LAGGARDS: Partial<Record<History, number>> = { Learner: 4, Replaced: 3 };

/** Consecutive seeds cycle through the pairs of a history and a first mishap. The rest is random. */
export function generateState(seed: number): State {
  const random = new Random(`starting state ${seed}`);
  const histories = Object.keys(HISTORIES) as History[];
  const history = histories[seed % histories.length]!;
  for (;;) {
    const further = Array.from({ length: seed < SIMPLE_SEEDS ? 0 : random.pick([0, 1, 1, 2]) }, () =>
      random.pick(MISHAPS),
    );
    const machines = [MISHAPS[seed % MISHAPS.length]!, ...further].reduce(
      (before, mishap) => withMishap(before, mishap, random),
      usualMachines(history, random),
    );
    const state: State = { history, restoreToken: random.pick(['Same', 'New']), machines };
    if (isPossible(state)) return state;
    // Some mishaps cannot happen in this history, such as a stop of the only member.
    if (random.chance(0.02)) return { ...state, machines: usualMachines(history, random).map(startedFirst) };
  }
}

function usualMachines(history: History, random: Random): readonly Machine[] {
  const isRestore = random.chance(0.15);
  const isStaggered = random.chance(0.5);
  const wal = random.pick(['Inside', 'Inside', 'Separate'] as const);
  const laggard = random.chance(0.6) ? LAGGARDS[history] : undefined;
  return HISTORIES[history].map((role, index): Machine => {
    const machine = usualMachine(role, index + 1);
    if (role === 'Unstarted') return machine;
    if (role === 'Removed')
      return { ...machine, start: machine.number === 2 && random.chance(0.5) ? 'Second' : 'Never' };
    return {
      ...machine,
      wal,
      data: isRestore ? 'NewerSnapshot' : machine.number === laggard ? 'Behind' : 'Current',
      clusterState: random.chance(0.25) ? 'existing' : machine.clusterState,
      initialCluster: random.chance(0.15) ? 'Own' : 'All',
      start: isStaggered && random.chance(0.5) ? 'Second' : 'First',
    };
  });
}

/** A machine on which nothing has gone wrong. */
export function usualMachine(role: Role, number: number): Machine {
  return {
    number,
    role,
    data: role === 'Unstarted' ? 'Missing' : 'Current',
    wal: 'Inside',
    hasMoved: false,
    forcesNewCluster: false,
    clusterState: number > 3 ? 'existing' : 'new',
    initialCluster: 'All',
    start: 'First',
  };
}

function startedFirst(machine: Machine): Machine {
  return machine.start === 'Second' ? { ...machine, start: 'First' } : machine;
}

function withMishap(
  machines: readonly Machine[],
  { change, machineCount, ofOthers }: Mishap,
  random: Random,
): readonly Machine[] {
  const candidates = machines.filter(({ role }) => role === 'Voter' || role === 'Learner');
  const affected = random.shuffled(candidates).slice(0, machineCount);
  return machines.map((machine) =>
    candidates.includes(machine) ? { ...machine, ...(affected.includes(machine) ? change : ofOthers) } : machine,
  );
}

function isPossible({ history, machines }: State): boolean {
  const count = (isCounted: (machine: Machine) => boolean): number => machines.filter(isCounted).length;
  const hasOldLog = ({ data, wal }: Machine): boolean => data === 'Behind' || wal === 'Stale';
  return (
    count(({ start }) => start === 'First' || start === 'Returning') > 0 &&
    // Two members that are each told to continue alone have no reason to look for each other.
    count(({ forcesNewCluster }) => forcesNewCluster) <= 1 &&
    // An empty member that is told to be alone is asked for a new cluster.
    count((one) => one.data === 'Missing' && (one.initialCluster === 'Own' || one.forcesNewCluster)) === 0 &&
    // The latest writes were acknowledged, so a majority has them.
    count(({ role, data }) => role === 'Voter' && data === 'Behind') <= 1 &&
    count((machine) => history === 'Replaced' && machine.number > 3 && hasOldLog(machine)) === 0 &&
    count(({ data, wal }) => data === 'Behind' && wal === 'Stale') === 0
  );
}

export function isRestored({ data }: Machine): boolean {
  return data === 'NewerSnapshot' || data === 'OlderSnapshot';
}

/** One line that names everything unusual. */
export function describeState({ history, restoreToken, machines }: State): string {
  const described = machines.map((machine) => {
    const usual: Record<string, unknown> = usualMachine('Voter', machine.number);
    const unusual = Object.entries(machine).filter(([field, value]) => value !== usual[field]);
    return `m${machine.number}(${unusual.map(([field, value]) => (value === true ? field : `${field}=${value}`)).join(' ')})`;
  });
  return [history, ...described, ...(machines.some(isRestored) ? [`restoreToken=${restoreToken}`] : [])].join(' ');
}
