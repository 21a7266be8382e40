/**
 * Models the Kubernetes controllers: StatefulSets, Jobs, disruption budgets, PVC protection and garbage collection.
 */

import { annotations, setName } from '../../../operator/api/names.ts';
import { foregroundFinalizer, orphanFinalizer } from '../../../operator/api/types.ts';
import type { Eviction } from '../../../operator/kube/types.ts';
import { raftClusterKind } from '../../../operator/observe/cluster-kind.ts';
import { isolatedPods } from './certificates.ts';
import { bytesOf, classOf, type DiskGrowth, requestedSize, storageClass } from './disk-growth.ts';
import { OLD_IMAGE, OLD_RELEASE } from './images.ts';
import { Kubelet } from './kubelet.ts';
import type { ModelMembers } from './model-members.ts';
import { type Nodes, nodeOf, wantsLatePool } from './nodes.ts';
import { copy, type Fields, type Live, type ObjectStore } from './object-store.ts';
import { hasSnapshot, isRestorePod, memberPods, podImage, podStatus } from './pods.ts';
import type { Policies } from './policies.ts';
import { NAME } from './stored-cluster.ts';
import { recordEvent } from './warning-events.ts';
import type { World } from './world.ts';

export class Controllers {
  readonly #policies: Policies;
  readonly #store: ObjectStore;
  readonly #members: ModelMembers;
  readonly #nowIso: () => string;
  readonly nodes: Nodes;
  readonly #growth: DiskGrowth;
  readonly #kubelet: Kubelet;

  constructor(world: World, growth: DiskGrowth, nowIso: () => string) {
    const { store, members, nodes, policies } = world;
    this.#kubelet = new Kubelet(world, nowIso);
    this.#policies = policies;
    this.#growth = growth;
    this.#store = store;
    this.#members = members;
    this.nodes = nodes;
    this.#nowIso = nowIso;
  }

  /** Runs one step of every controller. */
  step(): void {
    const pods = (): Live[] => this.#store.list('Pod').filter((pod) => !isRestorePod(pod));
    this.nodes.step();
    for (const set of this.#store.list('StatefulSet')) this.#statefulSet(set);
    for (const job of this.#store.list('Job')) this.#job(job);
    for (const pod of pods()) this.nodes.schedule(pod);
    for (const pod of pods()) this.#kubelet.step(pod);
    this.#run();
    for (const pod of pods()) this.#readiness(pod);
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

  /** Starts and stops member processes, each on its pod's volume. cut-off-processes.ts has those that no peer reaches. */
  #run(): void {
    const running = new Map<string, string>();
    const withSnapshot = new Set<string>();
    for (const pod of this.#store.list('Pod')) {
      const status = (pod['status'] ?? {}) as { phase?: string };
      const claim = this.#claimOf(pod);
      if (this.#kubelet.findCrash(pod) !== null) continue;
      if (status.phase !== 'Running' || claim === null || !this.nodes.isReachedBy('peers', nodeOf(pod))) continue;
      if (pod.metadata.annotations?.['volume-uid'] === claim.metadata.uid)
        running.set(pod.metadata.name, claim.metadata.uid);
      if (hasSnapshot(pod)) withSnapshot.add(pod.metadata.name);
    }
    const pods = memberPods(this.#store);
    const voters = this.#members.votersOf(this.#members.clusterId()).map(({ name }) => name);
    this.#members.isolated = isolatedPods(
      this.#store,
      pods.filter(({ metadata }) => running.has(metadata.name)),
      voters,
    );
    const namesWith = (image: string) =>
      new Set(pods.filter((pod) => podImage(pod).endsWith(image)).map(({ metadata }) => metadata.name));
    this.#members.withOldImage = namesWith(OLD_IMAGE);
    this.#members.withOldRelease = namesWith(OLD_RELEASE);
    this.#members.runningAre(running, withSnapshot);
  }

  /** A pod condition, which keeps its transition time while its status stays the same. */
  #condition(pod: Live, type: string, status: string): Fields {
    const before = podStatus(pod).conditions?.find((one) => one.type === type && one.status === status);
    return { type, status, lastTransitionTime: before?.lastTransitionTime ?? this.#nowIso() };
  }

  /** A hibernation ends a member's wait for a node. The safety invariants forbid another outage with that template. */
  #noteUnscheduledTemplates(set: Live): void {
    for (const pod of this.#store.list('Pod')) {
      if (nodeOf(pod) === '' && pod.metadata.ownerReferences?.[0]?.uid === set.metadata.uid)
        this.#policies.rejectedTemplates.add(pod.metadata.annotations?.[annotations.templateHash]);
    }
  }

  #statefulSet(set: Live): void {
    const { name, namespace = '' } = set.metadata;
    const spec = set['spec'] as {
      replicas: number;
      ordinals?: { start?: number };
      template: { metadata: Fields & { labels: Fields; annotations: Fields }; spec: Fields };
      volumeClaimTemplates: { metadata: { name: string; labels: Fields; annotations: Fields }; spec: Fields }[];
    };
    // No test Job precedes the trial of a read replica, so that trial fails before a late pool arrives.
    const awaitsPool = name === setName(NAME, 'Readers') && wantsLatePool(spec.template);
    if (spec.replicas === 0 || awaitsPool) this.#noteUnscheduledTemplates(set);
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
      if (claim === null && this.#warn(set, podName, this.#policies.refusalOfClaim(claimName, classOf(template), size)))
        break;
      claim ??= this.#store.create({
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: {
          ...copy(template.metadata),
          name: claimName,
          namespace,
          finalizers: ['kubernetes.io/pvc-protection'],
        },
        spec: { storageClassName: storageClass.metadata.name, ...copy(template.spec) },
        status: { phase: this.nodes.volumes.isExhausted(template) ? 'Pending' : 'Bound' },
      });
      if (this.#warn(set, podName, this.#policies.refusalOfPod(podName, spec.template.spec))) {
        if (this.#members.directories.has(claim.metadata.uid))
          this.#policies.rejectedTemplates.add(spec.template.metadata.annotations[annotations.templateHash]);
        break;
      }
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
  #warn(set: Live, pod: string, refusal: string | null): boolean {
    if (refusal === null) return false;
    const note = `create Pod ${pod} in StatefulSet ${set.metadata.name} failed error: ${refusal}`;
    recordEvent(this.#store, set, { reason: 'FailedCreate', note }, this.#nowIso());
    return true;
  }

  /** Runs a Job's pod once. */
  #job(job: Live): void {
    if ((job['status'] as Fields | undefined)?.['conditions'] !== undefined) return;
    const { namespace = '', name, uid, creationTimestamp } = job.metadata;
    const { template, activeDeadlineSeconds = Number.POSITIVE_INFINITY } = job['spec'] as {
      template: { metadata?: { labels?: Fields }; spec: Fields };
      activeDeadlineSeconds?: number;
    };
    const end = (type: string, reason: string, counts: Fields): void => {
      const conditions = [{ type, status: 'True', reason, lastTransitionTime: this.#nowIso() }];
      this.#patch(job, { status: { ...counts, conditions } });
    };
    const podName = `${name}-${uid}x`;
    const [pod] = this.#podsOf(job);
    const phase = pod === undefined ? null : podStatus(pod).phase;
    if (phase === 'Succeeded') return end('Complete', 'CompletionsReached', { succeeded: 1 });
    if (phase === 'Failed') return end('Failed', 'BackoffLimitExceeded', { failed: 1 });
    if (Date.parse(this.#nowIso()) - Date.parse(creationTimestamp!) >= 1000 * activeDeadlineSeconds) {
      this.#store.delete('Pod', namespace, podName, {}, true);
      return end('Failed', 'DeadlineExceeded', { failed: 1 });
    }
    if (pod !== undefined) return;
    const refusal = this.#policies.refusalOfPod(podName, template.spec);
    if (refusal !== null)
      return recordEvent(
        this.#store,
        job,
        { reason: 'FailedCreate', note: `Error creating: ${refusal}` },
        this.#nowIso(),
      );
    const jobLabels = { 'batch.kubernetes.io/job-name': name, 'batch.kubernetes.io/controller-uid': uid };
    this.#store.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        ...template.metadata,
        name: podName,
        namespace,
        labels: { ...template.metadata?.labels, ...jobLabels },
        ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name, uid, controller: true }],
      },
      spec: this.#policies.mutatePod(template.spec),
      status: { phase: 'Pending' },
    });
  }

  #podsOf(owner: Live): Live[] {
    return this.#store
      .list('Pod')
      .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) === true);
  }

  #readiness(pod: Live): void {
    if (nodeOf(pod) === '') return;
    const isUp = this.nodes.isUp(nodeOf(pod)) && this.#members.isServing(pod.metadata.name);
    const status = isUp && (pod['status'] as { phase?: string }).phase === 'Running' ? 'True' : 'False';
    this.#patch(pod, {
      status: { conditions: [this.#condition(pod, 'Ready', status), this.#condition(pod, 'PodScheduled', 'True')] },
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
