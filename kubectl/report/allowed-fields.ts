/**
 * The Kubernetes object fields that `kubectl quorate report` includes. All other fields are omitted, so that an
 * unforeseen annotation or environment variable cannot leak a secret. Pure.
 */
import { annotations, labels } from '../../operator/api/names.ts';
import type { RaftClusterSpec } from '../../operator/api/types.ts';
import type { Scrub } from './scrub.ts';

/**
 * The parts of a value to keep:
 * - `true` keeps everything, with secrets redacted from strings.
 * - `false` keeps nothing.
 * - An object keeps the fields that it names. If the value is a list, the object applies to each element.
 */
type Allowed = boolean | { readonly [field: string]: Allowed };

const fieldsOf = <Name extends string>(...names: readonly Name[]): Record<Name, true> =>
  Object.fromEntries(names.map((name) => [name, true])) as Record<Name, true>;

const metadata: Allowed = {
  ...fieldsOf('name', 'namespace', 'uid', 'resourceVersion', 'generation', 'creationTimestamp'),
  ...fieldsOf('deletionTimestamp', 'deletionGracePeriodSeconds', 'finalizers', 'ownerReferences'),
  labels: fieldsOf(...Object.values(labels), 'topology.kubernetes.io/zone', 'kubernetes.io/arch', 'kubernetes.io/os'),
  annotations: {
    ...fieldsOf(...Object.values(annotations), 'volume.kubernetes.io/selected-node'),
    // It contains the user's environment variables.
    [annotations.provenTemplate]: false,
  },
};

const container: Allowed = fieldsOf('name', 'image', 'imagePullPolicy', 'resources');
const podSpec: Allowed = {
  ...fieldsOf('nodeName', 'priority', 'priorityClassName', 'terminationGracePeriodSeconds', 'restartPolicy'),
  containers: container,
  initContainers: container,
};

/**
 * The allowlist for the RaftCluster spec. It lists every field, so that a new field is not omitted by accident. Fields
 * that contain free-form user input are set to false.
 */
const clusterSpec: { readonly [Field in keyof RaftClusterSpec]-?: boolean } = {
  ...fieldsOf('replicas', 'readReplicas', 'image', 'imagePullPolicy', 'version', 'progressDeadlineSeconds', 'storage'),
  ...fieldsOf('config', 'resources', 'disruption', 'healing', 'updateStrategy', 'monitoring', 'tls', 'quorumRecovery'),
  ...fieldsOf('paused', 'deletionProtection', 'restartedAt', 'bootstrap', 'maintenance', 'authentication', 'backup'),
  auxiliaryResources: true,
  omitUserIDs: true,
  users: false,
  commonMetadata: false,
  secretTemplate: false,
  imagePullSecrets: false,
  scheduling: false,
  podTemplate: false,
  podSecurityContext: false,
  securityContext: false,
  services: false,
  networkPolicy: false,
};

const byKind: Readonly<Record<string, Allowed>> = {
  RaftCluster: { metadata, spec: clusterSpec, status: true },
  StatefulSet: {
    metadata,
    spec: {
      ...fieldsOf('replicas', 'ordinals', 'podManagementPolicy', 'updateStrategy', 'minReadySeconds'),
      template: { metadata, spec: podSpec },
    },
    status: true,
  },
  Pod: { metadata, spec: podSpec, status: true },
  PersistentVolumeClaim: {
    metadata,
    spec: fieldsOf('accessModes', 'resources', 'storageClassName', 'volumeName', 'volumeMode'),
    status: true,
  },
  PodDisruptionBudget: { metadata, spec: true, status: true },
  Service: { metadata, spec: fieldsOf('type', 'clusterIP', 'ports', 'selector', 'publishNotReadyAddresses') },
  EndpointSlice: { metadata, endpoints: true, ports: true },
  Node: {
    metadata,
    spec: fieldsOf('taints', 'unschedulable'),
    status: fieldsOf('conditions', 'capacity', 'allocatable', 'nodeInfo'),
  },
  Lease: { metadata, spec: true },
  Event: {
    ...fieldsOf('type', 'reason', 'action', 'note', 'eventTime', 'series', 'reportingController'),
    ...fieldsOf('deprecatedCount', 'deprecatedFirstTimestamp', 'deprecatedLastTimestamp'),
    regarding: fieldsOf('kind', 'namespace', 'name', 'uid'),
    metadata: fieldsOf('creationTimestamp'),
  },
};

export function allowedFields(kind: string, object: object, scrub: Scrub): object {
  const kept = byKind[kind];
  if (kept === undefined) throw new TypeError(`what a report holds of a ${kind} is not said`);
  return { kind, ...(pick(object, kept, scrub) as object) };
}

function pick(value: unknown, kept: Allowed, scrub: Scrub): unknown {
  if (typeof kept === 'boolean') return kept ? scrubbed(value, scrub) : undefined;
  if (Array.isArray(value)) return value.map((entry) => pick(entry, kept, scrub));
  if (typeof value !== 'object' || value === null) return undefined;
  const fields = Object.entries(kept).map(
    ([name, inner]) => [name, (value as Record<string, unknown>)[name], inner] as const,
  );
  const present = fields.filter(([, content, inner]) => content !== undefined && inner !== false);
  return Object.fromEntries(present.map(([name, content, inner]) => [name, pick(content, inner, scrub)]));
}

/** Scrubs every string in the value, at any depth. */
export function scrubbed(value: unknown, scrub: Scrub): unknown {
  if (typeof value === 'string') return scrub(value);
  if (Array.isArray(value)) return value.map((entry) => scrubbed(entry, scrub));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, scrubbed(inner, scrub)]));
}
