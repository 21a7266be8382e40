/** Waits for the pod of a Job and reads the output of its containers. */

import { setTimeout as sleep } from 'node:timers/promises';
import { commandContainer } from '../../operator/api/names.ts';
import { type Pod, podKind } from '../../operator/kube/kinds.ts';
import type { KubeApi, ObjectName, Stored } from '../../operator/kube/types.ts';
import { says } from '../../operator/observe/pods/message-patterns.ts';
import { Warnings } from '../../operator/observe/pods/warning-events.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { Kubernetes } from '../access/kubernetes.ts';
import { podLog } from '../access/pod-logs.ts';
import { ignoreTransient } from '../access/transient-errors.ts';
import { parseLogLine } from '../logs/log-line.ts';

/** Allows time for scheduling the pod and pulling its image. */
const TIMEOUT_MS = 120_000;
const ON_ITS_WAY: ReadonlySet<string> = new Set(['PodInitializing', 'ContainerCreating']);

/**
 * Resolves once the pod's main container has started or can no longer start.
 * @throws UserError if the pod does not start
 */
export async function startedPod(
  api: KubeApi,
  job: ObjectName & { readonly uid: string },
  pollIntervalMs: number,
  signal: AbortSignal,
): Promise<Stored<Pod>> {
  const beganMs = performance.now();
  for (;;) {
    const scope = { namespace: job.namespace, labelSelector: `job-name=${job.name}` };
    const pod = (await api.list(podKind, scope).catch(ignoreTransient))?.items[0];
    if (pod !== undefined && (commandState(pod)?.running !== undefined || hasEnded(pod))) return pod;
    if (pod === undefined) await throwIfRefused(api, job);
    const problem = pod === undefined ? `Kubernetes has not created a pod for Job ${job.name}` : problemOf(pod);
    if (problem !== null && performance.now() - beganMs > TIMEOUT_MS)
      throw new UserError(`the workload cannot start: ${problem}`);
    await sleep(pollIntervalMs, undefined, { signal });
  }
}

/** Throws if a quota, a LimitRange or an admission policy rejected the Job's pod. Only the Job's events report this. */
async function throwIfRefused(
  api: KubeApi,
  { namespace, name, uid }: ObjectName & { readonly uid: string },
): Promise<void> {
  const warnings = await new Warnings(api, { wallMs: Date.now }).of({ namespace, by: { uid } });
  const refusal = warnings.find(({ note }) => says(note, 'Rejection'))?.message;
  if (refusal !== undefined) throw new UserError(`Kubernetes refuses the pod of Job ${name}: ${refusal}`);
}

/**
 * Yields the main container's log lines until the container exits. If the connection breaks, the log is read again and
 * lines already seen are skipped.
 */
export async function* linesOf(
  kubernetes: Kubernetes,
  { metadata }: Stored<Pod>,
  pollIntervalMs: number,
  signal: AbortSignal,
): AsyncGenerator<string, void, undefined> {
  const { namespace = '', name } = metadata;
  for (let read = 0; ;) {
    const pod = await kubernetes.api.get(podKind, { namespace, name }).catch(ignoreTransient);
    if (pod === null) return;
    const isWhole = pod !== undefined && hasEnded(pod);
    const options = { container: commandContainer, follow: !isWhole };
    let line = 0;
    try {
      for await (const text of podLog(kubernetes, { namespace, name }, options, signal)) {
        if (++line <= read) continue;
        read = line;
        yield parseLogLine(name, text).text;
      }
      if (isWhole) return;
    } catch (error) {
      ignoreTransient(error);
    }
    await sleep(pollIntervalMs, undefined, { signal });
  }
}

/** The last log line of a terminated init container. */
export async function lastLineOf(
  kubernetes: Kubernetes,
  { metadata }: Stored<Pod>,
  container: string,
  signal: AbortSignal,
): Promise<string> {
  const { namespace = '', name } = metadata;
  let last = '';
  for await (const text of podLog(kubernetes, { namespace, name }, { container, tailLines: 1 }, signal))
    last = parseLogLine(name, text).text;
  return last;
}

/**
 * Whether the main container has exited or will never start. The pod's phase alone is not enough, because a service
 * mesh sidecar may keep the pod running.
 */
function hasEnded(pod: Stored<Pod>): boolean {
  const phase = pod.status?.phase;
  return commandState(pod)?.terminated !== undefined || phase === 'Succeeded' || phase === 'Failed';
}

function commandState({ status }: Stored<Pod>) {
  return status?.containerStatuses?.find(({ name }) => name === commandContainer)?.state;
}

function problemOf({ status }: Stored<Pod>): string | null {
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  if (scheduled?.status === 'False') return scheduled.message ?? 'no node is available for the pod';
  const waiting = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
    .map(({ state }) => state?.waiting)
    .find((state) => state?.reason !== undefined && !ON_ITS_WAY.has(state.reason));
  return waiting === undefined ? null : (waiting.message ?? waiting.reason!);
}
