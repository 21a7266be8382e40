/** Explains how a sidecar or an injected container keeps a pod from starting or from becoming ready. */

import { isImagePullFailure } from '../../api/image-pull.ts';
import { memberContainer } from '../../api/names.ts';
import { fetchContainer } from '../../api/restore.ts';
import { stableMessage } from '../../api/stable-message.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { ContainerProblem } from '../types.ts';

type ContainerStatus = NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number];

const MAX_MESSAGE_LENGTH = 300;

export function containerProblemOf({ metadata, spec, status }: Pod): ContainerProblem | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  const member = containerStatuses.find(({ name }) => name === memberContainer);
  // If the member itself fails, its neighbors probably fail as a result.
  const neighbors = member !== undefined && failureOf(member) !== null ? [] : containerStatuses;
  for (const container of [...initContainerStatuses, ...neighbors]) {
    const { name, state, ready, started } = container;
    if (name === memberContainer || name === fetchContainer) continue;
    const init = spec?.initContainers?.find((one) => one.name === name);
    const subject = `${init === undefined ? '' : 'init '}container ${name} of pod ${metadata?.name}`;
    const failure = failureOf(container);
    if (failure !== null) return { cause: 'Failing', message: `${subject} ${failure}` };
    if (state?.running === undefined) continue;
    // An init container with a restart policy is a sidecar, which only has to start.
    if (init !== undefined && init.restartPolicy === undefined)
      return { cause: 'Starting', message: `${subject} has not finished` };
    if (!ready && (member?.ready === true || (init !== undefined && started === false)))
      return { cause: 'Starting', message: `${subject} is not ready` };
  }
  return undefined;
}

/** The text stays the same while the kubelet alternates between states, because a change resets the progress deadline. */
function failureOf({ state = {}, lastState, image }: ContainerStatus): string | null {
  const reason = state.waiting?.reason;
  const exit = reason === 'CrashLoopBackOff' ? lastState?.terminated : state.terminated;
  if (exit !== undefined && (exit.exitCode !== 0 || reason !== undefined)) {
    const lastLine = exit.message?.trim().split('\n').at(-1)?.slice(0, MAX_MESSAGE_LENGTH);
    const code = exit.reason === 'OOMKilled' ? `${exit.exitCode} (OOMKilled)` : exit.exitCode;
    return `exits with code ${code}${lastLine ? `: ${stableMessage(lastLine)}` : ''}`;
  }
  if (reason === undefined || reason === 'PodInitializing' || reason === 'ContainerCreating') return null;
  return isImagePullFailure(reason)
    ? `cannot pull image ${image}`
    : `cannot start: ${state.waiting?.message ?? reason}`;
}
