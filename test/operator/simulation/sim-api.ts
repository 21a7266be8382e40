/**
 * The Kubernetes API as one operator process sees it. At any write, the process can be killed just afterward, delayed
 * until its leadership is uncertain, or paused and resumed later. Only preconditions guard a write that it sends after
 * resuming.
 */

import { KubeError } from '../../../operator/kube/errors.ts';
import type {
  ApplyOptions,
  DeleteOptions,
  Eviction,
  EvictOptions,
  Kind,
  KubeApi,
  KubeObject,
  ObjectList,
  ObjectName,
  PatchOptions,
  RequestOptions,
  Scope,
  Stored,
  WatchEvent,
} from '../../../operator/kube/types.ts';
import { copy, type Fields, isFields, type Live, type ObjectStore } from './object-store.ts';
import type { Policies } from './policies.ts';

export type Fault = { readonly kind: 'Kill' | 'Pause' | 'Slow'; readonly atWrite: number } | null;

/** Intercepts the writes of one process, counts them, and injects the process's fault. */
export class FaultInjector {
  readonly nowMs: () => number;
  readonly #outlastLeadership: () => void;
  fault: Fault = null;
  writes = 0;
  isDead = false;
  /** Resolves when the process resumes; null unless it is paused. */
  paused: { readonly promise: Promise<void>; readonly resolve: () => void } | null = null;

  /** @param outlastLeadership advances time beyond the lease duration */
  constructor(nowMs: () => number, outlastLeadership: () => void) {
    this.nowMs = nowMs;
    this.#outlastLeadership = outlastLeadership;
  }

  async write<T>(change: () => T, notAfterMs = Number.POSITIVE_INFINITY): Promise<T> {
    this.read();
    if (this.fault?.kind === 'Slow' && this.writes + 1 === this.fault.atWrite) {
      this.fault = null;
      this.#outlastLeadership();
    }
    if (this.nowMs() >= notAfterMs) throw new KubeError('TooLate', 'not sent');
    this.writes += 1;
    if (this.fault?.kind === 'Pause' && this.writes === this.fault.atWrite) {
      this.paused = Promise.withResolvers<void>();
      await this.paused.promise;
      this.paused = null;
    }
    const result = change();
    if (this.fault?.kind === 'Kill' && this.writes === this.fault.atWrite) {
      this.isDead = true;
      this.read();
    }
    return result;
  }

  read(): void {
    if (this.isDead) throw new KubeError('Aborted', 'this process was killed');
  }
}

/** Admission control for the operator's writes. */
export type Admission = {
  /** Kinds that an admission webhook rejects. For pods, it rejects only label changes. */
  readonly refusedKinds: ReadonlySet<string>;
  readonly policies?: Pick<Policies, 'admit'>;
  /** Applies the mutating admission webhook to a written object or patch. */
  readonly mutated: (kind: string, written: Fields) => Fields;
  /** Called after each write with the object's kind, or `status`. */
  readonly wrote: (what: string) => void;
  /** Called after a pod was deleted without a grace period. */
  readonly forceDeleted?: (pod: Live) => void;
};

export class SimApi implements KubeApi {
  readonly #store: ObjectStore;
  readonly #injector: FaultInjector;
  readonly #admission: Admission;
  /** The last applied fields of each object, by UID. The next apply removes the fields that it omits. */
  readonly #applied: Map<string, Fields>;
  readonly #evict: (pod: Live) => Eviction;

  constructor(
    store: ObjectStore,
    injector: FaultInjector,
    admission: Admission,
    applied: Map<string, Fields>,
    evict: (pod: Live) => Eviction,
  ) {
    this.#store = store;
    this.#injector = injector;
    this.#admission = admission;
    this.#applied = applied;
    this.#evict = evict;
  }

  async get<T extends KubeObject>(kind: Kind<T>, { namespace, name }: ObjectName): Promise<Stored<T> | null> {
    this.#injector.read();
    return handedOut<T>(this.#store.get(kind.kind, namespace, name));
  }

  async list<T extends KubeObject>(kind: Kind<T>, scope: Scope): Promise<ObjectList<T>> {
    this.#injector.read();
    const items = this.#store.list(kind.kind).filter((object) => isIn(object, scope));
    return { items: items.map((object) => handedOut<T>(object)!), resourceVersion: '1' };
  }

  watch<T extends KubeObject>(): AsyncIterable<WatchEvent<T>> {
    throw new Error('watches are not modeled: the simulation fills the caches');
  }

  async create<T extends KubeObject>(kind: Kind<T>, object: T, options: RequestOptions = {}): Promise<Stored<T>> {
    this.#admit('create', kind.kind);
    return this.#injector.write(() => {
      this.#admission.wrote(kind.kind);
      const created = this.#store.create(this.#admission.mutated(kind.kind, object as unknown as Fields));
      this.#applied.set(created.metadata.uid, copy(object as unknown as Fields));
      return handedOut<T>(created)!;
    }, options.notAfterMs);
  }

  async apply<T extends KubeObject>(kind: Kind<T>, object: T, options: ApplyOptions = {}): Promise<Stored<T>> {
    this.#admit('apply', kind.kind);
    return this.#injector.write(() => {
      this.#admission.wrote(kind.kind);
      const { namespace = '', name = '' } = object.metadata ?? {};
      const live = this.#store.get(kind.kind, namespace, name);
      const given = copy(object as unknown as Fields);
      if (live === null) {
        const mayCreate = options.uid === undefined && options.resourceVersion === undefined;
        if (!mayCreate) throw new KubeError('NotFound', `${kind.kind} ${name} does not exist`);
        const created = this.#store.create(this.#admission.mutated(kind.kind, given));
        this.#applied.set(created.metadata.uid, given);
        return handedOut<T>(created)!;
      }
      if (options.mustBeAbsent) throw new KubeError('Conflict', `${kind.kind} ${name} exists`);
      const change = withRemovals(this.#applied.get(live.metadata.uid) ?? {}, given);
      const patch = this.#admission.mutated(kind.kind, change);
      const patched = this.#store.patch(kind.kind, namespace, name, patch, options);
      this.#applied.set(live.metadata.uid, given);
      return handedOut<T>(patched)!;
    }, options.notAfterMs);
  }

  async patch<T extends KubeObject>(
    kind: Kind<T>,
    { namespace, name }: ObjectName,
    patch: Readonly<Record<string, unknown>>,
    options: PatchOptions = {},
  ): Promise<Stored<T>> {
    this.#admit('patch', kind.kind);
    this.#admission.policies?.admit('patch', kind.kind, this.#store.get(kind.kind, namespace, name), patch);
    return this.#injector.write(() => {
      const change = this.#admission.mutated(kind.kind, copy(patch));
      const patched = this.#store.patch(kind.kind, namespace, name, change, options);
      this.#admission.wrote(options.subresource ?? kind.kind);
      return handedOut<T>(patched)!;
    }, options.notAfterMs);
  }

  async delete<T extends KubeObject>(
    kind: Kind<T>,
    { namespace, name }: ObjectName,
    options: DeleteOptions = {},
  ): Promise<'Accepted' | 'Absent'> {
    if (kind.kind !== 'Pod') this.#admit('delete', kind.kind);
    this.#admission.policies?.admit('delete', kind.kind, this.#store.get(kind.kind, namespace, name));
    if (options.isDryRun) return 'Accepted';
    return this.#injector.write(() => {
      const pod = kind.kind === 'Pod' ? this.#store.get('Pod', namespace, name) : null;
      const isForced = options.gracePeriodSeconds === 0;
      const response = this.#store.delete(kind.kind, namespace, name, options, pod !== null && !isForced);
      if (pod !== null && isForced) this.#admission.forceDeleted?.(pod);
      this.#admission.wrote(kind.kind);
      return response;
    }, options.notAfterMs);
  }

  async evict({ namespace, name }: ObjectName, options: EvictOptions = {}): Promise<Eviction> {
    this.#admission.policies?.admit('evict', 'Pod', this.#store.get('Pod', namespace, name));
    return this.#injector.write((): Eviction => {
      const pod = this.#store.get('Pod', namespace, name);
      if (pod === null) return { outcome: 'Absent' };
      const { uid, resourceVersion } = pod.metadata;
      if ((options.uid ?? uid) !== uid || (options.resourceVersion ?? resourceVersion) !== resourceVersion) {
        throw new KubeError('Conflict', `pod ${name} has changed`);
      }
      const eviction = this.#evict(pod);
      if (eviction.outcome === 'Evicted') this.#admission.wrote('Pod');
      return eviction;
    }, options.notAfterMs);
  }

  /** A rejected request changes nothing, so it does not count as a write. */
  #admit(verb: string, kind: string): void {
    this.#injector.read();
    if (!this.#admission.refusedKinds.has(kind)) return;
    throw new KubeError('Forbidden', `${verb} ${kind}: admission webhook "strict" denied the request`);
  }
}

function handedOut<T extends KubeObject>(live: Live | null): Stored<T> | null {
  return live === null ? null : (copy(live) as unknown as Stored<T>);
}

function isIn(object: Live, { namespace, labelSelector, fieldSelector }: Scope): boolean {
  if (namespace !== undefined && object.metadata.namespace !== namespace) return false;
  if (fieldSelector !== undefined && !fieldSelector.split(',').every((part) => hasField(object, part))) return false;
  if (labelSelector === undefined) return true;
  const labels = object.metadata.labels ?? {};
  return labelSelector.split(',').every((part) => {
    const [key = '', value] = part.split('=');
    return value === undefined ? key in labels : labels[key] === value;
  });
}

/** @param selected such as `regarding.uid=7` */
function hasField(object: Live, selected: string): boolean {
  const [path = '', value] = selected.split('=');
  const found = path.split('.').reduce<unknown>((at, key) => (isFields(at) ? at[key] : undefined), object);
  return found === value;
}

/** The given fields, plus null for each previously applied field that is now omitted. */
export function withRemovals(before: Fields, given: Fields): Fields {
  const patch: Fields = { ...given };
  for (const [key, value] of Object.entries(before)) {
    const now = given[key];
    if (now === undefined) patch[key] = null;
    else if (isFields(value) && isFields(now)) patch[key] = withRemovals(value, now);
  }
  return patch;
}
