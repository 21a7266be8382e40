/**
 * The interfaces between the operator and the Kubernetes API, and their guarantees. api.ts implements them over HTTP,
 * and the simulation in memory.
 */
import type { V1ObjectMeta } from '@kubernetes/client-node';

/**
 * The JSON form of a type from client-node's models: dates are strings, `_continue` is `continue`, and everything is
 * readonly. Objects from a cache are deep-frozen as well; copy an object to change it.
 */
export type Wire<T> = T extends Date
  ? string
  : T extends readonly (infer E)[]
    ? readonly Wire<E>[]
    : T extends object
      ? { readonly [K in keyof T as K extends `_${infer Name}` ? Name : K]: Wire<T[K]> }
      : T;

export type ObjectMeta = Wire<V1ObjectMeta>;

/** The fields common to all Kubernetes objects. `uid` and `resourceVersion` are missing until the object is stored. */
export interface KubeObject {
  readonly apiVersion?: string | undefined;
  readonly kind?: string | undefined;
  readonly metadata?: ObjectMeta | undefined;
}

/** An object as the API server returned it. */
export type Stored<T extends KubeObject> = T & {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta & { readonly name: string; readonly uid: string; readonly resourceVersion: string };
};

/** A kind of object and its TypeScript type; see kinds.ts. `T` and `objectType` exist only for type inference. */
export interface Kind<T extends KubeObject> {
  /** For example `v1` or `apps/v1`. */
  readonly apiVersion: string;
  /** For example `StatefulSet`. */
  readonly kind: string;
  /** The name in URLs, for example `statefulsets`. */
  readonly plural: string;
  readonly namespaced: boolean;
  readonly objectType?: T;
}

/** `namespace` is `''` for cluster-scoped objects. */
export interface ObjectName {
  readonly namespace: string;
  readonly name: string;
}

/** Selects objects of a kind, in all namespaces if `namespace` is absent. Both selectors use kubectl syntax. */
export interface Scope {
  readonly namespace?: string;
  readonly labelSelector?: string;
  /** A field selector. Only a few kinds have selectable fields. */
  readonly fieldSelector?: string;
}

export type KubeErrorCode =
  /** The object or its namespace does not exist. */
  | 'NotFound'
  /** The API server does not serve this kind, because its CRD is not installed. */
  | 'KindNotServed'
  /**
   * A precondition (resourceVersion, uid) no longer holds, or another field manager owns a field. Read the object
   * again.
   */
  | 'Conflict'
  | 'AlreadyExists'
  /** The requested resourceVersion has been compacted. List again. */
  | 'Gone'
  /** The schema or a CEL rule rejects the object; `causes` names the fields. */
  | 'Invalid'
  | 'BadRequest'
  /** Still throttled at the deadline; `retryAfterMs` says how long to wait. */
  | 'TooManyRequests'
  | 'Unauthorized'
  /** Refused by RBAC, by a quota, or because the namespace is being deleted (`causes` has `NamespaceTerminating`). */
  | 'Forbidden'
  /** HTTP status 5xx, or an invalid response. A write may have taken effect. */
  | 'ServerError'
  /** The connection was refused or lost. A write may have taken effect. */
  | 'Unreachable'
  /** No response within the deadline. A write may have taken effect. */
  | 'Timeout'
  /** Not sent, because `notAfterMs` had passed. */
  | 'TooLate'
  /** The caller's signal aborted. A write may have taken effect. */
  | 'Aborted';

export interface KubeErrorCause {
  /** For example `FieldValueInvalid` or `NamespaceTerminating`. */
  readonly reason: string;
  readonly message: string;
  /** For example `spec.replicas`. */
  readonly field: string;
}

export interface RequestOptions {
  /** The timeout of the whole request, including waits and retries; default: 10 s without response data. */
  readonly deadlineMs?: number;
  /**
   * The monotonic time (Clock.nowMs) after which the client neither sends the request (`TooLate`) nor waits for its
   * response. Pass `Leadership.validUntilMs` with every write, so that an operator that has lost leadership writes
   * nothing.
   */
  readonly notAfterMs?: number;
  readonly signal?: AbortSignal;
}

/** Conditions that the object must meet at the time of the write. Otherwise the write fails with `Conflict`. */
export interface Preconditions {
  readonly uid?: string;
  readonly resourceVersion?: string;
}

export type Subresource = 'status' | 'scale';

export interface ApplyOptions extends RequestOptions, Preconditions {
  /** Fails with `Conflict` if the object exists. Unlike after `create`, a later apply can remove the fields. */
  readonly mustBeAbsent?: true;
  readonly subresource?: Subresource;
}

export interface PatchOptions extends RequestOptions, Preconditions {
  readonly subresource?: Subresource;
}

export type DeleteOptions = RequestOptions &
  Preconditions & {
    readonly gracePeriodSeconds?: number;
    /** Runs authorization and admission, but deletes nothing. */
    readonly isDryRun?: true;
  };

export type EvictOptions = RequestOptions & Preconditions;

export type Eviction =
  | { readonly outcome: 'Evicted' }
  | { readonly outcome: 'Absent' }
  /** A PodDisruptionBudget forbids the eviction; `message` is the API server's and names the budget. */
  | { readonly outcome: 'Refused'; readonly message: string; readonly retryAfterMs: number | null };

export interface ObjectList<T extends KubeObject> {
  readonly items: readonly Stored<T>[];
  /** The version from which a watch can continue. */
  readonly resourceVersion: string;
}

export interface ListOptions extends RequestOptions {
  /**
   * `'0'` reads the API server's cache, which is cheap but may be outdated. By default the list includes every write
   * that was acknowledged before the call (a quorum read of etcd).
   */
  readonly resourceVersion?: '0';
  /** Objects in each page; default: 500. */
  readonly pageSize?: number;
  /** Reads only the first page. With `pageSize: 1`, this is a cheap way to get the current version. */
  readonly firstPageOnly?: boolean;
}

export interface WatchOptions {
  readonly resourceVersion: string;
  /** The API server ends the watch after this time. */
  readonly timeoutSeconds: number;
  readonly signal: AbortSignal;
}

export type WatchEvent<T extends KubeObject> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: Stored<T> }
  /** The watch has delivered every change up to this version. */
  | { readonly type: 'BOOKMARK'; readonly resourceVersion: string };

/**
 * The Kubernetes API. Every call except `watch` ends within its deadline, with its result or with a KubeError
 * (errors.ts). `get` and `list` are fresh reads, never from a cache. Requests that the API server throttles (429) are
 * retried within the deadline, since it has not processed them; refused credentials (401) are renewed once. Nothing
 * else is retried.
 */
export interface KubeApi {
  /** Reads one object; null if it does not exist. */
  get<T extends KubeObject>(kind: Kind<T>, name: ObjectName, options?: RequestOptions): Promise<Stored<T> | null>;

  /** Reads all pages, which together show the objects at one resourceVersion. */
  list<T extends KubeObject>(kind: Kind<T>, scope: Scope, options?: ListOptions): Promise<ObjectList<T>>;

  /**
   * Yields the changes after a resourceVersion, and bookmarks, until the API server ends the watch. Throws KubeError on
   * failure, including for an ERROR event (usually `Gone`). There is no deadline, so the caller must detect an idle
   * watch.
   */
  watch<T extends KubeObject>(kind: Kind<T>, scope: Scope, options: WatchOptions): AsyncIterable<WatchEvent<T>>;

  /** Creates the object; throws `AlreadyExists` if there is one with that name. */
  create<T extends KubeObject>(kind: Kind<T>, object: T, options?: RequestOptions): Promise<Stored<T>>;

  /**
   * Server-side apply as field manager `quorate`. Creates the object, or sets the given fields and removes those that
   * this manager applied earlier and now omits. Writes nothing if nothing changes.
   *
   * With `uid`, a missing object is not created, and the call throws `Conflict`. A `resourceVersion` alone would not
   * prevent creation, so passing it without `uid` throws TypeError.
   *
   * Fields set by `create` are never removed, unless their entry in `managedFields` is first converted to operation
   * `Apply`.
   */
  apply<T extends KubeObject>(kind: Kind<T>, object: T, options?: ApplyOptions): Promise<Stored<T>>;

  /** Sends a JSON merge patch: null removes a field, and a list replaces the whole list. */
  patch<T extends KubeObject>(
    kind: Kind<T>,
    name: ObjectName,
    patch: Readonly<Record<string, unknown>>,
    options?: PatchOptions,
  ): Promise<Stored<T>>;

  /**
   * Deletes the object, and its dependents in the background. After `Accepted` the object may still exist until its
   * finalizers are removed and its grace period has passed.
   */
  delete<T extends KubeObject>(
    kind: Kind<T>,
    name: ObjectName,
    options?: DeleteOptions,
  ): Promise<'Accepted' | 'Absent'>;

  /** Deletes a pod if its PodDisruptionBudgets allow it. */
  evict(pod: ObjectName, options?: EvictOptions): Promise<Eviction>;
}

/** A random number, uniform in [0, 1), as from Math.random. */
export type Random = () => number;

export interface Change<T extends KubeObject> extends ObjectName {
  /** The previous object; null if it was just created. */
  readonly before: Stored<T> | null;
  /** The current object; null if it was deleted. */
  readonly after: Stored<T> | null;
}

/** A copy of all objects of one kind in a scope. It follows the API server until it is stopped, but may lag behind. */
export interface Cache<T extends KubeObject> {
  readonly kind: Kind<T>;
  /** Resolves after the first complete list. */
  readonly synced: Promise<void>;
  readonly hasSynced: boolean;
  /** False while the CRD of an optional kind is missing or the operator may not read it. The cache is then empty. */
  readonly isServed: boolean;
  /** Monotonic time of the last event, bookmark or list from the API server; -Infinity before the first. */
  readonly lastContactMs: number;
  get(namespace: string, name: string): Stored<T> | null;
  /** All objects of one namespace, or of all namespaces, in no particular order. */
  list(namespace?: string): readonly Stored<T>[];
  /** The objects with an ownerReference to this uid. */
  ownedBy(uid: string): readonly Stored<T>[];
  /**
   * Calls the listener for each changed object after the cache is updated, including changes that a watch missed and a
   * later list found. Returns a function that removes the listener.
   */
  onChange(listener: (change: Change<T>) => void): () => void;
  stop(): Promise<void>;
}

/**
 * Whether this operator may act. Check `isLeader` before every reconciliation, and pass `validUntilMs` to every write.
 * A loss is final: the process must restart to lead again.
 */
export interface Leadership {
  readonly isLeader: boolean;
  /**
   * The monotonic time (Clock.nowMs) until which no other operator can be leader. The Lease's duration counts from just
   * before the last successful renewal was sent. -Infinity if this operator is not the leader.
   */
  readonly validUntilMs: number;
}

/** The object that an event is about. */
export interface EventSubject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly namespace?: string; readonly name: string; readonly uid: string };
}

export interface EventNote {
  readonly type: 'Normal' | 'Warning';
  /** The reason, as one CamelCase word, for example `MemberRemoved`. */
  readonly reason: string;
  /** The action, as a CamelCase verb, for example `RemoveMember`. */
  readonly action: string;
  /** A sentence for the user. */
  readonly message: string;
}

/** Writes Kubernetes events. Returns immediately and never throws, so a failed event cannot fail a reconciliation. */
export interface EventRecorder {
  record(subject: EventSubject, note: EventNote): void;
}
