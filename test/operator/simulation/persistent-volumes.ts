/** Models how a claim gets its PersistentVolume: from a provisioner, or from a person. */
import { classOf, LARGEST, storageClass } from './disk-growth.ts';
import { type DiskKind, hostname, zone } from './infrastructure.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';

const KIND = 'PersistentVolume';

export class PersistentVolumes {
  /** Whether a person creates a static volume for each pending claim. */
  isAttended = true;
  /** The classes whose claims stay unbound. */
  readonly exhaustedClasses = new Set<string>();
  readonly #store: ObjectStore;
  readonly #disks: DiskKind;

  constructor(store: ObjectStore, disks: DiskKind) {
    this.#store = store;
    this.#disks = disks;
    store.create({
      ...storageClass,
      provisioner: disks === 'Static' ? 'kubernetes.io/no-provisioner' : 'disk.example',
    });
  }

  /** Whether a new claim would get a volume on this node. */
  canProvide(node: string): boolean {
    return this.#disks !== 'Static' || this.isAttended || this.#findAvailable(node) !== undefined;
  }

  isExhausted(claim: Fields): boolean {
    return this.exhaustedClasses.has(classOf(claim));
  }

  addSpare(node: string): void {
    this.#create(`spare-${this.#store.list(KIND).length}`, node);
  }

  /** The node for which the claim's disk was created; null if the claim is unbound. */
  findHome(claim: Live): string | null {
    const { volumeName = '' } = claim['spec'] as { volumeName?: string };
    return this.#store.get(KIND, '', volumeName)?.metadata.annotations?.['node'] ?? null;
  }

  /** As with the reclaim policy Retain, the volume never becomes available again. */
  bind({ kind, metadata: { namespace = '', name, uid } }: Live, node: string): void {
    const volumeName = (this.#findAvailable(node) ?? this.#create(`pv-${uid}`, node)).metadata.name;
    this.#store.patch(KIND, '', volumeName, { status: { phase: 'Bound' } });
    this.#store.patch(kind, namespace, name, { spec: { volumeName }, status: { phase: 'Bound' } });
  }

  #findAvailable(node: string): Live | undefined {
    return this.#store
      .list(KIND)
      .find((one) => one.metadata.annotations?.['node'] === node && (one['status'] as Fields)['phase'] === 'Available');
  }

  #create(name: string, node: string): Live {
    const key = this.#disks === 'Zonal' ? zone : hostname;
    const values = [this.#store.get('Node', '', node)!.metadata.labels?.[key]];
    const required = { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values }] }] };
    return this.#store.create({
      apiVersion: 'v1',
      kind: KIND,
      metadata: { name, annotations: { node } },
      spec: {
        storageClassName: storageClass.metadata.name,
        capacity: { storage: LARGEST },
        accessModes: ['ReadWriteOnce'],
        ...(this.#disks !== 'Anywhere' && { nodeAffinity: { required } }),
      },
      status: { phase: 'Available' },
    });
  }
}
