/** How volumes grow: the storage first, then the file system on it, while the pod runs or only as the next one starts. */
import { quantityValue } from '../../../operator/api/quantity.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';

/** The sizes that a user asks for, of which the storage cannot give the last. */
export const sizes = ['1Gi', '2Gi', '4Gi', '1Ti'] as const;
/** More than any of those that the storage gives, and as much as it has. */
export const LARGEST = '8Gi';

export const storageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'standard' },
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
    // What the storage has given to one volume it gives to others: a newcomer does not join with less than the members have.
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

/** Why a volume is not as it shall be at rest; null when it is. */
export function wrongSize(claim: Live, wanted: string): string | null {
  const { capacity } = (claim['status'] ?? {}) as ClaimStatus;
  const { name } = claim.metadata;
  if (bytesOf(capacity?.storage ?? '0') < bytesOf(wanted)) return `${name} has ${capacity?.storage}, not ${wanted}`;
  return requestedSize(claim) === capacity?.storage ? null : `${name} asks for ${requestedSize(claim)} for ever`;
}

/** How much a volume can hold. */
export function capacityOf(claim: Live): number {
  return bytesOf(((claim['status'] ?? {}) as ClaimStatus).capacity?.storage ?? '0');
}

/** Which the API server would refuse. */
export function asksForLess(claim: Live): boolean {
  const { capacity } = (claim['status'] ?? {}) as ClaimStatus;
  return bytesOf(requestedSize(claim)) < bytesOf(capacity?.storage ?? '0');
}

export function waitsForRestart(claim: Live): boolean {
  return ((claim['status'] ?? {}) as ClaimStatus).grownFor !== undefined;
}

/** Tells one growth from all others: by its volume, and the size that is asked for. */
export function growthOf(claim: Live): string {
  return `${claim.metadata.uid} ${requestedSize(claim)}`;
}

/** No smaller size can be asked for, by a rule of the CRD. */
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
