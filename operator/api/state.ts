/**
 * The lifecycle states of a RaftCluster, and the procedures that each one excludes. The states are derived from the spec
 * and the status, and never stored, so they survive a lost status and a rollback of the operator.
 *
 * Rollouts, replacements and a deletion that is held back are not states, because the cluster runs as usual meanwhile.
 */
import { isLeaving } from './deletion.ts';
import { isRecoveringQuorum, isReplacingCluster, phaseOf } from './phase.ts';
import type { RaftCluster } from './types.ts';

export type State =
  | 'Deleting'
  | 'Hibernating'
  /** A restore in place has not deleted the cluster that it replaces yet. Afterward, the RaftCluster is `New` again. */
  | 'Restoring'
  /** The restored cluster is being created from the RaftCluster's own backups, and may already run. */
  | 'FinishingRestore'
  | 'New'
  | 'Bootstrapping'
  /** The members start after a hibernation, or after a restore that has failed. */
  | 'Resuming'
  | 'RecoveringQuorum'
  | 'Running';

/**
 * The states that apply, the most decisive one first. There is usually one, but the user can request a deletion, a
 * hibernation or a quorum recovery at any time, and the interrupted work still excludes other procedures.
 */
export function statesOf(cluster: RaftCluster): readonly State[] {
  const { spec, status } = cluster;
  const phase = phaseOf(status);
  const states: State[] = [];
  if (isLeaving(cluster)) states.push('Deleting');
  if (spec.replicas === 0) states.push('Hibernating');
  if (isReplacingCluster(status)) states.push('Restoring');
  if (status.restore?.step === 'Bootstrapping') states.push('FinishingRestore');
  if (phase === 'New' || phase === 'Bootstrapping') states.push(phase);
  if (spec.replicas > 0 && status.hibernation !== undefined && phase !== 'Retiring') states.push('Resuming');
  if (isRecoveringQuorum(status)) states.push('RecoveringQuorum');
  return states.length === 0 ? ['Running'] : states;
}

/** The procedures that run only in some states. `ManualReplacement` is `kubectl quorate replace`. */
export type Procedure = 'Backup' | 'ManualReplacement' | 'Restore' | 'Rollout';

/** The text that tells the user why a state excludes a procedure; null if the procedure may start or continue. */
type Refusal = string | null;

const ALLOWED = null;
const inProgress = (what: string): string => `${what} is in progress: wait until it has finished`;
const HIBERNATING_OR_RESUMING = 'the cluster is hibernating or resuming: wait until it has finished';
const MEMBERS_STOPPING = 'the members are stopping';

/** The texts for backups follow the name of the RaftCluster. */
const refusals: Readonly<Record<State, Readonly<Record<Procedure, Refusal>>>> = {
  Deleting: {
    Backup: 'is being deleted',
    ManualReplacement: 'the RaftCluster is being deleted',
    Restore: 'the RaftCluster is being deleted',
    Rollout: MEMBERS_STOPPING,
  },
  Hibernating: {
    Backup: 'is hibernating: spec.replicas is 0',
    ManualReplacement: HIBERNATING_OR_RESUMING,
    Restore: 'the cluster is hibernating: raise spec.replicas',
    Rollout: MEMBERS_STOPPING,
  },
  Restoring: {
    Backup: 'is being restored',
    ManualReplacement: inProgress('a restore'),
    Restore: ALLOWED,
    Rollout: ALLOWED,
  },
  FinishingRestore: { Backup: 'is being restored', ManualReplacement: ALLOWED, Restore: ALLOWED, Rollout: ALLOWED },
  New: {
    Backup: 'is not bootstrapped yet',
    ManualReplacement: inProgress('the bootstrap'),
    Restore: ALLOWED,
    Rollout: ALLOWED,
  },
  Bootstrapping: {
    Backup: 'is not bootstrapped yet',
    ManualReplacement: inProgress('the bootstrap'),
    Restore: inProgress('the bootstrap'),
    Rollout: ALLOWED,
  },
  Resuming: {
    Backup: ALLOWED,
    ManualReplacement: HIBERNATING_OR_RESUMING,
    Restore: ALLOWED,
    Rollout: ALLOWED,
  },
  RecoveringQuorum: {
    Backup: ALLOWED,
    ManualReplacement: inProgress('a quorum recovery'),
    Restore: inProgress('a quorum recovery'),
    Rollout: MEMBERS_STOPPING,
  },
  Running: { Backup: ALLOWED, ManualReplacement: ALLOWED, Restore: ALLOWED, Rollout: ALLOWED },
};

/** Why the cluster's state excludes the procedure. Each procedure also checks its own prerequisites. */
export function findStateRefusal(procedure: Procedure, cluster: RaftCluster): Refusal {
  const found = statesOf(cluster).map((state) => refusals[state][procedure]);
  return found.find((refusal) => refusal !== ALLOWED) ?? ALLOWED;
}

/**
 * Whether `spec.paused` keeps the cluster in its states; only a deletion continues. Report this before a state's
 * refusal, which tells the user to wait.
 */
export function isSuspended(cluster: RaftCluster): boolean {
  return cluster.spec.paused && !isLeaving(cluster);
}
