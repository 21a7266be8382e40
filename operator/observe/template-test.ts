/** Reads the progress of the Job that tests a pod template. Its pod lacks the cluster's label, so no cache has it. */
import { memberContainer, templateTest, templateTestLabels } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import { controllerOf } from '../kube/controller-of.ts';
import { type Job, type Pod, podKind } from '../kube/kinds.ts';
import type { Cache, KubeApi, Stored } from '../kube/types.ts';
import { podView } from './pod-view.ts';
import { checkStandIns } from './stand-ins.ts';
import type { TemplateTest } from './types.ts';
import type { WarningsOf } from './warning-events.ts';

/** @throws KubeError */
export async function readTemplateTest(
  { metadata: { namespace, name }, status: { rollout, failedTemplate } }: RaftCluster,
  api: Pick<KubeApi, 'list'>,
  jobs: Pick<Cache<Job>, 'get'>,
  warningsOf: WarningsOf,
): Promise<TemplateTest> {
  const job = rollout?.testingSince === undefined ? null : jobs.get(namespace, templateTest(name, rollout.revision));
  if (job === null) return { kind: 'NoPod' };
  if ((job.status?.succeeded ?? 0) > 0) return { kind: 'Passed' };
  const labelSelector = Object.entries(templateTestLabels(name))
    .map((label) => label.join('='))
    .join(',');
  const { items } = await api.list(podKind, { namespace, labelSelector });
  const pod = items.find(
    ({ metadata, status }) => controllerOf(metadata)?.uid === job.metadata.uid && status?.phase !== 'Failed',
  );
  const warnings = await warningsOf({ namespace, by: { uid: (pod ?? job).metadata.uid } });
  return keepWording(judgeTest(job.metadata.name, pod, warnings), failedTemplate?.message ?? '');
}

/** Each attempt to create the pod uses another name, which must not change the status. */
function keepWording(test: TemplateTest, reported: string): TemplateTest {
  const omitName = (message: string): string => message.replace(/pods "[^"]*"/, '');
  return test.kind === 'Failing' && omitName(test.message) === omitName(reported)
    ? { ...test, message: reported }
    : test;
}

function judgeTest(job: string, pod: Stored<Pod> | undefined, warnings: readonly string[]): TemplateTest {
  const fail = (reason: string, cause: string): TemplateTest => ({
    kind: 'Failing',
    reason,
    message: `the pod of Job ${job} ${cause}`,
  });
  if (pod === undefined) {
    const refusal = warnings.at(-1);
    if (refusal === undefined) return { kind: 'NoPod' };
    return refusal.includes('exceeded quota') ? { kind: 'NoCapacity' } : fail('PodRefused', `is refused: ${refusal}`);
  }
  // An injected sidecar may keep the Job from completing.
  const container = pod.status?.containerStatuses?.find(({ name }) => name === memberContainer);
  if (container?.state?.terminated?.exitCode === 0) return { kind: 'Passed' };
  const standIns = checkStandIns(pod);
  if (standIns !== null) return standIns;
  const { unschedulable, waitingReason, exitMessage, containerProblem, image } = podView(pod, 'NotKnown');
  if (unschedulable !== null)
    return /Insufficient|Too many pods|anti-affinity|were unschedulable/.test(unschedulable)
      ? { kind: 'NoCapacity' }
      : fail('Unschedulable', `cannot be scheduled: ${unschedulable}`);
  const detail = waitingReason?.startsWith('Create') ? container?.state?.waiting?.message : exitMessage;
  if (waitingReason !== null)
    return fail(waitingReason, `cannot run image ${image}: ${detail ?? containerProblem ?? waitingReason}`);
  const failure = warnings.find((warning) =>
    /MountVolume.*(?:not found|non-existent)|no runtime for|runtime handler/.test(warning),
  );
  return failure === undefined ? { kind: 'Running' } : fail('PodPending', `cannot start: ${failure}`);
}
