/** Reads from a pod's status since when its member has had the chance to run. */
import { memberContainer } from '../../api/names.ts';
import type { Pod } from '../../kube/kinds.ts';

/** After this many restarts, the member is in a crash loop, and its next start is no new chance to recover. */
const CRASH_LOOP_RESTARTS = 3;

/** When the pod last advanced toward running the member: it was scheduled or initialized, or a container started. */
export function advancedMsOf({ status }: Pod): number {
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  const stages = conditions
    .filter(({ type, status: holds }) => holds === 'True' && (type === 'PodScheduled' || type === 'Initialized'))
    .map(({ lastTransitionTime }) => lastTransitionTime);
  const starts = [...initContainerStatuses, ...containerStatuses]
    .filter(({ name, restartCount }) => name !== memberContainer || restartCount < CRASH_LOOP_RESTARTS)
    .map(({ state, lastState }) => (state?.running ?? state?.terminated ?? lastState?.terminated)?.startedAt);
  return Math.max(0, ...[...stages, ...starts].map((time) => (time == null ? 0 : Date.parse(time))));
}
