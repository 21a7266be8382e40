/** Models nodes, their attachable disks, the scheduler, and the garbage collection of pods on deleted nodes. */

import { labels } from '../../../operator/api/names.ts';
import { TOO_MANY_CPUS } from '../../../operator/decide/testing/world.ts';
import { Autoscaler } from './autoscaler.ts';
import type { DiskDelays } from './disk-delays.ts';
import { hostname, type Infrastructure, zone } from './infrastructure.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';
import { PersistentVolumes } from './persistent-volumes.ts';
import { findClaim, isMemberPod, memberPods, podSpec } from './pods.ts';
import type { PodEvent } from './warning-events.ts';
import { type Wording, wordings } from './wording.ts';

const ZONES = 3;
/** How long a disk stays attached to a node that disappeared without unmounting it, as in Kubernetes. */
const FORCED_DETACH_MS = 360_000;
/** Every node has this label, but pods that select it are scheduled only `LATE_POOL_MS` after the first one asks. */
export const LATE_POOL = { pool: 'late' };
const LATE_POOL_MS = 720_000;
/** The label of the nodes that are added during a run. */
export const NEW_POOL = { generation: 'new' };
/** How long a Node object must be missing before its pods are deleted, as in Kubernetes. */
export const QUARANTINE_MS = 40_000;

/** How long a pod tolerates an unreachable node, as in Kubernetes. */
const EVICTION_MS = 300_000;

/** In a partition, the kubelet loses the API server while the members keep running. This says who still reaches them. */
const partitions = {
  Partitioned: { peers: false, operator: false },
  PeersLost: { peers: false, operator: true },
  ApiServerLost: { peers: true, operator: true },
} as const;

export type Partition = keyof typeof partitions;

/** A `Missing` node has lost only its Node object. A `Deleted` one has also stopped, and so has a `Silent` one. */
type Fault = Partition | 'Silent' | 'OutOfService' | 'Missing' | 'Deleted' | 'TaintedAlive' | 'Full' | 'NoDriver';

/** As on kubeadm and kind, this node is always tainted, so every message of the scheduler mentions a taint. */
const CONTROL_PLANE = 'control-plane';
const controlPlaneTaint = { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' };

const outOfService = 'node.kubernetes.io/out-of-service';

export class Nodes {
  wording: Wording = wordings['1.37'];
  readonly diskDelays: DiskDelays;
  readonly infrastructure: Infrastructure;
  readonly volumes: PersistentVolumes;
  readonly cordoned = new Set<string>();
  readonly #store: ObjectStore;
  readonly #autoscaler: Autoscaler;
  readonly #nowMs: () => number;
  readonly #faults = new Map<string, { readonly fault: Fault; readonly sinceMs: number }>();
  readonly #names: string[];
  /** The node that last attached each disk. */
  readonly #attachments = new Map<string, string>();
  readonly #peersLostSinceMs = new Map<string, number>();
  #latePoolDueMs = Number.POSITIVE_INFINITY;

  constructor(store: ObjectStore, infrastructure: Infrastructure, diskDelays: DiskDelays, nowMs: () => number) {
    this.#store = store;
    this.#autoscaler = new Autoscaler(store);
    this.infrastructure = infrastructure;
    this.volumes = new PersistentVolumes(store, infrastructure.disks);
    this.#names = Array.from({ length: infrastructure.nodeCount }, (_, index) => `node-${index}`);
    this.#nowMs = nowMs;
    this.diskDelays = diskDelays;
    store.create({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: CONTROL_PLANE, labels: { [hostname]: CONTROL_PLANE } },
      spec: { taints: [controlPlaneTaint] },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    });
    this.step();
  }

  get names(): readonly string[] {
    return this.#names;
  }

  get areDisksLocal(): boolean {
    return this.infrastructure.disks === 'Local' || this.infrastructure.disks === 'Static';
  }

  get areDisksMovable(): boolean {
    return this.infrastructure.disks === 'Anywhere';
  }

  /** Nodes without a zone label count as one zone. */
  zoneOf(node: string): string {
    return `zone-${nodeIndex(node) % Math.max(1, this.infrastructure.zoneCount)}`;
  }

  /** From now on, a claim gets no static volume except the spare, which is most often on an empty node. */
  stopCreatingVolumes(pick: (nodes: readonly string[]) => string): void {
    const { disks, hasSpareVolume } = this.infrastructure;
    this.volumes.isAttended = false;
    if (disks === 'Static' && hasSpareVolume)
      this.volumes.addSpare(
        pick([pick(this.#names), ...this.#names.filter((node) => this.#podsOn(node).length === 0)]),
      );
  }

  break(node: string, fault: Fault): void {
    this.#faults.set(node, { fault, sinceMs: this.#nowMs() });
  }

  repair(node: string): void {
    this.#faults.delete(node);
  }

  /** Ends all faults, or those of one kind. */
  repairAll(only?: Fault): void {
    for (const [node, { fault }] of this.#faults) if (fault === (only ?? fault)) this.repair(node);
  }

  /** Frees the full nodes, and adds a node to each zone that has none running. @returns whether anything changed */
  restoreCapacity(): boolean {
    const isAnyFull = this.#names.some((node) => this.faultOf(node) === 'Full');
    this.repairAll('Full');
    return this.#growZones(1) || isAnyFull;
  }

  addNodePerZone(): void {
    this.#growZones(Number.POSITIVE_INFINITY);
  }

  /** Adds a node to each zone that has fewer running ones. @returns whether there was such a zone */
  #growZones(runningNodes: number): boolean {
    const zones = [...Map.groupBy(this.#names, (node) => this.zoneOf(node)).values()];
    const small = zones.filter((all) => all.filter((node) => this.isUp(node)).length < runningNodes);
    for (const all of small) this.#names.push(`node-${nodeIndex(all.at(-1)!) + ZONES}`);
    return small.length > 0;
  }

  /** Whether the nodes have room for new pods with these names and this template, given the places of their disks. */
  canPlace([name, ...others]: readonly string[], template: Fields, taken: readonly string[] = []): boolean {
    if (name === undefined) return true;
    const claim = findClaim(this.#store, name);
    const usable = claim !== null && this.missingForMs(claim) === null ? claim : null;
    return this.#names.some(
      (node) =>
        this.#nodeRefusal(node, usable) === null &&
        !taken.includes(node) &&
        this.canPlace(others, template, needsOwnNode(template) ? [...taken, node] : taken),
    );
  }

  /** @returns the warning if the pod's node cannot attach or mount the disk yet, or null */
  attach(disk: string, pod: Live): PodEvent | null {
    const node = nodeOf(pod);
    const previous = this.#attachments.get(disk) ?? node;
    const detaching: PodEvent = { reason: 'FailedAttachVolume', note: this.wording.detaching(disk) };
    const failMount = (error: string): PodEvent => ({
      reason: 'FailedMount',
      note: `MountVolume.MountDevice failed for volume "${disk}" : ${error}`,
    });
    const broken = this.#faults.get(previous);
    const detachedForMs =
      broken?.fault === 'Deleted' ? this.#nowMs() - broken.sinceMs - QUARANTINE_MS - FORCED_DETACH_MS : 0;
    if (detachedForMs < 0) return detaching;
    if (this.faultOf(node) === 'NoDriver')
      return failMount(
        'kubernetes.io/csi: attacher.MountDevice failed to create newCsiDriverClient: driver name disk.example not found in the list of registered CSI drivers',
      );
    const step = this.diskDelays.advance(pod.metadata.uid, previous !== node, detachedForMs);
    if (step === 'Attach') return detaching;
    this.#attachments.set(disk, node);
    return step === null ? null : failMount('rpc error: code = Internal desc = the device does not exist yet');
  }

  /** Whether the nodes let a member reach its disk: the node of its pod is ready, or else a node near the disk. */
  canReachDisk(claim: Live, pod: Live | null): boolean {
    const node = pod === null ? '' : nodeOf(pod);
    const candidates = node === '' ? this.#names.filter((one) => this.#isNear(one, claim)) : [node];
    return candidates.some((name) => {
      const status = this.#store.get('Node', '', name)?.['status'] as { conditions: Fields[] } | undefined;
      return status?.conditions[0]?.['status'] === 'True';
    });
  }

  /** The registered, running nodes that are meant for members. */
  countWorkers(): number {
    return this.#names.filter((name) => this.#store.get('Node', '', name) !== null && this.isUp(name)).length;
  }

  /** Whether the node's kubelet works. Deleting only the Node object does not stop it. */
  isUp(node: string): boolean {
    const fault = this.faultOf(node);
    return node !== '' && !isUnreachable(fault) && fault !== 'OutOfService' && fault !== 'Deleted';
  }

  isPartitioned(node: string): boolean {
    return isPartition(this.faultOf(node));
  }

  isReachedBy(caller: 'peers' | 'operator', node: string): boolean {
    const fault = this.faultOf(node);
    return isPartition(fault) ? partitions[fault][caller] : this.isUp(node);
  }

  /** How long no peer has reached the node's members; null if they did in the last step. */
  noContactForMs(node: string): number | null {
    const sinceMs = this.#peersLostSinceMs.get(node);
    return sinceMs === undefined ? null : this.#nowMs() - sinceMs;
  }

  /** The working nodes, however full, on which the placement rules allow a pod that leaves `home`. */
  listSpares(pod: Live, home: string): readonly string[] {
    return this.#names
      .filter((node) => node !== home && (!needsZoneSpread(pod) || this.zoneOf(node) === this.zoneOf(home)))
      .filter((node) => this.isUp(node) && this.#podRefusal(node, pod) === null);
  }

  /**
   * How long the node with this local disk has been missing; null if the node exists or other nodes can attach the
   * disk.
   */
  missingForMs(claim: Live): number | null {
    const node = this.areDisksLocal ? this.volumes.findHome(claim) : null;
    const broken = node === null ? undefined : this.#faults.get(node);
    if (broken === undefined || !(lacksNodeObject(broken.fault) || broken.fault === 'OutOfService')) return null;
    return this.#nowMs() - broken.sinceMs;
  }

  /** How long the node has been not ready, as of the last step; null if it is ready. */
  unreadyForMs(node: string): number | null {
    return this.#readinessForMs(node, 'Unknown');
  }

  readyForMs(node: string): number | null {
    return this.#readinessForMs(node, 'True');
  }

  #readinessForMs(node: string, readiness: 'True' | 'Unknown'): number | null {
    const status = this.#store.get('Node', '', node)?.['status'] as { conditions: Fields[] } | undefined;
    const ready = status?.conditions[0];
    return ready?.['status'] === readiness ? this.#nowMs() - Date.parse(ready['lastTransitionTime'] as string) : null;
  }

  step(): void {
    this.diskDelays.beginStep();
    for (const name of this.#names) this.#node(name);
    for (const pod of this.#store.list('Pod')) this.#collect(pod);
  }

  /** Binds a pending pod to a free node that can attach its disk. The first binding provisions the disk. */
  schedule(pod: Live): void {
    const { namespace = '', name } = pod.metadata;
    const claim = findClaim(this.#store, name);
    if (nodeOf(pod) !== '' || pod.metadata.deletionTimestamp !== undefined) return;
    if (claim === null && isMemberPod(pod)) return;
    if (wantsLatePool(pod)) this.#latePoolDueMs = Math.min(this.#latePoolDueMs, this.#nowMs() + LATE_POOL_MS);
    if (!this.#autoscaler.provideRoom(pod, this.#nowMs())) return this.#refuse(pod, this.wording.cpu);
    const hosts = this.#store.list('Node').map(({ metadata }) => metadata.name);
    const refusals = Map.groupBy(hosts, (host) => this.#podRefusal(host, pod) ?? this.#nodeRefusal(host, claim));
    const ordinal = Number(name.slice(name.lastIndexOf('-') + 1)) || 0;
    const node = refusals
      .get(null)
      ?.sort(
        (a, b) =>
          this.#zoneLoad(a, pod) - this.#zoneLoad(b, pod) ||
          this.#podsOn(a).length - this.#podsOn(b).length ||
          this.#distance(a, ordinal) - this.#distance(b, ordinal),
      )[0];
    if (node === undefined) {
      const reasons = [...refusals].map(([reason, { length }]) => `${length} ${reason}`);
      return this.#refuse(pod, `0/${hosts.length} nodes are available: ${reasons.sort().join(', ')}.`);
    }
    this.#store.patch('Pod', namespace, name, { spec: { nodeName: node } });
    if (claim !== null && this.volumes.findHome(claim) === null) this.volumes.bind(claim, node);
  }

  /** The pods of the same StatefulSet in the node's zone. Only a required spread counts them. */
  #zoneLoad(node: string, pod: Live): number {
    if (!needsZoneSpread(pod)) return 0;
    const inZone = this.#names.filter((other) => this.zoneOf(other) === this.zoneOf(node));
    return inZone.flatMap((other) => this.#siblingsOn(other, pod)).length;
  }

  #siblingsOn(node: string, pod: Live): Live[] {
    return this.#podsOn(node).filter(
      ({ metadata }) => metadata.labels?.[labels.set] === pod.metadata.labels?.[labels.set],
    );
  }

  /** Why the node accepts no pod with this claim, in the scheduler's words. */
  #nodeRefusal(node: string, claim: Live | null): string | null {
    const fault = this.faultOf(node);
    if (fault === 'Full') return this.wording.memory;
    if (fault !== null && fault !== 'NoDriver')
      return this.wording.taint(isUnreachable(fault) ? 'node.kubernetes.io/unreachable' : outOfService);
    if (this.cordoned.has(node)) return this.wording.cordoned;
    const isUnbound = claim !== null && this.volumes.findHome(claim) === null;
    if (isUnbound && (!this.volumes.canProvide(node) || this.volumes.isExhausted(claim))) return this.wording.noVolume;
    return this.#isNear(node, claim) ? null : this.wording.diskLocation;
  }

  #isNear(node: string, claim: Live | null): boolean {
    const home = claim === null || this.areDisksMovable ? null : this.volumes.findHome(claim);
    return home === null || (this.areDisksLocal ? home === node : this.zoneOf(home) === this.zoneOf(node));
  }

  /** Why the pod's own spec keeps it off the node. */
  #podRefusal(node: string, pod: Live): string | null {
    if (node === CONTROL_PLANE) return this.wording.taint(controlPlaneTaint.key);
    if (podSpec(pod).nodeSelector?.['generation'] === NEW_POOL.generation && !this.#isNew(node))
      return this.wording.selector;
    if (isTooLarge(pod)) return this.wording.cpu;
    if (wantsLatePool(pod) && this.#nowMs() < this.#latePoolDueMs) return this.wording.selector;
    const siblings = this.#siblingsOn(node, pod);
    if (siblings.length > 0 && needsOwnNode(pod)) return this.wording.ownAntiAffinity;
    return siblings.some(needsOwnNode) ? this.wording.otherAntiAffinity : null;
  }

  #refuse({ metadata: { namespace = '', name } }: Live, message: string): void {
    const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message };
    this.#store.patch('Pod', namespace, name, { status: { conditions: [condition] } });
  }

  #podsOn(node: string): Live[] {
    return memberPods(this.#store).filter((pod) => nodeOf(pod) === node);
  }

  #distance(node: string, ordinal: number): number {
    return (nodeIndex(node) - ordinal + 100 * ZONES) % ZONES;
  }

  faultOf(node: string): Fault | null {
    return this.#faults.get(node)?.fault ?? null;
  }

  #node(name: string): void {
    const fault = this.faultOf(name);
    if (this.isReachedBy('peers', name)) this.#peersLostSinceMs.delete(name);
    else if (!this.#peersLostSinceMs.has(name)) this.#peersLostSinceMs.set(name, this.#nowMs());
    if (lacksNodeObject(fault)) {
      this.#store.objects.delete(`Node//${name}`);
      return;
    }
    if (this.#store.get('Node', '', name) === null) {
      const metadata = {
        name,
        labels: {
          [hostname]: name,
          ...(this.infrastructure.zoneCount > 0 && { [zone]: this.zoneOf(name) }),
          ...LATE_POOL,
          ...(this.#isNew(name) && NEW_POOL),
        },
      };
      this.#store.create({ apiVersion: 'v1', kind: 'Node', metadata, spec: {}, status: {} });
    }
    const isTainted = fault === 'OutOfService' || fault === 'TaintedAlive';
    const taint = { key: outOfService, value: 'nodeshutdown', effect: 'NoExecute' };
    const status = this.isUp(name) ? 'True' : 'Unknown';
    const { conditions: [before] = [] } = this.#store.get('Node', '', name)!['status'] as { conditions?: Fields[] };
    const lastTransitionTime =
      before?.['status'] === status ? before['lastTransitionTime'] : new Date(this.#nowMs()).toISOString();
    this.#store.patch('Node', '', name, {
      spec: { taints: isTainted ? [taint] : null, unschedulable: this.cordoned.has(name) || null },
      status: { conditions: [{ type: 'Ready', status, lastTransitionTime }] },
    });
  }

  /** Models taint-based eviction, followed by the pod garbage collector. */
  #collect(pod: Live): void {
    const { namespace = '', name, deletionTimestamp } = pod.metadata;
    const broken = this.#faults.get(nodeOf(pod));
    if (broken === undefined) return;
    const { fault, sinceMs } = broken;
    if (lacksNodeObject(fault) && this.#nowMs() - sinceMs >= QUARANTINE_MS) this.#store.delete('Pod', namespace, name);
    if (isPartition(fault) && this.#nowMs() - sinceMs >= EVICTION_MS)
      this.#store.delete('Pod', namespace, name, {}, true);
    if (fault !== 'OutOfService' && fault !== 'TaintedAlive') return;
    if (deletionTimestamp === undefined) this.#store.delete('Pod', namespace, name, {}, true);
    else if (fault === 'OutOfService') this.#store.delete('Pod', namespace, name);
  }

  #isNew(node: string): boolean {
    return nodeIndex(node) >= this.infrastructure.nodeCount;
  }
}

export function nodeOf(pod: Live): string {
  return (pod['spec'] as { nodeName?: string }).nodeName ?? '';
}

export function isTooLarge(pod: Fields): boolean {
  const { containers } = pod['spec'] as { containers: { resources?: { requests?: { cpu?: string } } }[] };
  return containers[0]?.resources?.requests?.cpu === TOO_MANY_CPUS;
}

function needsOwnNode(pod: Fields): boolean {
  return podSpec(pod).affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution !== undefined;
}

function needsZoneSpread(pod: Fields): boolean {
  return needsSpread(pod, zone);
}

function needsSpread(pod: Fields, key: string): boolean {
  const rules = podSpec(pod).topologySpreadConstraints ?? [];
  return rules.some(
    ({ topologyKey, whenUnsatisfiable }) => topologyKey === key && whenUnsatisfiable === 'DoNotSchedule',
  );
}

export function wantsLatePool(pod: Fields): boolean {
  return podSpec(pod).nodeSelector?.['pool'] === LATE_POOL.pool;
}

function isPartition(fault: Fault | null): fault is Partition {
  return fault !== null && fault in partitions;
}

function isUnreachable(fault: Fault | null): boolean {
  return fault === 'Silent' || isPartition(fault);
}

function lacksNodeObject(fault: Fault | null): boolean {
  return fault === 'Missing' || fault === 'Deleted';
}

function nodeIndex(node: string): number {
  return Number(node.slice('node-'.length));
}
