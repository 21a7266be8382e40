/** Models nodes, their attachable disks, the scheduler, and the garbage collection of pods on deleted nodes. */
import { TOO_MANY_CPUS } from '../../../operator/decide/testing/world.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';

const NODES = 3;
/** How long a Node object must be missing before its pods are deleted, as in Kubernetes. */
export const QUARANTINE_MS = 40_000;

/** Where a disk can be attached: on its own node, in its zone (one node per zone), or anywhere. */
export type DiskKind = 'Local' | 'Zonal' | 'Anywhere';

type Fault = 'Silent' | 'OutOfService' | 'Missing' | 'TaintedAlive' | 'Full';

const hostname = 'kubernetes.io/hostname';
const zone = 'topology.kubernetes.io/zone';

export class Nodes {
  readonly #store: ObjectStore;
  readonly #disks: DiskKind;
  readonly #nowMs: () => number;
  readonly #faults = new Map<string, { readonly fault: Fault; readonly sinceMs: number }>();

  constructor(store: ObjectStore, disks: DiskKind, nowMs: () => number) {
    this.#store = store;
    this.#disks = disks;
    this.#nowMs = nowMs;
    this.step();
  }

  get areDisksMovable(): boolean {
    return this.#disks === 'Anywhere';
  }

  break(node: string, fault: Fault): void {
    this.#faults.set(node, { fault, sinceMs: this.#nowMs() });
  }

  repairAll(): void {
    this.#faults.clear();
  }

  /** Whether the node's kubelet and pods are running. Deleting only the Node object does not stop them. */
  isUp(node: string): boolean {
    const fault = this.#faultOf(node);
    return node !== '' && fault !== 'Silent' && fault !== 'OutOfService';
  }

  /**
   * How long the node with this local disk has been missing; null if the node exists or other nodes can attach the
   * disk.
   */
  missingForMs(claim: Live): number | null {
    const node = this.#disks === 'Local' ? this.#nodeWithDisk(claim) : null;
    const broken = node === null ? undefined : this.#faults.get(node);
    if (broken?.fault !== 'Missing' && broken?.fault !== 'OutOfService') return null;
    return this.#nowMs() - broken.sinceMs;
  }

  step(): void {
    for (let index = 0; index < NODES; index++) this.#node(`node-${index}`);
    for (const pod of this.#store.list('Pod')) this.#collect(pod);
  }

  /** Binds a pending pod to a free node that can attach its disk. The first binding provisions the disk. */
  schedule(pod: Live): void {
    const { namespace = '', name } = pod.metadata;
    const claim = this.#store.get('PersistentVolumeClaim', namespace, `data-${name}`);
    if (nodeOf(pod) !== '' || pod.metadata.deletionTimestamp !== undefined || claim === null) return;
    if (isTooLarge(pod)) return this.#refuse(pod, `0/${NODES} nodes are available: ${NODES} Insufficient cpu.`);
    const hosts = this.#store.list('Node').map(({ metadata }) => metadata.name);
    const bound = this.#disks === 'Anywhere' ? null : this.#nodeWithDisk(claim);
    const ordinal = Number(name.slice(name.lastIndexOf('-') + 1));
    const node = hosts
      .filter((host) => this.#faultOf(host) === null && (bound === null || bound === host))
      .sort((a, b) => this.#podsOn(a) - this.#podsOn(b) || this.#distance(a, ordinal) - this.#distance(b, ordinal))[0];
    if (node === undefined) {
      const message = `0/${hosts.length} nodes are available: 1 Insufficient memory, 2 node(s) had volume node affinity conflict.`;
      return this.#refuse(pod, message);
    }
    this.#store.patch('Pod', namespace, name, { spec: { nodeName: node } });
    if (this.#diskOf(claim) === null) this.#makeDisk(claim, node);
  }

  #refuse({ metadata: { namespace = '', name } }: Live, message: string): void {
    const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message };
    this.#store.patch('Pod', namespace, name, { status: { conditions: [condition] } });
  }

  #podsOn(node: string): number {
    return this.#store.list('Pod').filter((pod) => nodeOf(pod) === node).length;
  }

  #distance(node: string, ordinal: number): number {
    return (Number(node.slice('node-'.length)) - ordinal + 100 * NODES) % NODES;
  }

  #faultOf(node: string): Fault | null {
    return this.#faults.get(node)?.fault ?? null;
  }

  #node(name: string): void {
    const fault = this.#faultOf(name);
    if (fault === 'Missing') {
      this.#store.objects.delete(`Node//${name}`);
      return;
    }
    if (this.#store.get('Node', '', name) === null) {
      const labels = { [hostname]: name, [zone]: `zone of ${name}` };
      this.#store.create({ apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, spec: {}, status: {} });
    }
    const isTainted = fault === 'OutOfService' || fault === 'TaintedAlive';
    const taint = { key: 'node.kubernetes.io/out-of-service', value: 'nodeshutdown', effect: 'NoExecute' };
    const status = this.isUp(name) ? 'True' : 'Unknown';
    const { conditions: [before] = [] } = this.#store.get('Node', '', name)!['status'] as { conditions?: Fields[] };
    const lastTransitionTime =
      before?.['status'] === status ? before['lastTransitionTime'] : new Date(this.#nowMs()).toISOString();
    this.#store.patch('Node', '', name, {
      spec: { taints: isTainted ? [taint] : null },
      status: { conditions: [{ type: 'Ready', status, lastTransitionTime }] },
    });
  }

  /** Models taint-based eviction, followed by the pod garbage collector. */
  #collect(pod: Live): void {
    const { namespace = '', name, deletionTimestamp } = pod.metadata;
    const broken = this.#faults.get(nodeOf(pod));
    if (broken === undefined) return;
    const { fault, sinceMs } = broken;
    if (fault === 'Missing' && this.#nowMs() - sinceMs >= QUARANTINE_MS) this.#store.delete('Pod', namespace, name);
    if (fault !== 'OutOfService' && fault !== 'TaintedAlive') return;
    if (deletionTimestamp === undefined) this.#store.delete('Pod', namespace, name, {}, true);
    else if (fault === 'OutOfService') this.#store.delete('Pod', namespace, name);
  }

  #diskOf(claim: Live): Live | null {
    const { volumeName = '' } = claim['spec'] as { volumeName?: string };
    return this.#store.get('PersistentVolume', '', volumeName);
  }

  #nodeWithDisk(claim: Live): string | null {
    return this.#diskOf(claim)?.metadata.annotations?.['node'] ?? null;
  }

  #makeDisk(claim: Live, node: string): void {
    const name = `pv-${claim.metadata.uid}`;
    const expression =
      this.#disks === 'Local'
        ? { key: hostname, operator: 'In', values: [node] }
        : { key: zone, operator: 'In', values: [`zone of ${node}`] };
    const required = { nodeSelectorTerms: [{ matchExpressions: [expression] }] };
    const spec: Fields = this.#disks === 'Anywhere' ? {} : { nodeAffinity: { required } };
    this.#store.create({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name, annotations: { node } },
      spec,
    });
    const { namespace = '', name: claimed } = claim.metadata;
    this.#store.patch('PersistentVolumeClaim', namespace, claimed, { spec: { volumeName: name } });
  }
}

export function nodeOf(pod: Live): string {
  return (pod['spec'] as { nodeName?: string }).nodeName ?? '';
}

export function isTooLarge(pod: Live): boolean {
  const { containers } = pod['spec'] as { containers: { resources?: { requests?: { cpu?: string } } }[] };
  return containers[0]?.resources?.requests?.cpu === TOO_MANY_CPUS;
}
