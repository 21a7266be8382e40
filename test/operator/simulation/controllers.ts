/**
 * Models the Kubernetes controllers: StatefulSets, kubelets, disruption budgets, PVC protection and garbage collection.
 */
import { memberContainer } from '../../../operator/api/names.ts';
import { restoreDirectory } from '../../../operator/api/restore.ts';
import { foregroundFinalizer, orphanFinalizer } from '../../../operator/api/types.ts';
import type { Eviction } from '../../../operator/kube/types.ts';
import { raftClusterKind } from '../../../operator/observe/cluster-kind.ts';
import { bytesOf, type DiskGrowth, requestedSize, storageClass } from './disk-growth.ts';
import type { ModelMembers } from './model-members.ts';
import { type Nodes, nodeOf } from './nodes.ts';
import { copy, type Fields, type Live, type ObjectStore } from './object-store.ts';
import { INJECTED, memberContainerOf, type Policies } from './policies.ts';

/** An image with this name does not start. */
export const BROKEN = 'broken';
/** An image with this name supports only data format 1. */
export const OLD_IMAGE = 'operator:0';
/** A pod with this annotation stays in its init container, as it does while Velero restores its files. */
export const RESTORING = 'restoring';

/** The output of `quorate snapshot fetch` for the snapshot that the initial members restore. */
const fetched = JSON.stringify({ cluster_id: 'ff', revision: 7, backup: 'b', as_of: '2029-12-24T00:00:00Z' });

/** How often a warning event is repeated, and a container in a crash loop restarted. */
const BACKOFF_MS = 300_000;

export class Controllers {
  readonly #policies: Policies;
  readonly #store: ObjectStore;
  readonly #members: ModelMembers;
  readonly #nowIso: () => string;
  readonly nodes: Nodes;
  readonly #growth: DiskGrowth;

  constructor(
    store: ObjectStore,
    members: ModelMembers,
    nodes: Nodes,
    growth: DiskGrowth,
    policies: Policies,
    nowIso: () => string,
  ) {
    this.#policies = policies;
    this.#growth = growth;
    this.#store = store;
    this.#members = members;
    this.nodes = nodes;
    this.#nowIso = nowIso;
  }

  /** Runs one step of every controller. */
  step(): void {
    this.nodes.step();
    for (const set of this.#store.list('StatefulSet')) this.#statefulSet(set);
    for (const pod of this.#store.list('Pod')) this.nodes.schedule(pod);
    for (const pod of this.#store.list('Pod')) this.#kubelet(pod);
    this.#run();
    for (const pod of this.#store.list('Pod')) this.#readiness(pod);
    for (const claim of this.#store.list('PersistentVolumeClaim')) this.#protection(claim);
    for (const claim of this.#store.list('PersistentVolumeClaim')) this.#growth.step(claim);
    for (const budget of this.#store.list('PodDisruptionBudget')) this.#budget(budget);
    for (const cluster of this.#store.list(raftClusterKind.kind)) this.#orphans(cluster);
    for (const cluster of this.#store.list(raftClusterKind.kind)) this.#foreground(cluster);
    this.#garbage();
  }

  evict(pod: Live): Eviction {
    const budget = this.#store.list('PodDisruptionBudget').find((one) => selects(one, pod));
    if (budget !== undefined && isReady(pod)) {
      const { disruptionsAllowed = 0 } = (budget['status'] ?? {}) as { disruptionsAllowed?: number };
      if (disruptionsAllowed < 1)
        return { outcome: 'Refused', message: 'the disruption budget does not allow it', retryAfterMs: null };
      this.#patch(budget, { status: { disruptionsAllowed: disruptionsAllowed - 1 } });
    }
    this.#store.delete('Pod', pod.metadata.namespace ?? '', pod.metadata.name, {}, true);
    return { outcome: 'Evicted' };
  }

  /** Starts and stops member processes, each on its pod's volume. */
  #run(): void {
    const running = new Map<string, string>();
    const withSnapshot = new Set<string>();
    for (const pod of this.#store.list('Pod')) {
      const status = (pod['status'] ?? {}) as { phase?: string };
      const claim = this.#claimOf(pod);
      if (this.#policies.isOutOfMemory(pod)) continue;
      if (status.phase !== 'Running' || claim === null || !this.nodes.isUp(nodeOf(pod))) continue;
      if (pod.metadata.annotations?.['volume-uid'] === claim.metadata.uid)
        running.set(pod.metadata.name, claim.metadata.uid);
      if (JSON.stringify(pod['spec']).includes(`"${restoreDirectory}"`)) withSnapshot.add(pod.metadata.name);
    }
    const old = this.#store
      .list('Pod')
      .filter((pod) => memberContainerOf(pod['spec'] as Fields).image.endsWith(OLD_IMAGE));
    this.#members.withOldImage = new Set(old.map(({ metadata }) => metadata.name));
    this.#members.runningAre(running, withSnapshot);
  }

  #since(object: Live, status: string): string {
    const { conditions = [] } = (object['status'] ?? {}) as {
      conditions?: { status: string; lastTransitionTime: string }[];
    };
    return conditions[0]?.status === status ? conditions[0].lastTransitionTime : this.#nowIso();
  }

  #statefulSet(set: Live): void {
    const { name, namespace = '' } = set.metadata;
    const spec = set['spec'] as {
      replicas: number;
      ordinals?: { start?: number };
      template: { metadata: Fields & { labels: Fields; annotations: Fields }; spec: Fields };
      volumeClaimTemplates: { metadata: { name: string; labels: Fields; annotations: Fields }; spec: Fields }[];
    };
    const start = spec.ordinals?.start ?? 0;
    const ownerReferences = [
      { apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid: set.metadata.uid, controller: true },
    ];
    for (let ordinal = start; ordinal < start + spec.replicas; ordinal++) {
      const podName = `${name}-${ordinal}`;
      const pod = this.#store.get('Pod', namespace, podName);
      if (pod !== null) {
        if (pod.metadata.ownerReferences === undefined) this.#patch(pod, { metadata: { ownerReferences } });
        continue;
      }
      const template = spec.volumeClaimTemplates[0]!;
      const claimName = `${template.metadata.name}-${podName}`;
      let claim = this.#store.get('PersistentVolumeClaim', namespace, claimName);
      if (claim?.metadata.deletionTimestamp !== undefined) continue;
      const size = bytesOf(requestedSize(template));
      // Like the real controller, it does not try higher ordinals after a failure.
      if (claim === null && this.#warn(set, podName, this.#policies.refusalOfClaim(claimName, size))) break;
      claim ??= this.#store.create({
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: {
          ...copy(template.metadata),
          name: claimName,
          namespace,
          finalizers: ['kubernetes.io/pvc-protection'],
        },
        spec: { ...copy(template.spec), storageClassName: storageClass.metadata.name },
        status: { phase: 'Bound' },
      });
      if (this.#warn(set, podName, this.#policies.refusalOfPod(podName, spec.template.spec))) break;
      this.#store.create({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: {
          ...copy(spec.template.metadata),
          name: podName,
          namespace,
          annotations: { ...copy(spec.template.metadata.annotations), 'volume-uid': claim.metadata.uid },
          ownerReferences,
        },
        spec: this.#policies.mutatePod(copy(spec.template.spec)),
        status: { phase: 'Pending' },
      });
    }
    for (const pod of this.#podsOf(set)) {
      const ordinal = Number(pod.metadata.name.slice(name.length + 1));
      const isAsked = ordinal >= start && ordinal < start + spec.replicas;
      if (!isAsked) this.#store.delete('Pod', namespace, pod.metadata.name, {}, true);
    }
    this.#patch(set, { status: { observedGeneration: set.metadata.generation ?? 1 } });
  }

  /** Records a warning event for a pod that cannot be created. @returns whether the pod was rejected */
  #warn({ metadata: set }: Live, pod: string, refusal: string | null): boolean {
    if (refusal === null) return false;
    const { namespace = '' } = set;
    const note = `create Pod ${pod} in StatefulSet ${set.name} failed error: ${refusal}`;
    const metadata = { namespace, name: `${set.uid}.${pod}` };
    const event =
      this.#store.get('Event', namespace, metadata.name) ??
      this.#store.create({
        apiVersion: 'events.k8s.io/v1',
        kind: 'Event',
        metadata,
        type: 'Warning',
        regarding: { uid: set.uid },
      });
    if (event['note'] !== note || this.#hasBackedOff(event['deprecatedLastTimestamp'] as string))
      this.#patch(event, { note, deprecatedLastTimestamp: this.#nowIso() });
    return true;
  }

  #hasBackedOff(since: string): boolean {
    return Date.parse(this.#nowIso()) - Date.parse(since) >= BACKOFF_MS;
  }

  #oomKill(pod: Live): void {
    type Killed = { containerStatuses?: { lastState?: { terminated: { finishedAt: string } } }[] };
    const last = (pod['status'] as Killed).containerStatuses?.[0]?.lastState?.terminated.finishedAt;
    if (last !== undefined && !this.#hasBackedOff(last)) return;
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    const lastState = { terminated: { reason: 'OOMKilled', exitCode: 137, finishedAt: this.#nowIso() } };
    this.#patch(pod, { status: { containerStatuses: [{ name: memberContainer, state, lastState, restartCount: 2 }] } });
  }

  #podsOf(set: Live): Live[] {
    return this.#store
      .list('Pod')
      .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === set.metadata.uid) === true);
  }

  #kubelet(pod: Live): void {
    const { namespace = '', name, deletionTimestamp } = pod.metadata;
    const isBound = nodeOf(pod) !== '';
    if (isBound ? !this.nodes.isUp(nodeOf(pod)) : deletionTimestamp === undefined) return;
    if (deletionTimestamp !== undefined) {
      this.#store.delete('Pod', namespace, name);
      return;
    }
    const status = (pod['status'] ?? {}) as { phase?: string };
    if (status.phase === 'Running' && this.#policies.isOutOfMemory(pod)) this.#oomKill(pod);
    if (status.phase !== 'Pending' || pod.metadata.annotations?.[RESTORING] !== undefined) return;
    const { initContainers = [] } = pod['spec'] as { initContainers?: { name: string }[] };
    const { injection } = this.#policies;
    if (injection !== null && initContainers[0]?.name === INJECTED) {
      const state = injection === 'Hangs' ? { running: {} } : { waiting: { reason: 'CrashLoopBackOff' } };
      this.#patch(pod, { status: { initContainerStatuses: [{ name: INJECTED, state }] } });
      return;
    }
    const container = ((pod['spec'] as Fields)['containers'] as { name: string; image: string }[])[0]!;
    if (container.image.endsWith(BROKEN)) {
      const waiting = { reason: 'ImagePullBackOff' };
      this.#patch(pod, {
        status: {
          initContainerStatuses: [],
          containerStatuses: [{ name: container.name, state: { waiting }, restartCount: 0 }],
        },
      });
      return;
    }
    const initContainerStatuses = initContainers.map(({ name }) => ({
      name,
      state: { terminated: { exitCode: 0, message: fetched } },
    }));
    this.#patch(pod, { status: { phase: 'Running', containerStatuses: [], initContainerStatuses } });
  }

  #readiness(pod: Live): void {
    if (nodeOf(pod) === '') return;
    const isUp = this.nodes.isUp(nodeOf(pod)) && this.#members.isServing(pod.metadata.name);
    const status = isUp && (pod['status'] as { phase?: string }).phase === 'Running' ? 'True' : 'False';
    this.#patch(pod, {
      status: { conditions: [{ type: 'Ready', status, lastTransitionTime: this.#since(pod, status) }] },
    });
  }

  #protection(claim: Live): void {
    if (claim.metadata.deletionTimestamp === undefined) return;
    const isUsed = this.#store
      .list('Pod')
      .some(({ metadata }) => metadata.annotations?.['volume-uid'] === claim.metadata.uid);
    if (!isUsed) this.#patch(claim, { metadata: { finalizers: [] } });
  }

  #budget(budget: Live): void {
    const { minAvailable = 0 } = (budget['spec'] ?? {}) as { minAvailable?: number };
    const healthy = this.#store
      .list('Pod')
      .filter((pod) => selects(budget, pod) && isReady(pod) && pod.metadata.deletionTimestamp === undefined).length;
    this.#patch(budget, { status: { disruptionsAllowed: Math.max(0, healthy - minAvailable) } });
  }

  /** Orphans the dependents of a RaftCluster that was deleted with `--cascade=orphan`, one at a time. */
  #orphans(cluster: Live): void {
    const { uid, finalizers = [], deletionTimestamp } = cluster.metadata;
    if (deletionTimestamp === undefined || !finalizers.includes(orphanFinalizer)) return;
    const isOwned = ({ metadata }: Live): boolean =>
      metadata.ownerReferences?.some((owner) => owner.uid === uid) === true;
    const owned = [...this.#store.objects.values()].find(isOwned);
    if (owned !== undefined) this.#patch(owned, { metadata: { ownerReferences: null } });
    else this.#patch(cluster, { metadata: { finalizers: finalizers.filter((name) => name !== orphanFinalizer) } });
  }

  /** Deletes all dependents of a RaftCluster that was deleted with `--cascade=foreground`, despite its finalizers. */
  #foreground(cluster: Live): void {
    const { uid, finalizers = [], deletionTimestamp } = cluster.metadata;
    if (deletionTimestamp === undefined || !finalizers.includes(foregroundFinalizer)) return;
    const dependents = [...this.#store.objects.values()].filter(({ metadata }) =>
      metadata.ownerReferences?.some((owner) => owner.uid === uid),
    );
    for (const { kind, metadata } of dependents) this.#store.delete(kind, metadata.namespace ?? '', metadata.name);
    if (dependents.length === 0)
      this.#patch(cluster, { metadata: { finalizers: finalizers.filter((name) => name !== foregroundFinalizer) } });
  }

  /** Deletes objects whose owners are gone. */
  #garbage(): void {
    const uids = new Set([...this.#store.objects.values()].map(({ metadata }) => metadata.uid));
    for (const { kind, metadata } of [...this.#store.objects.values()]) {
      const owners = metadata.ownerReferences ?? [];
      if (owners.length === 0 || owners.some(({ uid }) => uids.has(uid))) continue;
      this.#store.delete(kind, metadata.namespace ?? '', metadata.name, {}, kind === 'Pod');
    }
  }

  #claimOf(pod: Live): Live | null {
    return this.#store.get('PersistentVolumeClaim', pod.metadata.namespace ?? '', `data-${pod.metadata.name}`);
  }

  #patch({ kind, metadata }: Live, patch: Fields): void {
    if (this.#store.get(kind, metadata.namespace ?? '', metadata.name) === null) return;
    this.#store.patch(kind, metadata.namespace ?? '', metadata.name, patch);
  }
}

function isReady(pod: Live): boolean {
  const { conditions = [] } = (pod['status'] ?? {}) as { conditions?: { type: string; status: string }[] };
  return conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
}

function selects(budget: Live, pod: Live): boolean {
  const { selector } = budget['spec'] as { selector: { matchLabels: Record<string, string> } };
  return Object.entries(selector.matchLabels).every(([key, value]) => pod.metadata.labels?.[key] === value);
}
