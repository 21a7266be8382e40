/** Reads the progress of the Job that tests a pod template. Its pod lacks the cluster's label, so no cache has it. */

import { memberContainer, templateTest, templateTestLabels } from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import { type Job, type Node, type Pod, podKind } from '../../kube/kinds.ts';
import type { Cache, KubeApi, Stored } from '../../kube/types.ts';
import { awaitsNode } from '../placement/awaited-node.ts';
import { isSelected } from '../placement/node-constraints.ts';
import { replaceName } from '../pods/message-patterns.ts';
import { classifyRefusal, classifyStartFailure } from '../pods/pod-causes.ts';
import { podView } from '../pods/pod-view.ts';
import { findLatest, type WarningEvent, type WarningsOf } from '../pods/warning-events.ts';
import type { PodWarning, SchedulingCause, TemplateTest, Unschedulable } from '../types.ts';
import { checkStandIns } from './stand-ins.ts';

/** The scheduler checks these only for nodes that the pod selects. A member frees its own place when it restarts. */
const crowdingCauses: readonly SchedulingCause[] = ['InsufficientResources', 'TooManyPods', 'AntiAffinity'];
const templateErrors: readonly PodWarning['cause'][] = ['MissingObject', 'MissingVolumeSource', 'MissingRuntime'];

/** Null if the operator may not read nodes. */
type Nodes = Pick<Cache<Node>, 'list'> | null;

/** @throws KubeError */
export async function readTemplateTest(
  { metadata: { namespace, name }, status: { rollout, failedTemplate } }: RaftCluster,
  api: Pick<KubeApi, 'list'>,
  jobs: Pick<Cache<Job>, 'get'>,
  warningsOf: WarningsOf,
  nodes: Nodes,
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
  const test = keepWording(assessTest(job.metadata.name, pod, warnings, nodes), failedTemplate?.message ?? '');
  if (pod === undefined || podView(pod, 'NotKnown').unschedulable === null) return test;
  return (await awaitsNode(pod, nodes?.list() ?? [], api)) ? { kind: 'AwaitsNode', otherwise: test } : test;
}

/** Each attempt to create the pod uses another name, which must not change the status. */
function keepWording(test: TemplateTest, reported: string): TemplateTest {
  const omitName = (message: string): string => replaceName(message, 'NamedPod', '');
  return test.kind === 'Failing' && omitName(test.message) === omitName(reported)
    ? { ...test, message: reported }
    : test;
}

function assessTest(
  job: string,
  pod: Stored<Pod> | undefined,
  warnings: readonly WarningEvent[],
  nodes: Nodes,
): TemplateTest {
  const fail = (reason: string, cause: string): TemplateTest => ({
    kind: 'Failing',
    reason,
    message: `the pod of Job ${job} ${cause}`,
  });
  if (pod === undefined) {
    const refusal = findLatest(warnings);
    if (refusal === undefined) return { kind: 'NoPod' };
    const { cause, message } = classifyRefusal(refusal);
    return cause === 'QuotaExceeded' ? { kind: 'NoCapacity' } : fail('PodRefused', `is refused: ${message}`);
  }
  // An injected sidecar may keep the Job from completing.
  const container = pod.status?.containerStatuses?.find(({ name }) => name === memberContainer);
  if (container?.state?.terminated?.exitCode === 0) return { kind: 'Passed' };
  const standIns = checkStandIns(pod);
  if (standIns !== null) return standIns;
  const { unschedulable, waitingReason, exitMessage, containerProblem, image } = podView(pod, 'NotKnown');
  if (unschedulable !== null)
    return lacksFreeNode(pod, unschedulable, nodes)
      ? { kind: 'NoCapacity' }
      : fail('Unschedulable', `cannot be scheduled: ${unschedulable.message}`);
  const detail = waitingReason?.startsWith('Create') ? container?.state?.waiting?.message : exitMessage;
  if (waitingReason !== null)
    return fail(waitingReason, `cannot run image ${image}: ${detail ?? containerProblem?.message ?? waitingReason}`);
  const failure = warnings.find((warning) => templateErrors.includes(classifyStartFailure(warning)));
  return failure === undefined ? { kind: 'Running' } : fail('PodPending', `cannot start: ${failure.message}`);
}

/** Whether a node suits the pod, but is full or cordoned. */
function lacksFreeNode({ spec }: Pod, { causes }: Unschedulable, nodes: Nodes): boolean {
  if (causes.some((cause) => crowdingCauses.includes(cause))) return true;
  // The scheduler checks for a cordon first, so it also lists cordoned nodes that a mistyped selector excludes.
  if (nodes === null) return causes.includes('Cordoned') && !causes.includes('NodeSelector');
  return nodes.list().some((node) => node.spec?.unschedulable === true && isSelected(node, spec ?? {}));
}
