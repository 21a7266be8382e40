/** Reads from a pod's status whether another container keeps the member from running, and since when nothing does. */
import { memberContainer } from '../api/names.ts';
import { fetchContainer } from '../api/restore.ts';
import type { Pod } from '../kube/kinds.ts';

/** After this many restarts, the member is in a crash loop, and its next start is no new chance to recover. */
const CRASH_LOOP_RESTARTS = 3;

/** The name of an added container that crashes or cannot start, or of an init container that has not finished. */
export function blockingContainerOf({ status }: Pod): string | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  return [...initContainerStatuses, ...containerStatuses].find(({ name, state = {} }, index) => {
    if (name === memberContainer || name === fetchContainer) return false;
    const { running, waiting, terminated } = state;
    if (running !== undefined) return status?.phase === 'Pending' && index < initContainerStatuses.length;
    if (terminated !== undefined) return terminated.exitCode !== 0;
    return waiting?.reason !== undefined && !isStarting(waiting.reason);
  })?.name;
}

export function isStarting(waitingReason: string): boolean {
  return waitingReason === 'PodInitializing' || waitingReason === 'ContainerCreating';
}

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
