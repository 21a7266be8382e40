/** Interprets a pod that runs one `quorate` command, such as a backup, a restore or the follower of a standby. Pure. */
import type * as z from 'zod';
import { commandContainer } from '../../api/names.ts';
import type { AuxiliaryTask } from '../../api/spec/auxiliary-resources.ts';
import type { Pod } from '../../kube/kinds.ts';
import { type ContainerStatus, findContainer, readReport } from '../pods/command-result.ts';

/** The kind describes the command, because a sidecar can keep the pod running after it. */
export type AuxiliaryPod = (
  | {
      readonly kind: 'Pending' | 'Running';
      /** The previous attempt, if the kubelet has restarted the command. */
      readonly exit: Exit | null;
    }
  | { readonly kind: 'Done' | 'Failed'; readonly exit: Exit }
) & {
  readonly restarts: number;
  /** The scheduler's message; null unless it has rejected the pod. */
  readonly unschedulable: string | null;
  /** Why the kubelet has not started the command. */
  readonly waiting: { readonly reason: string; readonly message: string } | null;
  /** Null unless the command has just ended with such a report as its termination message. */
  readonly report: <T>(schema: z.ZodType<T>) => T | null;
};

type Exit = {
  readonly code: number;
  /** The command's error or last output, or what to do about an OOM kill; null if there is neither. */
  readonly message: string | null;
  /** The kubelet's one-word reason. */
  readonly reason: string | null;
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
};

/** @param task names the field that sets the pod's memory limit */
export function readAuxiliaryPod(pod: Pod, task: AuxiliaryTask, name: string = commandContainer): AuxiliaryPod {
  const container = findContainer(pod, name);
  const { state: { terminated, running, waiting } = {}, lastState, restartCount = 0 } = container ?? {};
  const scheduling = pod.status?.conditions?.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  const common = {
    restarts: restartCount,
    unschedulable: scheduling?.message ?? null,
    waiting: waiting?.reason === undefined ? null : { reason: waiting.reason, message: waiting.message ?? '' },
    report: <T>(schema: z.ZodType<T>) => readReport(container, schema),
  };
  if (terminated !== undefined)
    return { ...common, kind: terminated.exitCode === 0 ? 'Done' : 'Failed', exit: exitOf(terminated, task) };
  const exit = lastState?.terminated === undefined ? null : exitOf(lastState.terminated, task);
  return { ...common, kind: running === undefined ? 'Pending' : 'Running', exit };
}

/**
 * Whether a Deployment's pod still counts as one of its replicas. Kubernetes keeps the others beside their successor: a
 * pod that was evicted or shut down with its node, and a terminating pod on a dead node.
 */
export function isActivePod({ metadata, status }: Pod): boolean {
  return metadata?.deletionTimestamp === undefined && status?.phase !== 'Failed' && status?.phase !== 'Succeeded';
}

export function hasExited({ kind }: AuxiliaryPod): boolean {
  return kind === 'Done' || kind === 'Failed';
}

/** Why the pod is not ready, according to its command or Kubernetes; null if unknown. */
export function whyNotReady(pod: AuxiliaryPod): string | null {
  return pod.exit?.message ?? whyNotStarted(pod);
}

export function whyNotStarted({ waiting, unschedulable }: AuxiliaryPod): string | null {
  return waiting?.message ? `${waiting.reason}: ${waiting.message}` : unschedulable;
}

/** The last `quorate` error message in a log, or the whole log if there is none. */
export function errorMessageIn(log: string): string {
  const errorLine = log.split('\n').findLast((line) => line.startsWith('quorate: '));
  return errorLine?.slice('quorate: '.length) ?? log.trim();
}

type Termination = NonNullable<NonNullable<ContainerStatus['state']>['terminated']>;

function exitOf({ exitCode, reason, message, startedAt, finishedAt }: Termination, task: AuxiliaryTask): Exit {
  // The log of a killed command ends with whatever it printed last.
  const outOfMemory = `the ${task} needs more memory than spec.resources.limits allows, or spec.auxiliaryResources.${task} if set`;
  return {
    code: exitCode,
    message: reason === 'OOMKilled' ? outOfMemory : message ? errorMessageIn(message) : null,
    reason: reason ?? null,
    startedAtMs: Date.parse(String(startedAt)),
    finishedAtMs: Date.parse(String(finishedAt)),
  };
}
