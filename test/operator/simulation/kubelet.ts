/** Models the kubelets: mounts, image pulls, init containers and crash loops. */
import { labels } from '../../../operator/api/names.ts';
import { missingSecretWarning } from './certificates.ts';
import { BROKEN, CRASHING, SLOW, SLOW_PULL_MS } from './images.ts';
import type { Directory } from './model-members.ts';
import { nodeOf } from './nodes.ts';
import type { Fields, Live } from './object-store.ts';
import { findClaim, isMemberPod, podImage, podSpec, podStatus } from './pods.ts';
import { INJECTED } from './policies.ts';
import { hasBackedOff, type PodEvent, recordEvent } from './warning-events.ts';
import type { World } from './world.ts';

/** A pod with this annotation stays in its init container, as it does while Velero restores its files. */
export const RESTORING = 'restoring';

/** The output of `quorate snapshot fetch` for the snapshot that the initial members restore. */
const fetched = JSON.stringify({ cluster_id: 'ff', revision: 7, backup: 'b', as_of: '2029-12-24T00:00:00Z' });
/** The report of the check for backups, unless model-backups.ts replaces it. */
const noBackups = JSON.stringify({ clusters: [], overlap: false });

type Exit = { readonly reason: string; readonly exitCode: number; readonly message?: string };

export class Kubelet {
  readonly #world: World;
  readonly #nowIso: () => string;
  readonly #nodesWithSlowImage = new Set<string>();
  readonly #podsAwaitingVolume = new Set<string>();

  constructor(world: World, nowIso: () => string) {
    this.#world = world;
    this.#nowIso = nowIso;
  }

  step(pod: Live): void {
    const { nodes } = this.#world;
    const { deletionTimestamp, annotations } = pod.metadata;
    if (nodeOf(pod) !== '' ? !nodes.isUp(nodeOf(pod)) : deletionTimestamp === undefined) return;
    const { phase } = podStatus(pod);
    if (deletionTimestamp !== undefined) this.#stop(pod);
    else if (phase === 'Pending' && annotations?.[RESTORING] === undefined) this.#start(pod);
    else if (phase === 'Running' && isMemberPod(pod)) this.#restartAfterCrash(pod);
    else if (phase === 'Running') this.#finish(pod);
  }

  /** How the pod's main container crashes; null if it runs. */
  findCrash(pod: Live): Exit | null {
    if (podImage(pod).endsWith(CRASHING)) return { reason: 'Error', exitCode: 1, message: 'exec format error' };
    if (this.#world.policies.isOutOfMemory(pod)) return { reason: 'OOMKilled', exitCode: 137 };
    return this.#diskFault(pod) === undefined ? null : { reason: 'Error', exitCode: 1, message: 'EIO: i/o error' };
  }

  /** A finalizer keeps the pod's object, but not its containers. */
  #stop(pod: Live): void {
    const { namespace = '', name, finalizers = [] } = pod.metadata;
    if (finalizers.length > 0) this.#report(pod, { phase: 'Succeeded' });
    else this.#world.store.delete('Pod', namespace, name);
  }

  #start(pod: Live): void {
    const warning = this.#mount(pod);
    if (warning !== null) {
      this.#podsAwaitingVolume.add(pod.metadata.uid);
      recordEvent(this.#world.store, pod, warning, this.#nowIso());
      return this.#wait(pod, 'ContainerCreating');
    }
    if (this.#podsAwaitingVolume.delete(pod.metadata.uid))
      recordEvent(this.#world.store, pod, { reason: 'Pulling', note: 'Pulling image' }, this.#nowIso());
    const { initContainers = [], containers } = podSpec(pod);
    const { injection } = this.#world.policies;
    if (injection !== null && initContainers[0]?.name === INJECTED) {
      const state = injection === 'Hangs' ? { running: {} } : { waiting: { reason: 'CrashLoopBackOff' } };
      return this.#report(pod, { initContainerStatuses: [{ name: INJECTED, state }] });
    }
    if (podImage(pod).endsWith(BROKEN)) return this.#wait(pod, 'ImagePullBackOff');
    if (!this.#pull(pod)) return this.#wait(pod, 'ContainerCreating');
    const initContainerStatuses = initContainers.map(({ name }) => ({
      name,
      state: { terminated: { exitCode: 0, message: fetched } },
    }));
    const state = { running: { startedAt: this.#nowIso() } };
    const containerStatuses = [{ name: containers[0]!.name, state, restartCount: 0 }];
    this.#report(pod, { phase: 'Running', containerStatuses, initContainerStatuses });
  }

  /** @returns the warning about a volume that cannot be mounted, or null */
  #mount(pod: Live): PodEvent | null {
    const { store, nodes } = this.#world;
    const claim = findClaim(store, pod.metadata.name);
    const failMount = (note: string | null): PodEvent | null =>
      note === null ? null : { reason: 'FailedMount', note };
    if (claim === null) return failMount(missingSecretWarning(store, pod));
    const { volumeName } = claim['spec'] as { volumeName: string };
    const unmountable = `MountVolume.SetUp failed for volume "${volumeName}" : mount failed: can't read superblock`;
    return (
      nodes.attach(volumeName, pod) ??
      failMount(this.#diskFault(pod) === 'Unmountable' ? unmountable : missingSecretWarning(store, pod))
    );
  }

  /** @returns whether the node has the pod's image */
  #pull(pod: Live): boolean {
    if (!podImage(pod).endsWith(SLOW)) return true;
    const ageMs = Date.parse(this.#nowIso()) - Date.parse(pod.metadata.creationTimestamp!);
    if (ageMs >= SLOW_PULL_MS) this.#nodesWithSlowImage.add(nodeOf(pod));
    return this.#nodesWithSlowImage.has(nodeOf(pod));
  }

  #restartAfterCrash(pod: Live): void {
    const crash = this.findCrash(pod);
    const last = podStatus(pod).containerStatuses?.[0]?.lastState?.terminated?.finishedAt;
    if (crash === null || (last !== undefined && !hasBackedOff(last, this.#nowIso()))) return;
    const lastState = { terminated: { ...crash, finishedAt: this.#nowIso() } };
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    const { name } = podSpec(pod).containers[0]!;
    this.#report(pod, { containerStatuses: [{ name, state, lastState, restartCount: 2 }] });
  }

  #finish(pod: Live): void {
    const report = pod.metadata.labels?.[labels.task] === 'check-backups' ? { message: noBackups } : {};
    const terminated = this.findCrash(pod) ?? { reason: 'Completed', exitCode: 0, ...report };
    this.#report(pod, {
      phase: terminated.exitCode === 0 ? 'Succeeded' : 'Failed',
      containerStatuses: [{ name: podSpec(pod).containers[0]!.name, state: { terminated }, restartCount: 0 }],
    });
  }

  #diskFault(pod: Live): Directory['diskFault'] {
    return this.#world.members.directories.get(pod.metadata.annotations?.['volume-uid'] ?? '')?.diskFault;
  }

  #wait(pod: Live, reason: string): void {
    const { name, image } = podSpec(pod).containers[0]!;
    const containerStatuses = [{ name, image, state: { waiting: { reason } }, restartCount: 0 }];
    this.#report(pod, { initContainerStatuses: [], containerStatuses });
  }

  #report({ metadata }: Live, status: Fields): void {
    this.#world.store.patch('Pod', metadata.namespace ?? '', metadata.name, { status });
  }
}
