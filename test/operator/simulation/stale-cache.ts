/** A cache with a delayed or temporarily lost watch. It holds the state as of its last update. */
import type { Cache, Kind, KubeObject, Stored } from '../../../operator/kube/types.ts';
import { copy, type Live, type ObjectStore } from './object-store.ts';

/** The store replaces an object when it changes, so each version is copied only once. */
const copies = new WeakMap<Live, Live>();

function cachedCopy(object: Live): Live {
  const known = copies.get(object) ?? copy(object);
  copies.set(object, known);
  return known;
}

export class StaleCache<T extends KubeObject> implements Cache<T> {
  readonly kind: Kind<T>;
  readonly synced: Promise<void> = Promise.resolve();
  readonly hasSynced = true;
  readonly isServed = true;
  readonly lastContactMs = 0;
  readonly #store: ObjectStore;
  readonly #label: string | null;
  #objects: readonly Stored<T>[] = [];

  /** @param label the watch's label selector; null selects all objects */
  constructor(kind: Kind<T>, store: ObjectStore, label: string | null) {
    this.kind = kind;
    this.#store = store;
    this.#label = label;
    this.catchUp();
  }

  catchUp(): void {
    const all = this.#store.list(this.kind.kind);
    const selected = all.filter(({ metadata }) => this.#label === null || metadata.labels?.[this.#label] !== undefined);
    this.#objects = selected.map(cachedCopy) as unknown as readonly Stored<T>[];
  }

  get(namespace: string, name: string): Stored<T> | null {
    return this.list(namespace).find(({ metadata }) => metadata.name === name) ?? null;
  }

  list(namespace?: string): readonly Stored<T>[] {
    return this.#objects.filter(({ metadata }) => namespace === undefined || (metadata.namespace ?? '') === namespace);
  }

  ownedBy(owner: string): readonly Stored<T>[] {
    return this.#objects.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === owner) === true);
  }

  onChange(): () => void {
    return () => undefined;
  }

  async stop(): Promise<void> {}
}

/** A cache that is always current, and therefore consumes no randomness. */
export class PromptCache<T extends KubeObject> extends StaleCache<T> {
  override list(namespace?: string): readonly Stored<T>[] {
    this.catchUp();
    return super.list(namespace);
  }
}
