/**
 * Ends a long reconciliation of users once a spec that it has read is edited or deleted. Its length depends on the
 * members, so it could otherwise delay a revocation, or hold a worker for a deleted RaftCluster, without a limit.
 */
import type { Clock } from '../../../platform/runtime/clock.ts';
import type { LeaseDeadline } from '../../actions/lease-deadline.ts';
import { KubeError } from '../../kube/errors.ts';

/** Counted from the first check, so that a reconciliation makes progress despite slow reads and frequent edits. */
const COMPARE_INTERVAL_MS = 10_000;

/** @param readSpecVersions returns one string for each spec, which changes with it. New specs end nothing. */
export function untilEdited(
  deadline: LeaseDeadline,
  readSpecVersions: () => ReadonlySet<string>,
  clock: Pick<Clock, 'nowMs'>,
): LeaseDeadline {
  const initial = [...readSpecVersions()];
  let comparedAtMs: number | undefined;
  return {
    get options() {
      return deadline.options;
    },
    check: (what) => {
      deadline.check(what);
      comparedAtMs ??= clock.nowMs();
      if (clock.nowMs() - comparedAtMs < COMPARE_INTERVAL_MS) return;
      const current = readSpecVersions();
      if (!initial.every((version) => current.has(version)))
        throw new KubeError('TooLate', `${what}: not sent, because the RaftCluster or a RaftUser has changed`);
      comparedAtMs = clock.nowMs();
    },
  };
}
