/** Observes a RaftCluster once, as a reconciliation would, optionally with a different spec. */

import { NEWEST_FORMAT } from '../../node/formats/data-formats.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { nodeKind, persistentVolumeKind, storageClassKind } from '../../operator/kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../operator/kube/types.ts';
import type { Members } from '../../operator/members/types.ts';
import { type RaftClusterObject, readCluster } from '../../operator/observe/cluster-kind.ts';
import { observe } from '../../operator/observe/observe.ts';
import { Warnings } from '../../operator/observe/pods/warning-events.ts';
import { clustersOf, type Found, ownObjects, type Source } from '../../operator/observe/source.ts';
import type { Observed } from '../../operator/observe/types.ts';
import { templateHash } from '../../operator/resources/pod-template.ts';
import { VERSION } from '../../platform/process/version.ts';
import type { Kubernetes } from '../access/kubernetes.ts';
import { findOperatorPods, imageOf } from '../access/operator-pods.ts';
import type { TemplateHashes } from './forecast.ts';

export type Observation = { readonly observed: Observed; readonly templateHashes: TemplateHashes };

/**
 * @param current the stored RaftCluster, or null if it does not exist yet
 * @param wanted the RaftCluster with the spec to evaluate
 * @throws KubeError, including when the user lacks a required read permission
 */
export async function observeNow(
  kubernetes: Kubernetes,
  current: Stored<RaftClusterObject> | null,
  wanted: Stored<RaftClusterObject>,
  members: Members,
): Promise<Observation> {
  const { api } = kubernetes;
  const { namespace = '', name } = wanted.metadata;
  const { pods } = await findOperatorPods(api, namespace);
  const cluster = readCluster(wanted);
  const operatorImage = imageOf(pods[0]) ?? cluster.status.image ?? cluster.spec.image ?? "the operator's image";
  const ownHashes: TemplateHashes = (of) => {
    const image = of.status.image ?? of.spec.image ?? operatorImage;
    return { Voters: templateHash(of, { image }, 'Voters'), Readers: templateHash(of, { image }, 'Readers') };
  };
  const observed = await observe({ namespace, name }, sourceOf(kubernetes, wanted), {
    clock: { wallMs: Date.now },
    operatorImage,
    // The operator does not publish its version, so assume that it equals the plugin's. If the two differ, only the
    // forecast for a change of spec.version is wrong.
    operatorVersion: VERSION.quorate,
    operatorFormat: NEWEST_FORMAT,
    templateHashes: ownHashes,
    membersOf: async () => members,
    // These values only affect child objects, which are not created here.
    monitoring: () => ({
      hasPodMonitors: false,
      hasPrometheusRules: false,
      hasGrafanaDashboards: false,
      chartInstallsAlerts: false,
    }),
    refused: () => [],
    blocked: () => [],
    // A test that fails keeps failing, and any other passes.
    readTemplateTest: async ({ status: { rollout, failedTemplate } }) =>
      rollout?.testingSince !== undefined && failedTemplate?.hash === ownHashes(cluster).Voters
        ? { kind: 'Failing', ...failedTemplate }
        : { kind: 'Passed' },
    warningsOf: new Warnings(api, { wallMs: Date.now }).of,
  });
  if (observed === null) throw new Error('observe() found no RaftCluster, although the source always returns one');
  const templateHashes = hashesLikeOperators(ownHashes, current === null ? null : readCluster(current), observed);
  return { observed: { ...observed, templateHashes: templateHashes(observed.cluster) }, templateHashes };
}

/**
 * Estimates the pod template hashes that the running operator would compute. The operator's version may differ from the
 * plugin's and produce a different template from the same spec. The plugin therefore compares its own templates for the
 * old spec and the new spec. If they are equal, the change does not affect the pods, and the result is the hash that
 * the StatefulSet already has.
 */
function hashesLikeOperators(own: TemplateHashes, current: RaftCluster | null, { sets }: Observed): TemplateHashes {
  if (current === null || current.status.observedGeneration !== current.metadata.generation) return own;
  // During a rollout, the StatefulSets may hold the proven template instead of the spec's.
  const { rollout, failedTemplate, conditions = [] } = current.status;
  const isRollingOut =
    (rollout ?? failedTemplate) !== undefined || conditions.some(({ reason }) => reason === 'Outdated');
  if (isRollingOut && sets.Voters?.proven !== undefined) return own;
  const before = own(current);
  const hashOf = (set: 'Voters' | 'Readers', hash: string): string =>
    hash === before[set] ? (sets[set]?.templateHash ?? hash) : hash;
  return (cluster) => {
    const { Voters, Readers } = own(cluster);
    return { Voters: hashOf('Voters', Voters), Readers: hashOf('Readers', Readers) };
  };
}

function sourceOf({ api, namespace }: Kubernetes, wanted: Stored<RaftClusterObject>): Source {
  const clusters = () =>
    clustersOf(api, null).catch((error: unknown) => {
      if (isKubeError(error, 'Forbidden')) return clustersOf(api, namespace);
      throw error;
    });
  const ofNoNamespace = async <T extends KubeObject>(kind: Kind<T>, name: string): Promise<Found<T>> => {
    try {
      return (await api.get(kind, { namespace: '', name })) ?? 'Absent';
    } catch (error) {
      if (isKubeError(error, 'Forbidden')) return 'NotKnown';
      throw error;
    }
  };
  const listAll = async <T extends KubeObject>(kind: Kind<T>): Promise<readonly Stored<T>[] | null> => {
    try {
      return (await api.list(kind, {})).items;
    } catch (error) {
      if (isKubeError(error, 'Forbidden')) return null;
      throw error;
    }
  };
  return {
    ...ownObjects(api),
    cluster: async () => wanted,
    clusters,
    nodes: async () => (await listAll(nodeKind)) ?? [],
    persistentVolumes: async () => (await listAll(persistentVolumeKind)) ?? [],
    storageClasses: async () => (await listAll(storageClassKind)) ?? 'NotKnown',
    storageClass: (name) => ofNoNamespace(storageClassKind, name),
    persistentVolume: (name) => ofNoNamespace(persistentVolumeKind, name),
  };
}
