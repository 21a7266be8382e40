/** Models what a platform team imposes on a namespace: quotas, a LimitRange, admission webhooks, and memory limits. */

import { bytesText } from '../../../operator/api/quantity.ts';
import type { Injection } from '../../../operator/decide/testing/world.ts';
import { KubeError } from '../../../operator/kube/errors.ts';
import { bytesOf, classOf, requestedSize } from './disk-growth.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';
import { hasFinished, requestedMillicores } from './pods.ts';

const GIB = 2 ** 30;
export const MIRROR = 'mirror.example/';
export const INJECTED = 'injected';
export const MISSING_PRIORITY_CLASS = 'missing';

/** Operations that a validating webhook may deny. */
const deniable = ['evictions', 'claim annotations', 'claim deletions'] as const;
type Deniable = (typeof deniable)[number];

type Container = { readonly image: string; readonly resources?: { readonly limits?: { readonly memory?: string } } };

export class Policies {
  readonly #store: ObjectStore;
  #storageQuota = Number.POSITIVE_INFINITY;
  #memoryQuota = Number.POSITIVE_INFINITY;
  #maxContainerMemory = Number.POSITIVE_INFINITY;
  readonly #denied = new Set<Deniable>();
  /** The quota for the CPU requests of all pods. */
  quotaMillicores = Number.POSITIVE_INFINITY;
  /** The quotas for the storage requests of single StorageClasses, in bytes. */
  readonly classQuotas = new Map<string, number>();
  /** Whether a mutating webhook redirects the images of new pods to a mirror. */
  rewritesImages = false;
  /** What the init container does that a webhook adds to new pods. Once this is null again, the container finishes. */
  injection: Injection | null = null;
  /** A member that is repeatedly OOMKilled while its limit is below `bytes`. */
  memoryNeed: { readonly pod: string; readonly bytes: number } | null = null;
  /** The rejection messages since this set was last cleared. */
  readonly refusals = new Set<string>();
  /** The hashes of the pod templates with which the pod of a current member was rejected, or never scheduled. */
  readonly rejectedTemplates = new Set<unknown>();

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  /** Adds one policy, and returns its description. A quota is nearly used up from the start. */
  impose(pick: <T>(items: readonly T[]) => T): string {
    const policy = pick(['storage quota', 'storage quota', 'memory quota', 'LimitRange', ...deniable] as const);
    if (policy === 'storage quota') this.#storageQuota = this.#usedStorage() + pick([0, 1, 2]) * GIB;
    else if (policy === 'memory quota') this.#memoryQuota = this.#usedMemory() + pick([0, 1]) * GIB;
    else if (policy === 'LimitRange') this.#maxContainerMemory = pick([0.5, 1]) * GIB;
    else this.deny(policy);
    return policy;
  }

  /** Removes all policies that reject requests. */
  lift(): void {
    this.#storageQuota = this.#memoryQuota = this.#maxContainerMemory = Number.POSITIVE_INFINITY;
    this.quotaMillicores = Number.POSITIVE_INFINITY;
    this.classQuotas.clear();
    this.#denied.clear();
  }

  deny(operation: Deniable): void {
    this.#denied.add(operation);
  }

  denies(operation: Deniable): boolean {
    return this.#denied.has(operation);
  }

  hasStorageFor(moreBytes: number): boolean {
    return moreBytes <= 0 || this.#usedStorage() + moreBytes <= this.#storageQuota;
  }

  /** @throws KubeError if a policy rejects this operator request */
  admit(verb: 'patch' | 'delete' | 'evict', kind: string, object: Live | null, patch: Fields = {}): void {
    if (object === null || (verb !== 'evict' && kind !== 'PersistentVolumeClaim')) return;
    const { name } = object.metadata;
    const operation = verb === 'evict' ? 'evictions' : verb === 'delete' ? 'claim deletions' : 'claim annotations';
    let refusal: string | null = null;
    if (patch['spec'] !== undefined)
      refusal = this.refusalOfClaim(
        name,
        classOf(object),
        bytesOf(requestedSize(patch)) - bytesOf(requestedSize(object)),
      );
    else if (this.denies(operation))
      refusal = this.#refuse(`admission webhook "policy" denied the request: no ${operation} for ${name}`);
    if (refusal !== null) throw new KubeError('Forbidden', `${verb} ${kind} ${name}: ${refusal}`);
  }

  refusalOfClaim(name: string, className: string, moreBytes: number): string | null {
    const classQuota = this.classQuotas.get(className);
    const exceedsClass = classQuota !== undefined && this.#usedStorage(className) + moreBytes > classQuota;
    if (!exceedsClass && this.hasStorageFor(moreBytes)) return null;
    const limit = bytesText(exceedsClass ? classQuota : this.#storageQuota);
    const amounts = `requested: requests.storage=${bytesText(moreBytes)}, limited: ${limit}`;
    return this.#refuse(`persistentvolumeclaims "${name}" is forbidden: exceeded quota: team, ${amounts}`);
  }

  refusalOfPod(name: string, spec: Fields): string | null {
    if (spec['priorityClassName'] === MISSING_PRIORITY_CLASS)
      return this.#refuse(
        `pods "${name}" is forbidden: no PriorityClass with name ${MISSING_PRIORITY_CLASS} was found`,
      );
    const millicores = requestedMillicores({ spec });
    if (this.#activePods().reduce((sum, pod) => sum + requestedMillicores(pod), millicores) > this.quotaMillicores)
      return this.#refuse(`pods "${name}" is forbidden: exceeded quota: team, requested: requests.cpu=${millicores}m`);
    const limit = memoryLimitOf(spec);
    if (limit > this.#maxContainerMemory) {
      const max = bytesText(this.#maxContainerMemory);
      return this.#refuse(`pods "${name}" is forbidden: maximum memory usage per Container is ${max}`);
    }
    if (this.#usedMemory() + limit <= this.#memoryQuota) return null;
    return this.#refuse(
      `pods "${name}" is forbidden: exceeded quota: team, requested: limits.memory=${bytesText(limit)}`,
    );
  }

  /** The spec of a new pod after the mutating webhook. */
  mutatePod(given: Fields): Fields {
    const initContainers = [{ name: INJECTED }, ...((given['initContainers'] ?? []) as Fields[])];
    const spec = this.injection === null ? given : { ...given, initContainers };
    if (!this.rewritesImages) return spec;
    const containers = (given['containers'] as Container[]).map((one) => ({ ...one, image: `${MIRROR}${one.image}` }));
    return { ...spec, containers };
  }

  isOutOfMemory(pod: Live): boolean {
    return this.memoryNeed?.pod === pod.metadata.name && memoryLimitOf(pod['spec'] as Fields) < this.memoryNeed.bytes;
  }

  #refuse(message: string): string {
    this.refusals.add(message);
    return message;
  }

  #usedStorage(className?: string): number {
    return this.#store
      .list('PersistentVolumeClaim')
      .filter((claim) => className === undefined || classOf(claim) === className)
      .reduce((sum, claim) => sum + bytesOf(requestedSize(claim)), 0);
  }

  #activePods(): Live[] {
    return this.#store.list('Pod').filter((pod) => !hasFinished(pod));
  }

  #usedMemory(): number {
    return this.#activePods().reduce((sum, pod) => sum + memoryLimitOf(pod['spec'] as Fields), 0);
  }
}

export function memberContainerOf(podSpec: Fields): Container {
  return (podSpec['containers'] as Container[])[0]!;
}

export function memoryLimitOf(podSpec: Fields): number {
  return bytesOf(memberContainerOf(podSpec).resources?.limits?.memory ?? '0');
}
