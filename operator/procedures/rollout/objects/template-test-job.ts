/**
 * The Job that tests a pod template before it interrupts a cluster of one or two voters. It covers admission, node
 * selection, the image, and the Secrets and ConfigMaps. It omits whatever would interfere with the running members or
 * never finish: their labels, claims and pod affinity, and the user's own programs.
 */
import { imageTestContainer, labels, templateTest, templateTestLabels } from '../../../api/names.ts';
import type { RaftCluster } from '../../../api/types.ts';
import type { Container, Job, PodSpec } from '../../../kube/kinds.ts';
import type { DesiredState } from '../../../plan/decision.ts';
import { childMeta } from '../../../resources/child-meta.ts';
import { commandPodMeta } from '../../../resources/command-pod.ts';
import { podTemplate } from '../../../resources/pod-template.ts';

type Volume = NonNullable<PodSpec['volumes']>[number];
type DiskAffinity = NonNullable<DesiredState['nodeToRequest']>['diskAffinity'];
type Affinity = NonNullable<PodSpec['affinity']>;
type DownwardSource = { readonly resourceFieldRef?: { readonly containerName?: string } };

/** The test repeats until the operator deletes it, so that it passes once the user has fixed the cause. */
const UNLIMITED_RETRIES = 2 ** 31 - 1;

export function templateTestJob(cluster: RaftCluster, desired: DesiredState, revision: string): Job {
  const { name } = cluster.metadata;
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: childMeta(cluster, templateTest(name, revision)),
    spec: {
      backoffLimit: UNLIMITED_RETRIES,
      template: {
        metadata: commandPodMeta(cluster, { [labels.name]: 'quorate-template-test', ...templateTestLabels(name) }),
        spec: renderPod(cluster, desired),
      },
    },
  };
}

function renderPod(cluster: RaftCluster, desired: DesiredState): PodSpec {
  const {
    affinity,
    topologySpreadConstraints: _spread,
    initContainers: _init,
    ...pod
  } = podTemplate(cluster, desired, 'Voters').spec!;
  const { initContainers = [], sidecars } = cluster.spec.podTemplate;
  const volumes = pod.volumes!.filter(
    (volume) =>
      (volume.persistentVolumeClaim ?? volume.ephemeral) === undefined &&
      !readsResourcesOf(sidecars, listDownwardFiles(volume)),
  );
  const mountable = volumes.filter((volume) => !isFilledBy([...initContainers, ...sidecars], volume));
  const member = renderMember(pod.containers[0]!, mountable, sidecars);
  const { readinessProbe: _readiness, ...imageTest } = { ...member, name: imageTestContainer };
  const standIns = initContainers.map((container) => renderStandIn(container, member));
  const { nodeToRequest } = desired;
  const placeholders = nodeToRequest === undefined ? [] : renderPlaceholders(sidecars, initContainers, member);
  const nodeAffinity = restrictToDisk(affinity?.nodeAffinity, nodeToRequest?.diskAffinity);
  return {
    ...pod,
    ...(nodeAffinity !== undefined && { affinity: { nodeAffinity } }),
    restartPolicy: 'OnFailure',
    terminationGracePeriodSeconds: 1,
    // A stand-in may have too little memory for `quorate`, and then never finishes. A copy of the member goes first, so
    // that the image and its variables have been tested by then.
    ...(standIns.length > 0 && { initContainers: [imageTest, ...standIns] }),
    containers: [member, ...placeholders],
    volumes,
  };
}

/** The readiness probe stays. It never passes, which keeps the pod out of the user's own Services. */
function renderMember(real: Container, mountable: readonly Volume[], sidecars: readonly Container[]): Container {
  const { ports: _ports, lifecycle: _hooks, startupProbe: _startup, livenessProbe: _liveness, ...member } = real;
  // A path expression may use a member's name or labels, which this pod does not have.
  const volumeMounts = real.volumeMounts!.filter(
    (mount) => mount.subPathExpr === undefined && mountable.some(({ name }) => name === mount.name),
  );
  const omitted = real.volumeMounts!.filter((mount) => !volumeMounts.includes(mount));
  // An init container may provide a library that LD_PRELOAD names, or the file of a `fileKeyRef`.
  const env = real.env!.filter(
    ({ value, valueFrom }) =>
      valueFrom?.fileKeyRef === undefined &&
      !readsResourcesOf(sidecars, [valueFrom ?? {}]) &&
      !omitted.some(({ mountPath }) => String(value).includes(mountPath)),
  );
  return { ...member, args: ['--version'], env, volumeMounts };
}

/** Has the fields of an init container that Pod Security, a quota or the scheduler checks, but none of its effects. */
function renderStandIn({ name, securityContext, resources }: Container, member: Container): Container {
  return {
    name,
    image: member.image!,
    imagePullPolicy: member.imagePullPolicy!,
    args: ['--version'],
    ...(securityContext !== undefined && { securityContext }),
    ...(resources !== undefined && { resources }),
  };
}

/**
 * Copies of the member that request the resources of the containers beside it. They take nothing else from those, because
 * a policy may allow a security context only for the sidecar's image, and an injector may act on its name.
 */
function renderPlaceholders(
  sidecars: readonly Container[],
  initContainers: readonly Container[],
  member: Container,
): Container[] {
  return [...sidecars, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')].map(
    ({ resources = {} }, index) => ({ ...member, name: `quorate-sidecar-${index}`, resources }),
  );
}

/** A node must match one of the pod's terms and one of the disk's. */
function restrictToDisk(affinity: Affinity['nodeAffinity'], disk: DiskAffinity): Affinity['nodeAffinity'] {
  const terms = affinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  // The CRD does not validate the affinity. The API server reports a malformed one.
  if (disk === undefined || !Array.isArray(terms)) return affinity;
  const nodeSelectorTerms = terms.flatMap((term) =>
    disk.nodeSelectorTerms.map(({ matchExpressions = [] }) => ({
      ...term,
      matchExpressions: matchExpressions.concat(term?.matchExpressions ?? []),
    })),
  );
  return { ...affinity, requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } };
}

/** The kubelet does not start a container that asks for the resources of a missing one. */
function readsResourcesOf(containers: readonly Container[], sources: readonly DownwardSource[]): boolean {
  return sources.some(({ resourceFieldRef }) =>
    containers.some(({ name }) => name === resourceFieldRef?.containerName),
  );
}

function listDownwardFiles(volume: Volume): DownwardSource[] {
  return [volume, ...(volume.projected?.sources ?? [])].flatMap(({ downwardAPI }) => downwardAPI?.items ?? []);
}

/** An init container writes a CA bundle that the member mounts with `subPath`. Without the file, that mount fails. */
function isFilledBy(containers: readonly Container[], volume: Volume): boolean {
  const isFilledByKubelet = (volume.secret ?? volume.configMap ?? volume.projected ?? volume.downwardAPI) !== undefined;
  const mounts = containers.flatMap(({ volumeMounts }) => volumeMounts ?? []);
  return !isFilledByKubelet && mounts.some((mount) => mount.name === volume.name && mount.readOnly !== true);
}
