/** Models volume expansion: first the storage, then the file system, either online or at the next pod start. */
import { quantityValue } from '../../../operator/api/quantity.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';

/** The sizes that a user may request. The storage cannot provide the last one. */
export const sizes = ['1Gi', '2Gi', '4Gi', '1Ti'] as const;
/** The largest size that the storage provides. It exceeds every feasible entry of `sizes`. */
export const LARGEST = '8Gi';

export const storageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  volumeBindingMode: 'WaitForFirstConsumer',
  allowVolumeExpansion: true,
};

type ClaimStatus = { readonly capacity?: { readonly storage?: string }; readonly grownFor?: string };

export class DiskGrowth {
  readonly #store: ObjectStore;
  readonly #needsRestart: boolean;
  readonly #nowIso: () => string;

  constructor(store: ObjectStore, needsRestart: boolean, nowIso: () => string) {
    this.#store = store;
    this.#needsRestart = needsRestart;
    this.#nowIso = nowIso;
  }

  step(claim: Live): void {
    const { capacity, grownFor } = (claim['status'] ?? {}) as ClaimStatus;
    const asked = requestedSize(claim);
    if (capacity?.storage === undefined) return this.#patch(claim, { capacity: { storage: asked } });
    if (capacity.storage === asked) return this.#patch(claim, { allocatedResourceStatuses: null });
    // A size granted to one volume is granted to all, because a new member must not join with a smaller volume than the
    // others.
    if (bytesOf(asked) > Math.max(bytesOf(LARGEST), largestOf(this.#store.list('PersistentVolumeClaim')))) {
      return this.#patch(claim, { allocatedResourceStatuses: { storage: 'ControllerResizeInfeasible' } });
    }
    const pod = this.#store.get('Pod', claim.metadata.namespace ?? '', claim.metadata.name.replace(/^data-/, ''));
    const runningPod = pod?.metadata.uid ?? 'none';
    if (!this.#needsRestart || (grownFor !== undefined && grownFor !== runningPod)) {
      const grown = { capacity: { storage: asked }, conditions: null, grownFor: null };
      return this.#patch(claim, { ...grown, allocatedResourceStatuses: null });
    }
    if (grownFor !== undefined) return;
    const pending = { type: 'FileSystemResizePending', status: 'True', lastTransitionTime: this.#nowIso() };
    this.#patch(claim, { conditions: [pending], grownFor: runningPod, allocatedResourceStatuses: null });
  }

  #patch({ kind, metadata }: Live, status: { readonly [field: string]: unknown }): void {
    this.#store.patch(kind, metadata.namespace ?? '', metadata.name, { status });
  }
}

/** Describes why a volume has the wrong size in the steady state; null if the size is correct. */
export function wrongSize(claim: Live, wanted: string): string | null {
  const { capacity } = (claim['status'] ?? {}) as ClaimStatus;
  const { name } = claim.metadata;
  if (bytesOf(capacity?.storage ?? '0') < bytesOf(wanted)) return `${name} has ${capacity?.storage}, not ${wanted}`;
  return requestedSize(claim) === capacity?.storage ? null : `${name} still requests ${requestedSize(claim)}`;
}

export function capacityOf(claim: Live): number {
  return bytesOf(((claim['status'] ?? {}) as ClaimStatus).capacity?.storage ?? '0');
}

/** Whether the claim requests less than its capacity, which the API server would reject. */
export function asksForLess(claim: Live): boolean {
  const { capacity } = (claim['status'] ?? {}) as ClaimStatus;
  return bytesOf(requestedSize(claim)) < bytesOf(capacity?.storage ?? '0');
}

export function waitsForRestart(claim: Live): boolean {
  return ((claim['status'] ?? {}) as ClaimStatus).grownFor !== undefined;
}

/** Identifies an expansion by its volume and the requested size. */
export function growthOf(claim: Live): string {
  return `${claim.metadata.uid} ${requestedSize(claim)}`;
}

/** The largest capacity among the claims. A CRD validation rule forbids requesting less. */
export function largestOf(claims: readonly Live[]): number {
  return Math.max(0, ...claims.map(capacityOf));
}

export function bytesOf(size: string): number {
  return quantityValue(size) ?? 0;
}

export function requestedSize(claim: Fields): string {
  const { resources } = claim['spec'] as { resources: { requests: { storage: string } } };
  return resources.requests.storage;
}

/** The class of a claim, or of the claims of a template. */
export function classOf(claim: Fields): string {
  return (claim['spec'] as { storageClassName?: string }).storageClassName ?? storageClass.metadata.name;
}
