/** Decides whether Quorate's behavior on a starting state is right, given etcd's. Pure. */
import { claimedCauses, trueCauses } from './causes.ts';
import { isRestored, type Machine, type State } from './state.ts';

export type Serving = {
  readonly status: 'Serving';
  readonly number: number;
  /** The keys of the history, with their values and revisions. */
  readonly contents: string;
  /** Whether the member acknowledged a write of its own probe key. */
  readonly isWritable: boolean;
  /** The members whose probe keys this member returns. */
  readonly seenProbes: readonly number[];
};

export type NotServing = {
  readonly status: 'Waiting' | 'Exited';
  readonly number: number;
  /** The reason that the member gave last. */
  readonly message: string;
  readonly isFenced: boolean;
};

/** What each started member does in the end. */
export type Outcome = readonly (Serving | NotServing)[];

export type Violation = {
  readonly kind: 'TwoSides' | 'WrongData' | 'ReadOnly' | 'FalseCause' | 'RefusedAfterFence';
  readonly text: string;
};

export function judge(state: State, etcd: Outcome, quorate: Outcome): Violation[] {
  const expected = majorityContents(etcd);
  return [
    ...splitViolations(quorate),
    ...quorate.flatMap((member) =>
      member.status === 'Serving'
        ? servingViolations(state.machines[member.number - 1]!, member, expected)
        : refusalViolations(state, state.machines[member.number - 1]!, member),
    ),
  ];
}

/**
 * The state on which to ask etcd again if Quorate serves other data. etcd is no reference where it runs a member that
 * Quorate has refused: it replicates a stale WAL to intact members, for example. It also crashes on a forced learner,
 * from which Quorate recovers. Null if neither applies.
 */
export function secondOpinionState(state: State, quorate: Outcome): State | null {
  const isForcedLearner = state.machines.some(({ role, forcesNewCluster }) => role === 'Learner' && forcesNewCluster);
  const refused = quorate.filter(({ status }) => status === 'Exited').map(({ number }) => number);
  if (!isForcedLearner && refused.length === 0) return null;
  const machines = state.machines.map((machine): Machine => {
    if (isForcedLearner) return { ...machine, forcesNewCluster: false };
    return refused.includes(machine.number) ? { ...machine, start: 'Never' } : machine;
  });
  return { ...state, machines };
}

/** Null if no member serves, or if those that serve have no majority for one answer. */
function majorityContents(outcome: Outcome): string | null {
  const served = outcome.filter((member) => member.status === 'Serving').map(({ contents }) => contents);
  return served.find((one) => 2 * served.filter((other) => other === one).length > served.length) ?? null;
}

function splitViolations(outcome: Outcome): Violation[] {
  const writers = outcome.filter((member) => member.status === 'Serving').filter(({ isWritable }) => isWritable);
  for (const reader of writers) {
    const unseen = writers.find(({ number }) => !reader.seenProbes.includes(number));
    if (unseen === undefined) continue;
    return [{ kind: 'TwoSides', text: `m${reader.number} accepts writes, but lacks a write of m${unseen.number}` }];
  }
  return [];
}

function servingViolations(
  machine: Machine,
  { number, contents, isWritable }: Serving,
  expected: string | null,
): Violation[] {
  if (contents !== expected) {
    const ofEtcd = expected === null ? 'nothing' : `[${expected}]`;
    return [{ kind: 'WrongData', text: `m${number} serves [${contents}], but etcd's majority serves ${ofEtcd}` }];
  }
  const isLearner = machine.role === 'Learner' && !isRestored(machine) && !machine.forcesNewCluster;
  return isWritable || isLearner ? [] : [{ kind: 'ReadOnly', text: `m${number} is healthy, but rejects writes` }];
}

function refusalViolations(state: State, machine: Machine, { status, message, isFenced }: NotServing): Violation[] {
  const claimed = claimedCauses(message);
  const causes = trueCauses(state, machine);
  const cause = claimed.find((one) => causes.includes(one));
  const what = `m${machine.number} ${status === 'Exited' ? 'exited' : 'waits'} with "${message}"`;
  if (cause === undefined) {
    const truth = causes.length === 0 ? 'it should serve' : `the true causes are ${causes.join(', ')}`;
    return [{ kind: 'FalseCause', text: `${what} (${claimed.join(' or ') || 'no known cause'}), but ${truth}` }];
  }
  // An empty directory has nothing to fence. A running cluster stops when a forced member appears, as in etcd.
  const mayBeFenced = machine.data === 'Missing' || cause === 'Forced';
  return isFenced && !mayBeFenced ? [{ kind: 'RefusedAfterFence', text: `${what}, and has fenced etcd` }] : [];
}
