/** The RaftCluster resource as stored in the API server: group quorate.dev, version v1. */
import type { RaftClusterSpec } from './spec.ts';
import type { RaftClusterStatus } from './status.ts';

export type { RaftClusterSpec, RaftClusterSpecInput } from './spec.ts';
export type {
  BackupStatus,
  Condition,
  ConditionType,
  MemberStatus,
  OperatorInCharge,
  RaftClusterStatus,
} from './status.ts';
export { conditionTypes } from './status.ts';

export const group = 'quorate.dev';
export const apiVersion = 'quorate.dev/v1';
export const kind = 'RaftCluster';
export const plural = 'raftclusters';
/** Makes deletion wait until the operator has applied the volumes' reclaim policy. */
export const finalizer = 'quorate.dev/volumes';

/** The Kubernetes finalizer that deletes an object's dependents before the object. */
export const foregroundFinalizer = 'foregroundDeletion';
/** The Kubernetes finalizer that orphans a deleted object's dependents. */
export const orphanFinalizer = 'orphan';

export type RaftCluster = {
  readonly apiVersion: typeof apiVersion;
  readonly kind: typeof kind;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly generation: number;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: RaftClusterSpec;
  readonly status: RaftClusterStatus;
};
