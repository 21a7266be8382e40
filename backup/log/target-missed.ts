/** The error of a restore that cannot reach its target. It names a state that can be restored instead. Pure. */
import { BackupError } from '../error.ts';

/** A time, a revision, or infinity for the latest state. */
export type Target = number | Date;

export const LATEST: number = Number.POSITIVE_INFINITY;

export type ClosestState = {
  readonly revision: number;
  readonly asOf: Date;
  /** The timeline to select; null if the cluster has only one. */
  readonly timeline: number | null;
  /** Whether a restore of the latest state succeeds, and produces this state. */
  readonly isLatest: boolean;
  /** Users and leases change without a new revision, and a replay to a revision stops at its write. */
  readonly isReplayed: boolean;
};

export class TargetMissed extends BackupError {
  readonly closest: ClosestState;

  constructor(target: Target, reason: string, closest: ClosestState) {
    super(`cannot restore ${describe(target)}: ${reason}. ${adviceFor(closest)}`);
    this.closest = closest;
  }
}

function describe(target: Target): string {
  if (target instanceof Date) return `the state at ${target.toISOString()}`;
  return target === LATEST ? 'the latest state' : `revision ${target}`;
}

function adviceFor({ revision, asOf, timeline, isLatest, isReplayed }: ClosestState): string {
  const flags = `--to ${revision}${timeline === null ? '' : ` --timeline ${timeline}`}`;
  const fields = `revision: ${revision}${timeline === null ? '' : ` and timeline: ${timeline}`}`;
  return [
    `The closest state is revision ${revision}, as of ${asOf.toISOString()}`,
    `To restore it, use ${flags} (${fields} on Kubernetes)`,
    ...(isReplayed ? ['Its users, roles and leases may be older than that time'] : []),
    ...(isLatest ? ['It is the latest state, so --to latest (no time or revision on Kubernetes) also works'] : []),
  ].join('. ');
}
