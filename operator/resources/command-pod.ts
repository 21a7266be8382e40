/**
 * A pod that runs one `quorate` command from the members' image. It inherits the members' environment variables and
 * volumes, which may configure a proxy or a CA bundle. By default it also has the members' resource requests and
 * limits.
 */
import { commandContainer } from '../api/names.ts';
import type { AuxiliaryTask } from '../api/spec/auxiliary-resources.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Container, Pod, PodSpec } from '../kube/kinds.ts';
import { podVariables } from './member-arguments.ts';
import { heapVariable, quorateContainer, type Variables } from './quorate-container.ts';
import { podClasses, preferMemberNodes } from './scheduling.ts';
import { podSecurityContext } from './security-context.ts';

export type QuorateCommand = {
  /** Selects the entry in `spec.auxiliaryResources`. */
  readonly task: AuxiliaryTask;
  readonly args: readonly string[];
  readonly env: Variables;
  readonly envFrom: NonNullable<Container['envFrom']>;
  readonly volumes: NonNullable<PodSpec['volumes']>;
  readonly mounts: NonNullable<Container['volumeMounts']>;
};

/** The operator reads a command's report from the termination message. */
export const reportVariable: Variables[number] = { name: 'QUORATE_REPORT_FILE', value: '/dev/termination-log' };

/** The `backoffLimit` of a Job that retries until the operator deletes it. */
export const UNLIMITED_RETRIES: number = 2 ** 31 - 1;

/**
 * The labels and annotations of a command pod. They include those of the member pods, which may, for example, tell a
 * service mesh to skip the pod or to exit with it.
 *
 * @param labels the labels by which the operator identifies the pod
 */
export function commandPodMeta(
  { spec: { podTemplate } }: RaftCluster,
  labels: Readonly<Record<string, string>>,
): NonNullable<Pod['metadata']> {
  return { labels: { ...podTemplate.labels, ...labels }, annotations: podTemplate.annotations };
}

/**
 * How long a command pod tolerates an unresponsive node. Members keep the Kubernetes default of five minutes because
 * their data is on the node. A command pod can run anywhere, and other work waits for it.
 */
const soonElsewhere = ['not-ready', 'unreachable'].map((taint) => ({
  key: `node.kubernetes.io/${taint}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 60,
}));

export function commandPod(cluster: RaftCluster, image: string, command: QuorateCommand): PodSpec {
  const { spec } = cluster;
  const { env, volumes, volumeMounts } = spec.podTemplate;
  const { nodeSelector, tolerations } = spec.scheduling;
  const resources = spec.auxiliaryResources?.[command.task] ?? spec.resources;
  return {
    automountServiceAccountToken: false,
    // Otherwise a Service named `quorate` would set variables that the command reads as settings.
    enableServiceLinks: false,
    ...(spec.imagePullSecrets.length > 0 ? { imagePullSecrets: spec.imagePullSecrets } : {}),
    securityContext: podSecurityContext(spec),
    ...(nodeSelector === undefined ? {} : { nodeSelector }),
    ...preferMemberNodes(cluster),
    tolerations: [...((tolerations ?? []) as NonNullable<PodSpec['tolerations']>), ...soonElsewhere],
    ...podClasses(cluster),
    containers: [
      {
        ...quorateContainer(cluster, image),
        name: commandContainer,
        args: [...command.args],
        ...(command.envFrom.length > 0 ? { envFrom: [...command.envFrom] } : {}),
        env: [...podVariables, ...heapVariable(resources), ...command.env, ...(env as Variables)],
        resources: resources as NonNullable<Container['resources']>,
        volumeMounts: [...command.mounts, ...(volumeMounts as NonNullable<Container['volumeMounts']>)],
      },
    ],
    volumes: [...command.volumes, ...(volumes as NonNullable<PodSpec['volumes']>)],
  };
}

/**
 * Runs a pod under the members' service account. On OpenShift, that account has the security context constraint (SCC)
 * that allows user 65532.
 */
export function withMemberAccount({ spec: { podTemplate } }: RaftCluster, pod: PodSpec): PodSpec {
  const { serviceAccountName } = podTemplate;
  return serviceAccountName === undefined ? pod : { ...pod, serviceAccountName };
}
