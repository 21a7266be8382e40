/** Runs a Job that reads the backup destination, and returns its report. The Job is always deleted at the end. */
import type * as z from 'zod';
import { type Job, jobKind, type Pod, podKind } from '../../operator/kube/kinds.ts';
import type { KubeApi, Stored } from '../../operator/kube/types.ts';
import { hasExited, readAuxiliaryPod, whyNotReady } from '../../operator/observe/jobs/auxiliary-pod.ts';
import { Warnings } from '../../operator/observe/pods/warning-events.ts';
import { LOST_REPORT_ADVICE } from '../../operator/view/lost-report.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { isTransient } from '../access/transient-errors.ts';
import { warn } from '../common-options.ts';

export type Waiting = {
  readonly pause: () => Promise<void>;
  readonly nowMs: () => number;
  /** How long the pod may take to start, and the API server to respond again. */
  readonly startLimitMs: number;
  /** Receives the cause at each poll while the pod cannot start or cannot be read. */
  readonly onBlocked: (cause: string) => void;
};

export type JobResult<T> = { readonly report: T; readonly durationSeconds: number };

/** @throws UserError, KubeError */
export async function runReaderJob<T>(
  api: Pick<KubeApi, 'create' | 'list' | 'delete'>,
  wanted: Job,
  schema: z.ZodType<T>,
  waiting: Waiting,
): Promise<JobResult<T>> {
  const { namespace = '', name, uid } = (await api.create(jobKind, wanted)).metadata;
  try {
    return resultOf(await endedPod(api, { namespace, name, uid }, waiting), schema);
  } finally {
    await api
      .delete(jobKind, { namespace, name }, { uid })
      .catch((error: Error) => warn([`could not delete Job ${name}, which expires on its own: ${error.message}`]));
  }
}

async function endedPod(
  api: Pick<KubeApi, 'list'>,
  { namespace, name, uid }: { readonly namespace: string; readonly name: string; readonly uid: string },
  { pause, nowMs, startLimitMs, onBlocked }: Waiting,
): Promise<Stored<Pod>> {
  const warnings = new Warnings(api, { wallMs: nowMs });
  const beganMs = nowMs();
  let respondedMs = beganMs;
  for (let hadPod = false; ; await pause()) {
    const pods = await api.list(podKind, { namespace, labelSelector: `job-name=${name}` }).catch((error: unknown) => {
      if (!isTransient(error)) throw error;
      const cause = `the API server is unavailable: ${error.message}`;
      if (nowMs() - respondedMs >= startLimitMs)
        throw new UserError(`cannot follow Job ${name}, because ${cause}. Run the command again when it responds`);
      onBlocked(cause);
    });
    if (pods === undefined) continue;
    respondedMs = nowMs();
    const [pod] = pods.items;
    if (hadPod && (pod === undefined || pod.metadata.deletionTimestamp !== undefined))
      throw new UserError(`the pod of Job ${name} was deleted before it finished: run the command again`);
    hadPod = pod !== undefined;
    const command = pod && readAuxiliaryPod(pod, 'restore');
    // A sidecar may keep the pod running.
    if (pod && command && (hasExited(command) || pod.status?.phase === 'Failed')) return pod;
    if (command?.kind === 'Running') continue;
    const cause =
      (command && whyNotReady(command)) ??
      (await warnings.of({ namespace, by: { uid: pod?.metadata.uid ?? uid } }))[0]?.message;
    if (nowMs() - beganMs >= startLimitMs)
      throw new UserError(`the pod of Job ${name} does not start: ${cause ?? 'check the events of its namespace'}`);
    if (cause !== undefined) onBlocked(cause);
  }
}

function resultOf<T>(pod: Stored<Pod>, schema: z.ZodType<T>): JobResult<T> {
  const command = readAuxiliaryPod(pod, 'restore');
  // `--list` and `--dry-run` take their limits from different fields.
  if (command.exit?.reason === 'OOMKilled')
    throw new UserError(`pod ${pod.metadata.name} ran out of memory: raise its limit in spec.auxiliaryResources`);
  // An eviction explains more than the log of the killed command.
  if (command.kind !== 'Done')
    throw new UserError(
      pod.status?.message ?? whyNotReady(command) ?? `pod ${pod.metadata.name} failed without a message`,
    );
  const report = command.report(schema);
  if (report === null) throw new UserError(`pod ${pod.metadata.name} left no readable report: ${LOST_REPORT_ADVICE}`);
  return { report, durationSeconds: (command.exit.finishedAtMs - command.exit.startedAtMs) / 1000 };
}
