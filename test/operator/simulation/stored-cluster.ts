/** The stored RaftCluster of a simulation: its names, spec and status. */
import { phaseOf } from '../../../operator/api/phase.ts';
import type { RaftClusterStatus } from '../../../operator/api/types.ts';
import { raftClusterKind } from '../../../operator/observe/cluster-kind.ts';
import type { Fields, ObjectStore } from './object-store.ts';

export const NAMESPACE = 'n';
export const NAME = 'c';
export const KEY = `${NAMESPACE}/${NAME}`;
/** The cluster ID on volumes left by a deleted RaftCluster. */
export const FORMER = 'f0f0f0f0f0f0f0f0';

export class StoredCluster {
  readonly #store: ObjectStore;

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  spec(): Fields {
    return this.#store.get(raftClusterKind.kind, NAMESPACE, NAME)!['spec'] as Fields;
  }

  /** Whether the RaftCluster is gone, is being deleted together with its volumes, or is stopped for a restore. */
  isDiscarded(): boolean {
    const object = this.#store.get(raftClusterKind.kind, NAMESPACE, NAME);
    if (object === null || phaseOf(this.status()) === 'Retiring') return true;
    const { storage } = object['spec'] as { storage: { reclaimPolicy: string } };
    return object.metadata.deletionTimestamp !== undefined && storage.reclaimPolicy === 'Delete';
  }

  status(): RaftClusterStatus {
    return (this.#store.get(raftClusterKind.kind, NAMESPACE, NAME)?.['status'] ?? {}) as RaftClusterStatus;
  }

  sizeAskedFor(): string {
    return (this.spec()['storage'] as { size: string }).size;
  }
}
