/** The inputs to the child object builders other than the spec and desired state, and their result type. */
import type { SetName } from '../api/names.ts';
import type { Kind, KubeObject } from '../kube/types.ts';
import type { PodTemplate } from './pod-template.ts';

export type ResourceContext = {
  /**
   * The live StatefulSets; null for one that does not exist. The builders preserve a StatefulSet's size, which only the
   * `ScaleSet` action changes, and its immutable claim template.
   */
  readonly sets: Readonly<Record<SetName, LiveSet | null>>;
  /** The pod that `DesiredState.leaderPod` names; null if there is none or it has no IP address yet. */
  readonly leader: LeaderAddress | null;
  /** The namespace in which the operator runs. */
  readonly operatorNamespace: string;
  readonly hasPodMonitors: boolean;
  readonly hasPrometheusRules: boolean;
  readonly hasGrafanaDashboards: boolean;
  readonly chartInstallsAlerts: boolean;
};

export type LiveSet = {
  readonly replicas: number;
  /** `spec.ordinals.start`, 0 when absent. */
  readonly start: number;
  /** `spec.volumeClaimTemplates[0].spec.resources.requests.storage`. */
  readonly claimSize: string;
  /** The StorageClass that the claim template names, if any. */
  readonly claimClass?: string | undefined;
  readonly claimLabels?: Readonly<Record<string, string>> | undefined;
  /** The RaftCluster UID in the owner annotation of the StatefulSet's claim template. */
  readonly claimOwnerUid: string;
  readonly template?: PodTemplate | undefined;
  /** The proven template from the StatefulSet's annotation. */
  readonly savedTemplate?: PodTemplate | undefined;
};

export type LeaderAddress = {
  readonly podName: string;
  readonly podUid: string;
  readonly ip: string;
  readonly nodeName: string | null;
};

/** The desired state of one object, for server-side apply. */
export type ChildObject<T extends KubeObject = KubeObject> = { readonly kind: Kind<T>; readonly object: T };
